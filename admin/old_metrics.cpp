// Names that numbers in /metrics had in earlier releases. Who asks for them goes on getting them.
#include <fmt/format.h>

#include <utility>

#include "admin/metrics.h"
#include "report/metric_text.h"

namespace covey {
namespace {

using Renaming = std::pair<std::string_view, std::string_view>;  // now, then
constexpr Renaming kRenamed[] = {
    {"covey_available_clocks_ahead_total", "covey_available_clocks_ahead"},
    {"covey_available_rows_handed_over_total", "covey_available_rows_handed_over"},
    {"covey_available_versions_dropped_total", "covey_available_versions_dropped"},
    {"covey_available_writes_below_majority_total", "covey_available_writes_below_majority"},
    {"covey_available_writes_lost_total", "covey_available_writes_lost"},
    {"covey_bad_records_total", "covey_quarantined_records"},
    {"covey_blocks_repaired_total", "covey_blocks_repaired"},
    {"covey_gossip_refused_datagrams_total", "covey_gossip_refused_datagrams"},
    {"covey_s3_slowed_down_total", "covey_s3_slowed_down"},
    {"covey_sync_attachments_pulled_total", "covey_sync_attachments_pulled"},
    {"covey_sync_comparisons_total", "covey_sync_comparisons"},
    {"covey_sync_pulled_bytes_total", "covey_sync_bytes_pulled"},
    {"covey_sync_rows_pulled_total", "covey_sync_rows_pulled"},
    {"covey_sync_rows_served_total", "covey_sync_rows_served"},
    {"covey_sync_rows_settled_total", "covey_sync_rows_settled"},
    {"covey_tombstones_collected_total", "covey_tombstones_collected"},
    {"covey_versions_reclaimed_total", "covey_versions_reclaimed"},
    {"process_resident_memory_bytes", "covey_resident_bytes"},
};

}  // namespace

void MetricText::under_old_name(std::string_view name, double value) {
  for (const auto& [now, then] : kRenamed)
    if (now == name) old(then, name, value);
}

void MetricText::old(std::string_view name, std::string_view now, double value) {
  family(name, fmt::format("Deprecated: use {}.", now));
  line({}, value);
}

void tell_old_requests(MetricText& out, const RequestCounters& requests) {
  uint64_t all = 0, client_errors = 0, server_errors = 0;
  for (const RequestCounters::One& one : requests.all()) {
    for (const auto& [status, count] : one.counter->statuses()) {
      all += count;
      if (status >= 500)
        server_errors += count;
      else if (status >= 400)
        client_errors += count;
    }
  }
  constexpr std::string_view kNow = "covey_s3_requests_total";
  out.old("covey_s3_requests", kNow, static_cast<double>(all));
  out.old("covey_s3_client_errors", kNow, static_cast<double>(client_errors));
  out.old("covey_s3_server_errors", kNow, static_cast<double>(server_errors));
}

}  // namespace covey
