#include "store/sync/due_time.h"

#include <algorithm>

#include "base/core/codec.h"
#include "store/meta/node_rows.h"

namespace covey {

void save_due_time(Kv& kv, Clock& clock, std::string_view scan, Duration after) {
  std::string value;
  Writer(value).u64(static_cast<uint64_t>(clock.wall_now().ms + ms_of(after)));
  WriteBatch batch;
  batch.put(node_row_key(kDueRows).append(scan), std::move(value));
  (void)kv.write_deferred(std::move(batch));
}

Task<Duration> time_until_due(Kv& kv, Clock& clock, std::string scan, Duration limit) {
  const auto row = co_await kv.read([&] { return kv.get(node_row_key(kDueRows) + scan); });
  if (!row || !*row) co_return Duration(0);
  const int64_t left_ms = static_cast<int64_t>(Reader((*row)->bytes).u64()) - clock.wall_now().ms;
  co_return std::chrono::milliseconds(std::clamp<int64_t>(left_ms, 0, ms_of(limit)));
}

}  // namespace covey
