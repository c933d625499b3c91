#include "features/events/core/targets.h"

#include <algorithm>

#include "features/events/core/target_kinds.h"

namespace covey {

std::string_view kind_name(rows::TargetRow::Kind kind) {
#define COVEY_KIND_NAME(number, name) \
  case number: return #name;
  switch (static_cast<int>(kind)) {
    COVEY_TARGET_KINDS(COVEY_KIND_NAME)
    default: return "unknown";  // of a later release
  }
}

std::string target_arn(const rows::TargetRow& target) {
  return "arn:covey:sqs::" + target.name() + ":" + std::string(kind_name(target.kind()));
}

bool may_send(const rows::TargetRow& target, std::string_view owner) {
  const auto& owners = target.owners();
  return target.all_owners() || std::find(owners.begin(), owners.end(), owner) != owners.end();
}

}  // namespace covey
