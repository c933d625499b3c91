// What buckets and users hold, and what they may hold. No usage: too few nodes answer.
#pragma once

#include "cli/command.h"

namespace covey {

struct QuotaOptions {
  std::string bytes, objects;
  bool none = false;
};
Command add_quota_options(Command command, QuotaOptions& options);
// Errors: usage_error().
Result<api::Quota> requested_quota(const QuotaOptions& options);

// "8.0 GiB (1.2 GiB after compression)", or only the first size if the two are about the same.
std::string size_text(uint64_t bytes, uint64_t compressed_bytes);

struct UsageCells {
  std::string objects = "?", size = "?", uploads = "?";
};
// For a table. Sets `footnote` if the figures are not exact.
UsageCells usage_cells(const std::optional<api::Usage>& usage, std::string& footnote);
std::string quota_text(const std::optional<api::Quota>& quota,
                       const std::optional<api::Usage>& usage);
void print_held(const std::optional<api::Quota>& quota, const std::optional<api::Usage>& usage);

}  // namespace covey
