// `covey link`.
#pragma once

#include "cli/command.h"

namespace covey {

void add_link_commands(Command root);

// Its parts.
void add_link_setup(Command link);
void add_link_status(Command link);
void add_link_check(Command link);

// Adds --json and the link's name.
Command with_link_name(Command command, std::string& name);
// With `request.bucket`, the status has only that bucket.
Result<api::LinkStatus> ask_link(const Cli& cli, const api::LinkRequest& request);

}  // namespace covey
