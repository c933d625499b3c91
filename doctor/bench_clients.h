// BenchClients: one load of `covey bench`. Each client is a thread with a connection of its own,
// and sends one request after the other.
#pragma once

#include <atomic>
#include <mutex>
#include <thread>
#include <vector>

#include "base/core/blob.h"
#include "doctor/s3_session.h"
#include "proto/admin.api.h"

namespace covey {

// The keys of the objects of one size.
struct BenchObjects {
  Blob body;
  uint64_t most = 0;             // that may be written
  std::vector<uint64_t> stored;  // by their numbers
};

class BenchClients {
 public:
  // Starts them. A PUT adds to `objects`, and a GET reads them round and round. Everything
  // outlives it. The threads read the clock.
  BenchClients(const Clock& clock, const S3Session& session, std::string method,
               BenchObjects& objects, size_t clients);
  BenchClients(const BenchClients&) = delete;
  ~BenchClients() { (void)stop(); }

  double seconds() const;
  uint64_t answered() const { return answered_; }  // also with a failure
  // All objects are written, or too many requests have failed.
  bool has_ended() const { return running_ == 0; }
  // Waits for the requests under way.
  api::BenchResult stop();

 private:
  void run();
  std::string ask(ClientConnection& connection, uint64_t number) const;

  const Clock& clock_;
  const S3Session& session_;
  BenchObjects& objects_;
  const TimePoint began_ = clock_.now();
  std::atomic<uint64_t> next_ = 0, answered_ = 0, running_;
  std::atomic<bool> stops_ = false;
  std::mutex mutex_;  // for the two below, and for objects_ in a PUT
  api::BenchResult result_;
  std::vector<float> latencies_ms_;
  std::vector<std::thread> threads_;
};

}  // namespace covey
