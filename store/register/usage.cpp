#include "store/register/usage.h"

#include <algorithm>

#include "base/core/codec.h"
#include "base/core/log.h"
#include "store/register/acceptor.h"
#include "store/register/walk.h"

namespace covey {
namespace {

constexpr uint8_t kFormat = 1;

std::string encode_usage(const Usage& usage) {
  std::string value;
  Writer w(value);
  w.u8(kFormat);
  w.varint(static_cast<uint64_t>(usage.objects));
  w.varint(static_cast<uint64_t>(usage.bytes));
  w.varint(static_cast<uint64_t>(usage.uploads));
  // Releases before kCompressionLevel reject a longer row.
  if (usage.saved_bytes != 0) w.varint(static_cast<uint64_t>(usage.saved_bytes));
  return value;
}

Result<Usage> decode_usage(std::string_view bytes) {
  Reader r(bytes);
  const uint8_t format = r.u8();
  Usage usage;
  usage.objects = static_cast<int64_t>(r.varint());
  usage.bytes = static_cast<int64_t>(r.varint());
  usage.uploads = static_cast<int64_t>(r.varint());
  if (!r.rest().empty()) usage.saved_bytes = static_cast<int64_t>(r.varint());
  if (!r.done() || format != kFormat)
    return fail(ErrorCode::kCorrupt, "cannot read the bucket usage counters");
  return usage;
}

Result<Usage> usage_in(const std::optional<std::string>& row) {
  return row ? decode_usage(*row) : Usage();
}

// nullptr: the batch says nothing of the key.
WriteBatch::Op* find_op(WriteBatch& batch, std::string_view key) {
  auto& ops = batch.ops();
  auto op = std::find_if(ops.begin(), ops.end(), [key](const auto& one) { return one.key == key; });
  return op == ops.end() ? nullptr : &*op;
}

}  // namespace

Result<Usage> UsageRows::stored_usage(const std::string& key) const {
  TRY(std::optional<KvValue> stored, kv_.get(key));
  return stored ? decode_usage(stored->bytes) : Usage();
}

std::string counted_store_key(PartitionId partition) {
  return register_store_prefix(TableId::kUsages, partition);
}

std::string usage_store_key(PartitionId partition, const BucketId& bucket) {
  return counted_store_key(partition).append(bucket.view());
}

UsageRows::State& UsageRows::state_of(PartitionId partition) {
  if (partition >= states_.size()) states_.resize(partition + 1);
  State& state = states_[partition];
  if (!state.known) {
    auto row = kv_.get(counted_store_key(partition));
    state.counted = row && *row;
    state.known = !row.is(ErrorCode::kOverloaded);  // a cold row
  }
  return state;
}

void UsageRows::forget(PartitionId partition) {
  if (partition < states_.size()) states_[partition] = State();
  ++forgotten_;
}

void UsageRows::replaced(const RegisterTable& table, const RegisterKey& key,
                         std::string_view store_key, const EntryView* old, const Entry& fresh,
                         WriteBatch& batch) {
  if (!table.counts()) return;
  // A row that was missed twice is merged twice at once.
  EntryView earlier;
  if (const WriteBatch::Op* op = find_op(batch, store_key)) {
    auto view = view_entry(op->value ? std::string_view(*op->value) : std::string_view());
    if (view) earlier = *view;
    old = view ? &earlier : nullptr;
  }
  Usage change;
  if (!fresh.tombstone) change += table.usage(fresh.row);
  if (old && !old->tombstone) change -= table.usage(old->row);
  if (change == Usage()) return;
  const State& state = state_of(key.partition);
  if (!state.counted && store_key >= state.walked) return;
  auto bucket = BucketId::from_bytes(std::string_view(key.key).substr(0, BucketId::kSize));
  if (bucket) add(key.partition, *bucket, change, batch);
}

void UsageRows::look_up(const RegisterKey& key) {
  (void)state_of(key.partition);
  auto bucket = BucketId::from_bytes(std::string_view(key.key).substr(0, BucketId::kSize));
  if (bucket) (void)kv_.get(usage_store_key(key.partition, *bucket));
}

void UsageRows::add(PartitionId partition, const BucketId& bucket, const Usage& change,
                    WriteBatch& batch) {
  std::string key = usage_store_key(partition, bucket);
  // Several rows of one bucket may be merged at once.
  WriteBatch::Op* written = find_op(batch, key);
  Result<Usage> now = written ? usage_in(written->value) : stored_usage(key);
  if (now) *now += change;
  if (!now || now->objects < 0 || now->bytes < 0 || now->uploads < 0 || now->saved_bytes < 0) {
    // A count is never worth a refused write.
    log_warn("partition {}: recalculating bucket usage", partition);
    batch.erase(counted_store_key(partition));
    forget(partition);
    return;
  }
  std::optional<std::string> value;
  if (*now != Usage()) value = encode_usage(*now);
  if (written) {
    written->value = std::move(value);
  } else if (value) {
    batch.put(std::move(key), std::move(*value));
  } else {
    batch.erase(std::move(key));
  }
}

Result<std::map<BucketId, Usage>> UsageRows::of(PartitionId partition) {
  if (!counted(partition))
    return fail(ErrorCode::kUnavailable, "bucket usage is being recalculated");
  std::map<BucketId, Usage> found;
  const std::string begin = counted_store_key(partition);
  auto rows = kv_.scan(begin + '\0', prefix_end(begin));
  for (; rows->valid(); rows->next()) {
    auto bucket = BucketId::from_bytes(rows->key().substr(begin.size()));
    if (!bucket) return fail(ErrorCode::kCorrupt, "invalid key in the bucket usage counters");
    TRY(found[*bucket], decode_usage(rows->value()));
  }
  TRY_STATUS(rows->status());
  return found;
}

// ---- counting anew

Status UsageRows::walk(PartitionId partition, State& state, size_t& left, WriteBatch& batch) {
  if (state.walked.empty()) {
    const std::string begin = counted_store_key(partition);
    auto rows = kv_.scan(begin, prefix_end(begin));
    for (; rows->valid(); rows->next()) batch.erase(std::string(rows->key()));
    TRY_STATUS(rows->status());
  }
  std::map<BucketId, Usage> found;
  bool whole = true;
  for (const RegisterTable* table : tables_.counted()) {
    const std::string begin = register_store_prefix(table->id(), partition);
    const std::string end = prefix_end(begin);
    if (state.walked >= end) continue;
    auto rows = kv_.scan(std::max(begin, state.walked), end);
    for (; rows->valid() && left > 0; rows->next(), --left) {
      TRY(EntryView entry, view_entry(rows->value()));
      auto bucket = BucketId::from_bytes(rows->key().substr(begin.size(), BucketId::kSize));
      if (bucket && !entry.tombstone) found[*bucket] += table->usage(entry.row);
    }
    TRY_STATUS(rows->status());
    whole = !rows->valid();
    state.walked = whole ? end : std::string(rows->key());
    if (!whole) break;
  }
  for (const auto& [bucket, usage] : found)
    if (usage != Usage()) add(partition, bucket, usage, batch);
  if (!state.known) return fail(ErrorCode::kCorrupt, "cannot read the bucket usage counters");
  if (whole) batch.put(counted_store_key(partition), std::string(1, static_cast<char>(kFormat)));
  state.counted = whole;
  return {};
}

Task<Result<bool>> UsageRows::count_some(std::vector<PartitionId> partitions) {
  auto look_ups = [&] {
    size_t left = kUsageWalkRows;
    for (PartitionId partition : partitions) {
      const State& state = state_of(partition);
      for (const RegisterTable* table : tables_.counted()) {
        const std::string begin = register_store_prefix(table->id(), partition);
        if (left == 0 || state.counted || state.walked >= prefix_end(begin)) continue;
        auto rows = kv_.scan(std::max(begin, state.walked), prefix_end(begin));
        for (; rows->valid() && left > 0; --left) rows->next();
      }
    }
  };
  co_await kv_.load(look_ups);
  WriteBatch batch;
  std::vector<PartitionId> walked;
  size_t left = kUsageWalkRows;
  Status done;
  for (PartitionId partition : partitions) {
    if (left == 0 || !done) break;
    State& state = state_of(partition);
    if (state.counted) continue;
    walked.push_back(partition);
    done = walk(partition, state, left, batch);
    left -= std::min<size_t>(left, 1);
  }
  if (walked.empty()) co_return false;
  batch.use_repair_share();
  // Visible at once or not at all.
  if (done) done = co_await kv_.write(std::move(batch));
  if (!done) {
    for (PartitionId partition : walked) forget(partition);
    co_return std::unexpected<Error>(std::move(done).error());
  }
  co_return true;
}

}  // namespace covey
