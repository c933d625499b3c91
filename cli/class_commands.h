// class: how the objects of each storage class are kept.
#pragma once

#include "cli/commands.h"

namespace covey {

struct ClassOptions {
  std::string name;
  bool coded = false, copies = false, slow = false, fast = false;
};

CommandRow class_grammar(CliOptions& options, ClassOptions& storage_class);
// The lines of `covey status` about coded objects and slow disks; each ends with a newline.
std::string forms_text(const Json& status);

}  // namespace covey
