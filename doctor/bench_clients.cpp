#include "doctor/bench_clients.h"

#include <fmt/format.h>

#include <algorithm>

#include "remote/client_connection.h"

namespace covey {
namespace {

constexpr uint64_t kBenchFailuresMax = 20;
constexpr size_t kBenchRequestsMax = 10'000'000;  // each keeps its latency

}  // namespace

BenchClients::BenchClients(const Clock& clock, const S3Session& session, std::string method,
                           BenchObjects& objects, size_t clients)
    : clock_(clock),
      session_(session),
      objects_(objects),
      running_(clients),
      result_{
          .method = std::move(method), .object_bytes = objects.body.size(), .clients = clients} {
  while (threads_.size() < clients) threads_.emplace_back([this] { run(); });
}

double BenchClients::seconds() const {
  return std::chrono::duration<double>(clock_.now() - began_).count();
}

// Returns what went wrong.
std::string BenchClients::ask(ClientConnection& connection, uint64_t number) const {
  const bool writes = result_.method == "PUT";
  // Without a signed payload: this process shares the box with the node.
  S3Request request{.method = result_.method,
                    .key = fmt::format("{}/{}", objects_.body.size(), number),
                    .payload_hash = "UNSIGNED-PAYLOAD"};
  const SessionReply reply = session_.send_on(connection, request, writes ? objects_.body : Blob());
  if (reply.status != 200) return unexpected(request.method, reply);
  return writes || reply.body == objects_.body.view() ? "" : "GET returned incorrect data";
}

void BenchClients::run() {
  // A node waits a minute for a stalled disk.
  ClientConnection connection(session_options(std::chrono::seconds(90)));
  const bool writes = result_.method == "PUT";
  while (!stops_) {
    const uint64_t turn = next_++;
    if (writes ? turn >= objects_.most : objects_.stored.empty()) break;
    const uint64_t number = writes ? turn : objects_.stored[turn % objects_.stored.size()];
    const double began = seconds();
    std::string failure = ask(connection, number);
    const std::lock_guard lock(mutex_);
    result_.seconds = seconds();
    ++answered_;
    if (failure.empty()) {
      latencies_ms_.push_back(static_cast<float>(1000 * (result_.seconds - began)));
      if (writes) objects_.stored.push_back(number);
    } else if (result_.failures++ == 0) {
      result_.first_failure = std::move(failure);
    }
    if (result_.failures >= kBenchFailuresMax || answered_ >= kBenchRequestsMax) stops_ = true;
  }
  --running_;
}

api::BenchResult BenchClients::stop() {
  stops_ = true;
  for (std::thread& thread : std::exchange(threads_, {})) thread.join();
  result_.requests = latencies_ms_.size();
  if (latencies_ms_.empty()) return result_;
  std::ranges::sort(latencies_ms_);
  result_.median_ms = latencies_ms_[latencies_ms_.size() / 2];
  result_.p99_ms = latencies_ms_[latencies_ms_.size() * 99 / 100];
  return result_;
}

}  // namespace covey
