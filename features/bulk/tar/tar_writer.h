// Writes tar archives whose entries carry HTTP headers. libarchive cannot write such PAX records.
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace covey {

void append_tar_entry(std::string& tar, std::string_view name,
                      const std::vector<std::pair<std::string, std::string>>& headers,
                      std::string_view data);
void append_tar_end(std::string& tar);

}  // namespace covey
