// `covey event` and `covey watch`.
#pragma once

#include "cli/command.h"

namespace covey {

void add_event_commands(Command root);

// What the files of this folder share.
void add_target_commands(Command event);
void add_watch_command(Command root);
Exit run_target_list(const Cli& cli, const api::TargetQuery& request);
// Adds --json and the target's name.
Command with_target(Command command, std::string& name);

}  // namespace covey
