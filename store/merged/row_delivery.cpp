#include "store/merged/row_delivery.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/core/human.h"
#include "store/merged/hint_rows.h"

namespace covey {
namespace {

constexpr Duration kRound = std::chrono::seconds(1);
constexpr size_t kHintsPerRound = 256;
constexpr size_t kOwedPerRound = 256;
constexpr Duration kCountHintsEvery = std::chrono::minutes(1);
constexpr size_t kAttachmentBytesMax = 1 << 20;  // with one row

std::string place_of_row(const RegisterKey& key) {
  std::string place(1, static_cast<char>(key.table));
  return place.append(key.key);
}

}  // namespace

RowDelivery::RowDelivery(Runtime runtime, Kv& kv, const Topology& topology, LocalRows& local,
                         MergedCalls& calls, NodeId self)
    : runtime_(runtime), kv_(kv), topology_(topology), local_(local), calls_(calls), self_(self) {}

Job RowDelivery::job() {
  Job job;
  job.name = "hints";
  job.pass = [this](Scope& scope) { return pass(scope); };
  job.pause = every(kRound);
  job.progress = [this] {
    JobProgress progress;
    if (local_.hints() + owed_count_ > 0)
      progress.doing =
          fmt::format("{} waiting to be replicated in buckets with 'available' consistency",
                      human_count(local_.hints() + owed_count_, "row"));
    return progress;
  };
  return job;
}

Task<Status> RowDelivery::pass(Scope& scope) {
  Status handed = co_await hand_over(scope);
  std::vector<NodeId> nodes;
  for (const auto& [node, rows] : owed_) nodes.push_back(node);
  for (const NodeId& node : nodes) {
    if (scope.stop_requested()) break;
    if (calls_.healthy(node)) co_await pay_owed(node);
  }
  co_return handed;
}

// Some, each time the next ones: those in front may wait for replicas that are away for long.
Task<Status> RowDelivery::hand_over(Scope& scope) {
  if (runtime_.clock.now() >= count_hints_at_) {
    count_hints_at_ = runtime_.clock.after(kCountHintsEvery);
    co_await kv_.load_rows(table_begin(TableId::kHints), table_end(TableId::kHints));
    CO_TRY_STATUS(local_.count_hints());
  }
  CO_TRY(const RangeScan::Page page, co_await hints_.next(kHintsPerRound));
  for (const RangeScan::Row& row : page) {
    if (scope.stop_requested()) co_return Status();
    CO_TRY(RegisterKey key, key_of_hint(row.key));
    Status done = co_await hand_over_one(row.key, std::move(key));
    // The replicas of this one do not answer; those of the others may.
    if (!done && !done.is(ErrorCode::kUnavailable)) co_return done;
  }
  co_return Status();
}

// Erased when a majority of the replicas has it, and every one that is up: they see to the others.
Task<Status> RowDelivery::hand_over_one(std::string hint, RegisterKey key) {
  co_await local_.load(key);
  CO_TRY(auto kept, kv_.get(hint));
  if (!kept) co_return Status();
  CO_TRY(Hint one, decode_hint(kept->bytes));
  Replicas at = replicas_of(topology_, key.partition);
  std::string row = encode_merged(one.row);
  CO_TRY(std::vector<Attachment> attachments, co_await local_.attachments(key, row));
  std::vector<NodeId> have;
  bool all = true;
  for (const NodeId& node : at.all) {
    if (node == self_) {
      co_await local_.load(key, row);
      WriteBatch own;
      CO_TRY_STATUS(local_.store(key, at, one.row, 0, attachments, own));
      CO_TRY_STATUS(co_await kv_.write(std::move(own)));
      have.push_back(node);
      continue;
    }
    if (!calls_.healthy(node)) continue;
    MergedRequest request;
    request.verb = MergedVerb::kMerge;
    request.key = key;
    request.row = row;
    bool sent = true;
    for (const Attachment& attachment : attachments) {
      if (attachment.value.size() < kAttachmentBytesMax / 16) {
        request.attachments.push_back(attachment);
        continue;
      }
      MergedRequest big;
      big.verb = MergedVerb::kPutAttachments;
      big.key.partition = key.partition;
      big.attachments.push_back(attachment);
      auto put = co_await calls_.call(node, std::move(big), runtime_.clock.after(kMergedCall));
      sent = sent && put.has_value();
    }
    auto merged = co_await calls_.call(node, std::move(request), runtime_.clock.after(kMergedCall));
    if (merged && sent && merged->replica)
      have.push_back(node);
    else
      all = false;
  }
  if (!all || !at.sets.quorum(have))
    co_return fail(ErrorCode::kUnavailable,
                   "cannot transfer metadata: too few replicas are responding");
  CO_TRY(auto now, kv_.get(hint));
  if (!now || now->bytes != kept->bytes) co_return Status();  // written meanwhile: again later
  WriteBatch batch;
  batch.erase(hint);
  if (!at.self_in)
    for (const Attachment& attachment : attachments)
      batch.erase(attachment_store_key(key.partition, attachment.owner, attachment.suffix));
  batch.use_reserve();
  CO_TRY_STATUS(co_await kv_.write(std::move(batch)));
  local_.hint_erased();
  ++handed_over_;
  co_return Status();
}

void RowDelivery::owe(const NodeId& node, const RegisterKey& key) {
  if (owed_count_ >= kOwedMax) return;
  bool fresh = owed_[node].emplace(key.partition, place_of_row(key)).second;
  if (fresh) ++owed_count_;
}

Task<void> RowDelivery::pay_owed(NodeId node) {
  for (size_t i = 0; i < kOwedPerRound; ++i) {
    auto rows = owed_.find(node);
    if (rows == owed_.end() || rows->second.empty()) co_return;
    auto [partition, row_place] = *rows->second.begin();
    RegisterKey key{static_cast<TableId>(row_place[0]), partition, row_place.substr(1)};
    co_await local_.load(key);
    Replicas at = replicas_of(topology_, partition);
    auto here = local_.known(key, at);
    bool drop = !here || !at.self_in || !at.has(node);
    if (!drop) {
      MergedRequest request;
      request.verb = MergedVerb::kMerge;
      request.key = key;
      request.row = encode_merged(here->row);
      auto attachments = co_await local_.attachments(key, request.row);
      if (attachments) request.attachments = std::move(*attachments);
      auto sent = co_await calls_.call(node, std::move(request), runtime_.clock.after(kMergedCall));
      bool later = sent.is(ErrorCode::kTimeout) || sent.is(ErrorCode::kUnavailable) ||
                   sent.is(ErrorCode::kOverloaded) || sent.is(ErrorCode::kNoSpace);
      if (later || calls_.stopping()) co_return;
      // What it refuses for another reason must not keep the rest waiting: comparing finds it.
      if (sent) ++handed_over_;
    }
    rows = owed_.find(node);
    if (rows == owed_.end()) co_return;
    if (rows->second.erase({partition, row_place}) > 0 && owed_count_ > 0) --owed_count_;
    if (rows->second.empty()) owed_.erase(rows);
  }
}

}  // namespace covey
