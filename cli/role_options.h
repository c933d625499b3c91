// --arbiter, --gateway and --cache, of the commands that set a box up.
#pragma once

#include <string>
#include <vector>

#include "box/join_plan.h"
#include "cli/command.h"

namespace covey {

struct RoleOptions {
  bool arbiter = false, gateway = false;
  std::vector<std::string> cache;  // its folder and its size

  // Errors: a usage error.
  Result<RoleSettings> settings() const;
  // As they are given to `covey join`.
  std::vector<std::string> arguments() const;
};

void add_arbiter_option(Command command, RoleOptions& options);
void add_role_options(Command command, RoleOptions& options);

}  // namespace covey
