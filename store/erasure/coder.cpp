#include "store/erasure/coder.h"

#include "base/core/seeded_bug.h"
#include "store/block/block_loads.h"
#include "store/quorum/replicas.h"

namespace covey {
namespace {

constexpr Duration kColumnAnswerWithin = std::chrono::seconds(5);
constexpr Duration kCodedBlockWithin = std::chrono::seconds(40);

std::unexpected<Error> layout_has_changed() {
  return fail(ErrorCode::kStale, "the layout has changed");
}

}  // namespace

// While the layout is joint, what a replica has reported as here must stay.
std::optional<uint8_t> Coder::column_at(PartitionId home, uint32_t epoch) const {
  const auto state = topology_.layout();
  if (state && SEEDED_BUG("forms-any-epoch"))
    return column_of(state->current, home, topology_.self());
  if (!state || state->joint() || state->epoch != epoch) return std::nullopt;
  return blocks_.coverage().column(home);
}

// A refused version is no yes: the refusal may be taken back, and the blocks were never here.
bool Coder::has_column(PartitionId home, uint32_t epoch, const Coding& coding) const {
  const std::optional<uint8_t> column = column_at(home, epoch);
  const std::optional<CodedRow> row = blocks_.coverage().row(home, coding.version);
  return column && row && row->pairs >= coding.pairs && !index().refused(coding.version) &&
         blocks_.coverage().has_column(home, coding.version, coding.pairs, *column);
}

Task<Status> Coder::bring_here(BlockKey key) {
  if (index().has(key)) co_return Status();
  FetchOrder order;
  order.home = key.home, order.ids.push_back(key.id);
  order.copies = blocks_.fetcher().copies_elsewhere(key.home, false) + 1;  // no copy is missing
  order.deadline = runtime_.clock.after(kCodedBlockWithin);
  order.is_needed = [this](const BlockKey& one) { return !index().has(one); };
  order.obtain = [this](BlockKey one) {
    return blocks_.restorer().obtain(one, runtime_.clock.after(kCodedBlockWithin));
  };
  const BlockFetcher::Outcomes outcomes = co_await blocks_.fetcher().fetch(std::move(order));
  co_return outcomes.front() ? Status() : std::unexpected<Error>(outcomes.front().error());
}

Task<Status> Coder::prepare(PartitionId home, Coding coding) {
  co_await load_version(index(), home, coding.version);
  const uint32_t epoch = topology_.layout()->epoch;
  if (has_column(home, epoch, coding)) co_return Status();
  for (uint32_t pair = 0; pair < coding.pairs; ++pair) {
    const std::optional<uint8_t> column = column_at(home, epoch);
    if (!column) co_return layout_has_changed();
    const BlockKey key{home, block_of(coding.version, pair, *column)};
    // A block that has rotted is set aside by this read, while the others still have copies.
    if (index().has(key) && !SEEDED_BUG("forms-column-unread")) {
      const auto read = co_await blocks_.segments().read_record(key);
      if (read.is(ErrorCode::kIo) || read.is(ErrorCode::kOverloaded))
        co_return std::unexpected(read.error());
    }
    CO_TRY_STATUS(co_await bring_here(key));
    CO_TRY_STATUS(co_await budget_.rest());
  }
  if (!column_at(home, epoch)) co_return layout_has_changed();
  CO_TRY_STATUS(index().may_be_named(coding.version));
  CodedRow row = blocks_.coverage().row(home, coding.version).value_or(CodedRow());
  row.pairs = std::max(row.pairs, coding.pairs);
  WriteBatch batch;
  batch.use_reserve();
  Coverage::remember(batch, home, coding.version, row);
  co_return co_await kv_.write(std::move(batch));
}

Task<Result<std::string>> Coder::ask(NodeId node, ErasureMessage message) {
  PeerMessage request;
  request.head = encode_erasure_message(message);
  CO_TRY(PeerMessage reply, co_await peers_.call(node, PeerService::kErasure, std::move(request),
                                                 runtime_.clock.after(kColumnAnswerWithin)));
  co_return std::move(reply.head);
}

Task<Result<uint64_t>> Coder::cut(PartitionId home, std::vector<Coding> codings, bool tells) {
  CO_TRY_STATUS(blocks_.segments().watch().check_measured());
  for (const Coding& one : codings) co_await load_version(index(), home, one.version);
  const Replicas replicas = replicas_of(topology_, home);
  ErasureMessage message{ErasureMessage::Kind::kHasColumn, home, replicas.epoch,
                         std::move(codings)};
  std::erase_if(message.codings,
                [&](const Coding& one) { return !has_column(home, replicas.epoch, one); });
  for (const NodeId& node : replicas.others) {
    if (message.codings.empty()) co_return 0;
    CO_TRY(const std::string yes, co_await ask(node, message));
    if (yes.size() != message.codings.size())
      co_return fail(ErrorCode::kInvalid, "unexpected reply length");
    size_t kept = 0;
    for (size_t i = 0; i < yes.size(); ++i)
      if (yes[i] == '1') message.codings[kept++] = message.codings[i];
    message.codings.resize(kept);
    if (SEEDED_BUG("forms-one-yes")) break;
  }
  message.kind = ErasureMessage::Kind::kAllHave;
  for (const NodeId& node : replicas.others)
    if (tells && !message.codings.empty()) (void)co_await ask(node, message);
  uint64_t freed = 0;
  for (const Coding& coding : message.codings) {
    CO_TRY(const uint64_t bytes, co_await cut_one(home, replicas.epoch, coding));
    freed += bytes;
  }
  co_return freed;
}

// Nothing suspends between the look at the epoch and the erasure.
Task<Result<uint64_t>> Coder::cut_one(PartitionId home, uint32_t epoch, Coding coding) {
  if (!has_column(home, epoch, coding)) co_return 0;
  const uint8_t column = *column_at(home, epoch);
  CO_TRY(const std::vector<BlockIndex::Listed> here, index().blocks_of(home, coding.version));
  std::vector<BlockKey> others;
  std::vector<BlockIndex::Listed> kept;
  uint64_t freed = 0;
  for (const BlockIndex::Listed& one : here) {
    const bool goes = pair_of(one.id) < coding.pairs && column_of(one.id) != column;
    if (goes) others.push_back({home, one.id}), freed += one.bytes;
    if (!goes && is_xor(one.id)) freed -= std::min<uint64_t>(freed, one.bytes);
    if (!goes && !is_xor(one.id)) kept.push_back(one);
  }
  CodedRow row = *blocks_.coverage().row(home, coding.version);
  if (row.cut && others.empty()) co_return 0;
  row.cut = true;
  WriteBatch batch;
  batch.use_reserve();
  Coverage::remember(batch, home, coding.version, row);
  CO_TRY_STATUS(co_await blocks_.segments().forget(std::move(others), std::move(batch)));
  for (const BlockIndex::Listed& one : here)
    if (!is_xor(one.id)) thinned_.insert(one.segment);
  // Else its segments would stay a little more than half full, which is too much for compaction.
  for (const BlockIndex::Listed& one : kept) {
    const BlockKey key{home, one.id};
    CO_TRY(const std::optional<BlockPlace> place, index().find(key));
    if (!place || place->segment != one.segment) continue;
    const Tier tier = coding.slow ? Tier::kSlow : blocks_.segments().options().tier_of(one.dir);
    const Status moved = co_await blocks_.segments().relocate(key, tier);
    if (!moved) break;  // a full disk compacts for smaller gains
    CO_TRY_STATUS(co_await budget_.rest());
  }
  co_return freed;
}

void Coder::compact_thinned() {
  for (const uint64_t segment : std::exchange(thinned_, {}))
    blocks_.segments().compaction().set_thinned(segment);
}

Task<Status> Coder::undo(PartitionId home, Coding coding) {
  for (uint32_t index = 0; index < 2 * coding.pairs; ++index) {
    const BlockKey key{home, {coding.version, index}};
    CO_TRY_STATUS(co_await bring_here(key));
    CO_TRY_STATUS(co_await budget_.rest());
  }
  // Without the XOR blocks this node is covered only by both data blocks, and one may have gone.
  for (const uint8_t column : {0, 1})
    if (!blocks_.coverage().has_column(home, coding.version, coding.pairs, column))
      co_return fail(ErrorCode::kStale, "a required block is no longer present");
  std::vector<BlockKey> xored;
  for (uint32_t pair = 0; pair < coding.pairs; ++pair)
    xored.push_back({home, block_of(coding.version, pair, kXorColumn)});
  WriteBatch batch;
  Coverage::forget(batch, home, coding.version);
  co_return co_await blocks_.segments().forget(std::move(xored), std::move(batch));
}

Task<Status> Coder::move_to_slow(PartitionId home, VersionId version) {
  CO_TRY(const std::vector<BlockIndex::Listed> here, index().blocks_of(home, version));
  for (const BlockIndex::Listed& one : here) {
    if (blocks_.segments().options().tier_of(one.dir) == Tier::kSlow) continue;
    const BlockKey key{home, one.id};
    CO_TRY_STATUS(co_await blocks_.segments().relocate(key, Tier::kSlow));
    CO_TRY_STATUS(co_await budget_.rest());
  }
  co_return Status();
}

}  // namespace covey
