// Secrets and certificates that a command reads from a file or from standard input. Arguments
// would show in the list of processes. They may have a byte order mark, or be in UTF-16.
// Errors: kInvalid, with a message for the operator.
#pragma once

#include <cstdint>
#include <string>

#include "base/core/result.h"

namespace covey {

// What becomes of the blanks around a secret. Those around a password may be a part of it.
enum class Blanks : uint8_t { kDropped, kKept };

// One line, which a terminal does not show. `what`: "password".
Result<std::string> secret_from_stdin(const std::string& what, Blanks blanks = Blanks::kDropped);
// Spaces at its end are always dropped. `option`: the one that named the file.
Result<std::string> secret_file(const char* option, const std::string& path,
                                Blanks blanks = Blanks::kDropped);
// Warns on standard error if `secret` begins or ends with a blank.
void warn_of_blanks(const std::string& what, const std::string& secret);
// The file of --ca.
Result<std::string> certificates_file(const std::string& path);

}  // namespace covey
