// What /metrics says, as text.
#include "admin/metrics.h"
#include "s3gw/ops/call.h"
#include "tests/unit/test.h"

namespace covey {
namespace {

using namespace std::chrono_literals;

HttpTransfer answered(int status, Duration after, uint64_t bytes_in, uint64_t bytes_out) {
  const TimePoint began{1'000'000'000};
  return {began, status, bytes_in, bytes_out, began + after, true};
}

}  // namespace

TEST_CASE("a metric's type follows from its name, and what was never counted leaves no trace") {
  MetricText out;
  out.add("covey_rows_total", "Rows.", 2);
  out.family("covey_nobody", "Nothing.");
  out.family("covey_disk_free_bytes", "Free.");
  out.line({{"disk", "/a \"b\"\\\n"}, {"node", ""}}, uint64_t{1} << 40);
  EXPECT(out.take() ==
         "# HELP covey_rows_total Rows.\n"
         "# TYPE covey_rows_total counter\n"
         "covey_rows_total 2\n"
         "# HELP covey_disk_free_bytes Free.\n"
         "# TYPE covey_disk_free_bytes gauge\n"
         "covey_disk_free_bytes{disk=\"/a \\\"b\\\"\\\\\\n\"} 1099511627776\n");
}

TEST_CASE("a number that had another name is told under both") {
  MetricText out;
  out.add("covey_tombstones_collected_total", "Rows.", 2);
  EXPECT(out.take() ==
         "# HELP covey_tombstones_collected_total Rows.\n# TYPE covey_tombstones_collected_total "
         "counter\ncovey_tombstones_collected_total 2\n# HELP covey_tombstones_collected "
         "Deprecated: use covey_tombstones_collected_total.\n# TYPE covey_tombstones_collected "
         "gauge\ncovey_tombstones_collected 2\n");
}

TEST_CASE("requests are counted by operation, status and time") {
  const Route get{"GetObject", "GET", ""}, put{"PutObject", "PUT", ""};
  RequestCounters requests;
  OperationCounter& gets = requests.of(get);
  gets.count(answered(200, 1ms, 0, 100));
  gets.count(answered(200, 2ms, 0, 50));
  gets.count(answered(404, 31s, 0, 7));
  EXPECT(&requests.of(get) == &gets);
  requests.of(put).count(answered(503, 1s, 9, 0));
  requests.of(Route{}).count(answered(400, 0ms, 0, 0));
  MetricText out;
  tell_requests(out, requests);
  const std::string text = out.take();
  for (const char* line :
       {"covey_s3_requests_total{operation=\"GetObject\",code=\"200\"} 2\n",
        "covey_s3_requests_total{operation=\"GetObject\",code=\"404\"} 1\n",
        "covey_s3_requests_total{operation=\"PutObject\",code=\"503\"} 1\n",
        "covey_s3_requests_total{operation=\"unknown\",code=\"400\"} 1\n", "covey_s3_requests 5\n",
        "covey_s3_client_errors 2\n", "covey_s3_server_errors 1\n",
        "covey_s3_received_bytes_total{operation=\"PutObject\"} 9\n",
        "covey_s3_sent_bytes_total{operation=\"GetObject\"} 157\n",
        "# TYPE covey_s3_request_duration_seconds histogram\n",
        "covey_s3_request_duration_seconds_bucket{operation=\"GetObject\",le=\"0.001\"} 1\n",
        "covey_s3_request_duration_seconds_bucket{operation=\"GetObject\",le=\"0.0025\"} 2\n",
        "covey_s3_request_duration_seconds_bucket{operation=\"GetObject\",le=\"30\"} 2\n",
        "covey_s3_request_duration_seconds_bucket{operation=\"GetObject\",le=\"+Inf\"} 3\n",
        "covey_s3_request_duration_seconds_sum{operation=\"GetObject\"} 31.003\n",
        "covey_s3_request_duration_seconds_count{operation=\"GetObject\"} 3\n",
        "covey_s3_request_duration_seconds_bucket{operation=\"PutObject\",le=\"1\"} 1\n"}) {
    CAPTURE(line);
    EXPECT(text.find(line) != std::string::npos);
  }
}

}  // namespace covey
