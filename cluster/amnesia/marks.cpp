#include "cluster/amnesia/marks.h"

#include <tuple>
#include <utility>

#include "base/core/codec.h"
#include "base/core/log.h"
#include "store/meta/node_rows.h"

namespace covey {
namespace {

constexpr std::string_view kPrefix = "mark/", kReceiptsPrefix = "receipts/";
constexpr std::string_view kRecoveriesRow = "mark-recoveries";

std::string mark_key(std::string_view node) { return node_row_key(kPrefix).append(node); }
std::string receipts_key(std::string_view node) {
  return node_row_key(kReceiptsPrefix).append(node);
}

std::string encode_receipts(const Receipts& receipts) {
  std::string out;
  Writer w(out);
  w.varint(receipts.own), w.u64(receipts.session);
  w.varint(receipts.reported), w.varint(receipts.reported_stored);
  return out;
}

Result<Receipts> decode_receipts(std::string_view bytes) {
  Reader r(bytes);
  const Receipts receipts{r.varint(), r.u64(), r.varint(), r.varint()};
  if (!r.done())
    return fail(ErrorCode::kCorrupt, "cannot decode the stored message counts of a node");
  return receipts;
}

// Loads the rows whose keys are `begin` and a node ID.
template <class Map, class Decode>
Status load_by_node(Kv& kv, const std::string& begin, Decode decode, Map& into) {
  std::string end = begin;
  ++end.back();
  auto rows = kv.scan(begin, std::move(end));
  for (; rows->valid(); rows->next()) {
    auto node = NodeId::from_bytes(rows->key().substr(begin.size()));
    if (!node) return fail(ErrorCode::kCorrupt, "a stored peer record has an invalid node ID");
    TRY(into[*node], decode(rows->value()));
  }
  return rows->status();
}

template <class Map>
typename Map::mapped_type value_for(const Map& map, const NodeId& node) {
  const auto found = map.find(node);
  return found == map.end() ? typename Map::mapped_type() : found->second;
}

}  // namespace

Status Marks::load() {
  TRY_STATUS(load_by_node(kv_, mark_key({}), decode_mark, saved_));
  TRY_STATUS(load_by_node(kv_, receipts_key({}), decode_receipts, saved_receipts_));
  TRY(const auto recoveries, kv_.get(node_row_key(kRecoveriesRow)));
  if (recoveries) saved_recoveries_ = Reader(recoveries->bytes).u32();
  marks_ = saved_, receipts_ = saved_receipts_, recoveries_ = saved_recoveries_;
  // A release up to 1.1 may have admitted a later session meanwhile.
  for (auto& [node, receipts] : receipts_)
    if (receipts.session != of(node).session) receipts = {receipts.own, of(node).session};
  return {};
}

Mark Marks::of(const NodeId& node) const { return value_for(marks_, node); }

Receipts Marks::receipts_of(const NodeId& node) const { return value_for(receipts_, node); }

Counters Marks::counters_for(const NodeId& node) const {
  const Mark mark = of(node);
  const Receipts receipts = receipts_of(node);
  return {.recoveries = recoveries(),
          .received = receipts.own,
          .stored = value_for(saved_receipts_, node).own,
          .your_session = mark.session,
          .your_sequence = mark.sequence,
          .your_received = receipts.reported};
}

void Marks::count_message_from(const NodeId& node) {
  if (receipts_.size() < kMarksMax || receipts_.contains(node)) ++receipts_[node].own;
}

bool Marks::heard(const NodeId& node, const Trailer& trailer) {
  auto it = marks_.find(node);
  if (it == marks_.end() || it->second.session != trailer.session) return false;
  if (trailer.counters) {
    Receipts& receipts = receipts_[node];
    receipts.session = trailer.session;
    receipts.reported = std::max(receipts.reported, trailer.counters->received);
    receipts.reported_stored = std::max(receipts.reported_stored, trailer.counters->stored);
  }
  if (it->second.sequence < trailer.sequence) {
    it->second.sequence = trailer.sequence;
    changed();
  }
  return true;
}

Task<Result<Verdict>> Marks::admit(NodeId node, SessionStart start, StartHistory history,
                                   std::optional<Counters> counters) {
  if (marks_.size() >= kMarksMax && !marks_.contains(node))
    co_return fail(ErrorCode::kOverloaded,
                   "the limit on the number of tracked nodes has been reached");
  Mark& mark = marks_[node];
  Receipts& receipts = receipts_[node];
  const uint64_t stored = counters ? counters->stored : receipts.reported_stored;
  const Verdict verdict = judge(mark, start, history, stored < receipts.reported_stored);
  if (verdict != Verdict::kFine) co_return verdict;
  if (mark.session != start.session) {
    mark = {start.boot, start.session, start.recovered};
    receipts = {receipts.own, start.session, 0, stored};
    changed();
  }
  // A second start may come while the first one is being written.
  if (value_for(saved_, node).session != start.session) {
    CO_TRY_STATUS(co_await save());
  }
  co_return verdict;
}

bool Marks::follow_recoveries(uint32_t recoveries) {
  if (!recoveries_) recoveries_ = recoveries;
  if (recoveries <= *recoveries_) return false;
  recoveries_ = recoveries;
  for (auto& [node, mark] : marks_) mark = Mark();
  for (auto& [node, receipts] : receipts_) receipts = {receipts.own};
  changed();
  return true;
}

WriteBatch Marks::unsaved() const {
  WriteBatch batch;
  for (const auto& [node, mark] : marks_)
    if (mark != value_for(saved_, node)) batch.put(mark_key(node.view()), encode(mark));
  for (const auto& [node, receipts] : receipts_)
    if (receipts != value_for(saved_receipts_, node))
      batch.put(receipts_key(node.view()), encode_receipts(receipts));
  if (recoveries_ != saved_recoveries_) {
    std::string value;
    Writer(value).u32(recoveries());
    batch.put(node_row_key(kRecoveriesRow), std::move(value));
  }
  return batch;
}

Task<Status> Marks::save() {
  if (marks_ == saved_ && recoveries_ == saved_recoveries_) co_return Status();
  WriteBatch batch = unsaved();
  auto written = std::tuple(marks_, receipts_, recoveries_);
  if (batch.empty()) co_return Status();
  batch.use_reserve();  // a few bytes, and safety rests upon them
  // The batch takes the next version as soon as the write is awaited.
  const KvVersion before = kv_.visible_version();
  const KvVersion old_first = run_first_, old_last = run_last_;
  run_first_ = run_last_ == before && run_last_ != 0 ? run_first_ : before + 1;
  run_last_ = before + 1;
  Status done = co_await kv_.write(std::move(batch));
  if (!done) {
    if (run_last_ == before + 1) run_first_ = old_first, run_last_ = old_last;
    co_return done;
  }
  // Batches become durable in order, so this never replaces a later state.
  std::tie(saved_, saved_receipts_, saved_recoveries_) = std::move(written);
  co_return done;
}

uint64_t Marks::own_sequence() const {
  const uint64_t durable = kv_.durable_sequence();
  bool in_run = run_last_ != 0 && durable >= run_first_ && durable <= run_last_;
  return in_run ? run_first_ - 1 : durable;
}

Task<void> Marks::changed_after(uint64_t count) {
  if (changes_ != count) co_return;
  news_.reset();
  co_await news_.wait();
}

Task<void> Marks::run(Scope& scope) {
  bool told = false, go_on = true;
  while (go_on) {
    co_await something_.wait();
    go_on = co_await scope.sleep(runtime_.clock, kMarksWithin);
    something_.reset();
    Status done = co_await save();
    if (done) {
      told = false;
      continue;
    }
    if (!std::exchange(told, true))
      log_warn("cannot save the state of other nodes: {}", to_string(done.error()));
    something_.set();  // once more, after a pause
  }
}

}  // namespace covey
