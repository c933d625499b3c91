// The files of web/ and the libraries that they import. The script `embed` writes the definition.
#pragma once

#include <span>
#include <string_view>

namespace covey {

struct EmbeddedFile {
  std::string_view name, type, digest;
  size_t plain_bytes = 0;
  std::string_view gzip;
};
std::span<const EmbeddedFile> embedded_files();

}  // namespace covey
