// RequestCounters: how many requests each operation got, how they ended and how long they took. It
// stands on the way of every request: counting is a few additions, and takes no memory but when an
// operation or a status is the first of its kind.
//
// Loop thread only.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "s3gw/http/http.h"

namespace covey {

struct Route;

class OperationCounter final : public HttpCounter {
 public:
  // A time falls under the first bound that is not below it; the last of times() has the rest.
  static constexpr std::array kBoundsSeconds = {0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1,
                                                0.25,  0.5,    1.0,   2.5,  5.0,   10.0, 30.0};
  using Times = std::array<uint64_t, kBoundsSeconds.size() + 1>;

  explicit OperationCounter(std::string name) : name_(std::move(name)) {}
  void count(const HttpTransfer& transfer) override;

  const std::string& name() const { return name_; }  // AWS's, or "unknown"
  const std::vector<std::pair<int, uint64_t>>& statuses() const { return statuses_; }
  uint64_t bytes_in() const { return bytes_in_; }
  uint64_t bytes_out() const { return bytes_out_; }
  // From a request's head to the first byte of its answer.
  const Times& times() const { return times_; }
  double seconds() const { return seconds_; }  // of all together

 private:
  const std::string name_;
  std::vector<std::pair<int, uint64_t>> statuses_;
  uint64_t bytes_in_ = 0, bytes_out_ = 0;
  Times times_{};
  double seconds_ = 0;
};

class RequestCounters {
 public:
  // Stays valid as long as this object. `route`: of the table in route.cpp, or empty.
  OperationCounter& of(const Route& route);

  struct One {
    const void* operation;  // tell routes apart without comparing text
    const void* action;
    std::unique_ptr<OperationCounter> counter;
  };
  // Those that were asked for.
  const std::vector<One>& all() const { return all_; }

  uint64_t stale_answers = 0;  // with x-covey-stale

 private:
  std::vector<One> all_;
};

}  // namespace covey
