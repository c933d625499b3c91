#include "features/events/targets/kind.h"

#include <algorithm>

#include "features/events/core/target_kinds.h"

namespace covey {

#define COVEY_DECLARE_KIND(number, name) TargetKind name##_kind();
COVEY_TARGET_KINDS(COVEY_DECLARE_KIND)

TargetKind queue_kind() {
  return {.help = "a built-in queue that SQS clients can read", .options = {"--reader"}};
}

const std::vector<TargetKind>& target_kinds() {
  const auto named = [](TargetKind kind, int number, const char* name, const char* option) {
    kind.number = static_cast<rows::TargetRow::Kind>(number);
    kind.name = name;
    kind.option = option;
    return kind;
  };
#define COVEY_KIND_ROW(number, name) named(name##_kind(), number, #name, "--" #name),
  // Never destroyed: the thread of a sink may outlive main().
  static const auto* kinds = new std::vector<TargetKind>{COVEY_TARGET_KINDS(COVEY_KIND_ROW)};
  return *kinds;
}

const TargetKind* find_kind(rows::TargetRow::Kind number) {
  const auto found = std::ranges::find(target_kinds(), number, &TargetKind::number);
  return found == target_kinds().end() ? nullptr : &*found;
}

const TargetKind* find_kind(std::string_view name) {
  const auto found = std::ranges::find(target_kinds(), name, &TargetKind::name);
  return found == target_kinds().end() ? nullptr : &*found;
}

bool takes_option(const TargetKind& kind, std::string_view option) {
  const auto lists = [option](const TargetKind& one) {
    return std::ranges::count(one.options, option) > 0;
  };
  // An option that no row lists is about the connection.
  return std::ranges::any_of(target_kinds(), lists) ? lists(kind) : kind.dial != nullptr;
}

std::string kind_options(std::string_view taking) {
  std::string list;
  for (const TargetKind& kind : target_kinds()) {
    if (!taking.empty() && !takes_option(kind, taking)) continue;
    list.append(list.empty() ? "" : ", ").append(kind.option);
  }
  if (const size_t last = list.rfind(','); last != std::string::npos) list.replace(last, 1, " and");
  return list;
}

}  // namespace covey
