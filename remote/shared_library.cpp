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
                fmt::format("{} cannot be loaded: install the package {} on every box", first_file_,
                            package));
  if (!lacking_.empty())
    return fail(ErrorCode::kNotImplemented,
                fmt::format("{} has no {}: install a newer package {} on every box", first_file_,
                            lacking_, package));
  return {};
}

}  // namespace covey
