// covey find.
#pragma once

#include "cli/command.h"

namespace covey {

void add_find_command(Command root);

}  // namespace covey
