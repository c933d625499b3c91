// `covey event` and `covey watch`.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "cli/commands.h"

namespace covey {

struct EventOptions {
  std::string target;
  std::map<std::string, std::string> addresses;  // by kind; empty: not given
  std::string topic, exchange, format, user, ca, sasl, timeout, signing_key_file;
  uint64_t connections = 0, batch = 0, max_length = 0;  // 0: the default
  bool queue = false, password_on_stdin = false, mqtt5 = false, replace = false;
  std::vector<std::string> owners, readers;
  bool all_owners = false, revoke = false;
  // watch
  std::string place, suffix, events, from;
};

struct EventCommands final : FeatureCommands {
  std::vector<CommandRow> grammar(CliOptions& options) override;
  EventOptions event;
};

int run_target_add(const CliOptions& options, const EventOptions& event);
int run_target_allow(const CliOptions& options, const EventOptions& event);
int run_target_test(const CliOptions& options, const EventOptions& event);
int run_target_remove(const CliOptions& options, const EventOptions& event);
int run_target_list(const CliOptions& options, const EventOptions& event);
int run_event_list(const CliOptions& options, const EventOptions& event);
int run_event_retry(const CliOptions& options, const EventOptions& event);
int run_event_forget(const CliOptions& options, const EventOptions& event);
int run_watch(const CliOptions& options, const EventOptions& event);

}  // namespace covey
