#include "cluster/amnesia/own_starts.h"

#include "base/core/codec.h"
#include "base/core/seeded_bug.h"
#include "store/meta/node_rows.h"

namespace covey {
namespace {

constexpr std::string_view kStartHistoryRow = "start-history";
constexpr std::string_view kRejectionRow = "rejection";

}  // namespace

Task<Result<uint64_t>> count_start(Kv& kv, uint64_t session) {
  std::string key = node_row_key(kStartsRow);
  CO_TRY(auto stored, kv.get(key));
  uint64_t starts = 0;
  if (stored) {
    Reader reader(stored->bytes);
    starts = reader.u64();
    if (!reader.done())
      co_return fail(ErrorCode::kCorrupt, "cannot decode this node's startup counter");
  }
  std::string value;
  Writer(value).u64(++starts);
  WriteBatch batch;
  batch.put(std::move(key), std::move(value));
  if (session != 0) {
    CO_TRY(StartHistory history, load_start_history(kv));
    if (history.size() >= kStartHistoryMax) history.erase(history.begin());
    history.push_back({starts, session, kv.durable_sequence()});
    batch.put(node_row_key(kStartHistoryRow), encode(history));
  }
  batch.use_reserve();  // a node must start on a full disk, too: deletes make room
  CO_TRY_STATUS(co_await kv.write(std::move(batch)));
  co_return starts;
}

Result<StartHistory> load_start_history(Kv& kv) {
  TRY(const auto stored, kv.get(node_row_key(kStartHistoryRow)));
  if (!stored) return StartHistory();
  auto history = decode_start_history(stored->bytes);
  if (!history) return fail(ErrorCode::kCorrupt, "cannot decode this node's startup history");
  return history;
}

void accept_lost_writes(WriteBatch& batch, uint64_t boot) {
  batch.put(node_row_key(kStartHistoryRow), encode(StartHistory{{boot, kLossAccepted, 0}}));
  batch.erase(node_row_key(kRejectionRow));
}

Task<Status> store_rejection(Kv& kv, NodeId self, Rejection rejection) {
  std::string value;
  Writer writer(value);
  writer.raw(self.view()), writer.u32(rejection.recoveries), writer.raw(rejection.why);
  WriteBatch batch;
  batch.put(node_row_key(kRejectionRow), std::move(value));
  batch.use_reserve();
  co_return co_await kv.write(std::move(batch));
}

Result<std::optional<Rejection>> load_rejection(Kv& kv, const NodeId& self) {
  TRY(const auto stored, kv.get(node_row_key(kRejectionRow)));
  if (!stored || SEEDED_BUG("witness-rejection-forgotten")) return std::nullopt;
  Reader reader(stored->bytes);
  if (reader.raw(NodeId::kSize) != self.view()) return std::nullopt;
  return Rejection{reader.u32(), std::string(reader.rest())};
}

}  // namespace covey
