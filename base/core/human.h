// Lengths of time, sizes and numbers of things as people read them, in logs, messages and tables.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace covey {

// One number in the unit that fits: "350 ms", "90 s", "3 min", "5 h", "12 days". Never negative.
std::string human_span(int64_t ms);
// How long ago something was: "now" within two seconds, else "90 s ago".
std::string human_ago(int64_t ms);
// "512 B", "1.5 GiB".
std::string human_size(uint64_t bytes);
// "20 Mbit/s (2.4 MiB/s)".
std::string bandwidth_text(uint64_t bytes_per_second);
// "1 copy", "3 copies". `several`: the plural, where it is not `one` with an s.
std::string human_count(uint64_t n, std::string_view one, std::string_view several = {});

}  // namespace covey
