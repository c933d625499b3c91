// `covey apply` and `covey export`.
#pragma once

#include "cli/command.h"

namespace covey {

void add_apply_commands(Command root);

}  // namespace covey
