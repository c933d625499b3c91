// Trace: shows the requests of this node live, for `covey trace`. A watcher chooses a number and a
// filter, and polls for requests. Between the polls they wait in a buffer. A watcher that stops
// polling is forgotten.
//
// Loop thread only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "base/async/clock.h"
#include "base/async/event.h"
#include "base/core/result.h"
#include "s3gw/ops/request_record.h"

namespace covey {

inline constexpr size_t kWatchersMax = 16;
inline constexpr size_t kTracedBytesMax = 512 * 1024;  // that wait for one watcher
inline constexpr Duration kTracePoll = std::chrono::seconds(2);
inline constexpr Duration kWatcherGone = std::chrono::seconds(15);

struct TraceFilter {
  bool errors = false;  // only answers of 400 and above
  std::string bucket;   // empty: any
  std::string key_prefix;
  bool passes(const RequestRecord& record) const;
};

class Trace {
 public:
  explicit Trace(Clock& clock) : clock_(clock) {}

  bool wants(const RequestOutcome& outcome) const;
  // `line`: the record as JSON.
  void add(const RequestRecord& record, const std::string& line);

  // What came since the last call with that number, as {"dropped": 0, "records": [...]}: as soon as
  // there is something, and after kTracePoll in any case. Errors: kOverloaded (kWatchersMax).
  Task<Result<std::string>> next(uint64_t number, TraceFilter filter);

 private:
  struct Watcher {
    TraceFilter filter;
    std::string lines;  // with a comma between them
    uint64_t dropped = 0;
    TimePoint seen;
    Event arrived;
  };
  void forget_gone();

  Clock& clock_;
  std::map<uint64_t, std::shared_ptr<Watcher>> watchers_;
};

}  // namespace covey
