// TargetKind: the row that describes one kind of target. The command line, the checks of a new
// target and the sinks all read it.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "features/events/targets/connection.h"

namespace covey {

struct TargetKind {
  const char* help;  // of its option
  AddressForm address;
  std::vector<std::string_view> options;  // those that it takes and other kinds do not
  // Checks these options and sets its own defaults. Errors: kInvalid, which names the option.
  Status (*complete)(rows::TargetRow& target) = nullptr;
  Status (*check_library)() = nullptr;  // null: it needs none
  // Connects and logs in. Null: the target is inside the cluster, and has no address.
  Dialed (*dial)(const TargetDial& dial, const SendDeadline& deadline) = nullptr;

  // From features/events/core/target_kinds.h.
  rows::TargetRow::Kind number{};
  const char* name = nullptr;    // "kafka"
  const char* option = nullptr;  // "--kafka"
};

const std::vector<TargetKind>& target_kinds();
// Null: this release has no such kind.
const TargetKind* find_kind(rows::TargetRow::Kind number);
const TargetKind* find_kind(std::string_view name);
// Whether the kind takes this option of `covey event target add`, such as "--topic".
bool takes_option(const TargetKind& kind, std::string_view option);
// The kinds that take the option, as "--kafka, --mqtt and --nats". Without one: all kinds.
std::string kind_options(std::string_view taking = {});

// For TargetKind::complete. Errors: kInvalid.
std::unexpected<Error> wrong_option(std::string text);
Status require_topic(const rows::TargetRow& target, std::string_view meaning);
Status require_user_for_password(const rows::TargetRow& target);
Status require_user_and_password_together(const rows::TargetRow& target);

}  // namespace covey
