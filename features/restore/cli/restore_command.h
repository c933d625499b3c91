// `covey bucket restore`.
#pragma once

#include "cli/command.h"

namespace covey {

void add_restore_command(Command root);

}  // namespace covey
