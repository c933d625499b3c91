#include "admin/metrics.h"

#include <fmt/format.h>

namespace covey {

void tell_requests(MetricText& out, const RequestCounters& requests) {
  using One = RequestCounters::One;
  out.family("covey_s3_requests_total", "Completed S3 requests, by operation and HTTP status.");
  for (const One& one : requests.all())
    for (const auto& [status, count] : one.counter->statuses())
      out.line({{"operation", one.counter->name()}, {"code", std::to_string(status)}}, count);
  out.add("covey_s3_stale_answers_total",
          "Responses served from the local copy while no majority was reachable.",
          requests.stale_answers);
  out.family("covey_s3_received_bytes_total", "Bytes received in S3 request bodies.");
  for (const One& one : requests.all())
    out.line({{"operation", one.counter->name()}}, one.counter->bytes_in());
  out.family("covey_s3_sent_bytes_total", "Bytes sent in S3 response bodies.");
  for (const One& one : requests.all())
    out.line({{"operation", one.counter->name()}}, one.counter->bytes_out());

  out.histogram("covey_s3_request_duration_seconds",
                "Time from receiving the headers of an S3 request to sending the first byte of the "
                "response.");
  for (const One& one : requests.all()) {
    const OperationCounter& counter = *one.counter;
    uint64_t count = 0;
    for (size_t i = 0; i < counter.times().size(); ++i) {
      count += counter.times()[i];
      const bool last = i == OperationCounter::kBoundsSeconds.size();
      const std::string bound =
          last ? "+Inf" : fmt::format("{}", OperationCounter::kBoundsSeconds[i]);
      out.line({{"operation", counter.name()}, {"le", bound}}, count, "_bucket");
    }
    out.line({{"operation", counter.name()}}, counter.seconds(), "_sum");
    out.line({{"operation", counter.name()}}, count, "_count");
  }
  tell_old_requests(out, requests);
}

}  // namespace covey
