#include "remote/shared_library.h"

#include <fmt/format.h>

namespace covey {

SharedLibrary::SharedLibrary(const std::vector<std::string>& files) : first_file_(files.front()) {
  for (const std::string& file : files)
    if ((handle_ = dlopen(file.c_str(), RTLD_NOW | RTLD_LOCAL))) return;
}

Status SharedLibrary::check(std::string_view package) const {
  if (!handle_)
    return fail(ErrorCode::kNotImplemented,
                fmt::format("cannot load {}; install the {} package on every machine", first_file_,
                            package));
  if (!lacking_.empty())
    return fail(
        ErrorCode::kNotImplemented,
        fmt::format(
            "{} does not provide {}; install a newer version of the {} package on every machine",
            first_file_, lacking_, package));
  return {};
}

}  // namespace covey
