// Reads a small zip archive in memory, as MinIO's exports are. Pure.
// Source: PKWARE, ".ZIP File Format Specification" (APPNOTE.TXT), section 4.3.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "base/core/result.h"

namespace covey {

// The files by their names. Errors: kInvalid (it is no such archive, or it is damaged or cut off),
// kTooLarge (the files have more than `bytes_max` together).
Result<std::map<std::string, std::string>> read_zip(std::string_view archive, size_t bytes_max);

}  // namespace covey
