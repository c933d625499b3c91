#include "logs/trace.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace covey {

static constexpr Duration kTraceGather =
    std::chrono::milliseconds(50);  // what one answer takes along

bool TraceFilter::passes(const RequestRecord& record) const {
  if (errors && record.outcome.status < 400) return false;
  return (bucket.empty() || record.bucket == bucket) && record.key.starts_with(key_prefix);
}

bool Trace::wants(const RequestOutcome& outcome) const {
  return std::any_of(watchers_.begin(), watchers_.end(), [&outcome](const auto& one) {
    return !one.second->filter.errors || outcome.status >= 400;
  });
}

void Trace::forget_gone() {
  const TimePoint now = clock_.now();
  std::erase_if(watchers_,
                [now](const auto& one) { return now - one.second->seen > kWatcherGone; });
}

void Trace::add(const RequestRecord& record, const std::string& line) {
  forget_gone();
  for (auto& [number, watcher] : watchers_) {
    if (!watcher->filter.passes(record)) continue;
    std::string& lines = watcher->lines;
    if (lines.size() + line.size() >= kTracedBytesMax) {
      ++watcher->dropped;
      continue;
    }
    lines.append(lines.empty() ? "" : ",").append(line);
    watcher->arrived.set();
  }
}

Task<Result<std::string>> Trace::next(uint64_t number, TraceFilter filter) {
  forget_gone();
  std::shared_ptr<Watcher>& kept = watchers_[number];
  if (!kept) {
    if (watchers_.size() > kWatchersMax) {
      watchers_.erase(number);
      co_return fail(ErrorCode::kOverloaded,
                     fmt::format("{} other clients are already tracing this node", kWatchersMax));
    }
    kept = std::make_shared<Watcher>();
  }
  std::shared_ptr<Watcher> watcher = kept;  // the watcher may be forgotten meanwhile
  watcher->filter = std::move(filter);
  watcher->seen = clock_.now();
  bool some = co_await watcher->arrived.wait_until(clock_, clock_.after(kTracePoll));
  if (some) co_await clock_.sleep(kTraceGather);
  watcher->arrived.reset();
  watcher->seen = clock_.now();
  co_return fmt::format("{{\"dropped\":{},\"records\":[{}]}}", std::exchange(watcher->dropped, 0),
                        std::exchange(watcher->lines, {}));
}

}  // namespace covey
