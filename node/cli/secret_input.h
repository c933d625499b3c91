// Secrets and certificates that a command reads from a file or from standard input. Arguments
// would show in the list of processes. Errors: kInvalid, with a message for the operator.
#pragma once

#include <string>

#include "base/core/result.h"

namespace covey {

// One line, which a terminal does not show. `what`: "password".
Result<std::string> secret_from_stdin(const std::string& what);
// Without the white space at its end. `option`: the one that named the file.
Result<std::string> secret_file(const char* option, const std::string& path);
// The file of --ca.
Result<std::string> certificates_file(const std::string& path);

}  // namespace covey
