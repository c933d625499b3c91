#include "store/erasure/coder.h"

#include <algorithm>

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

// While the layout is joint, what a replica has reported as here must stay. An epoch has one code,
// so two replicas never drop opposite codes on each other's confirmations.
std::optional<uint8_t> Coder::column_at(PartitionId home, uint32_t epoch, ErasureCode code) const {
  const auto state = topology_.layout();
  if (state && SEEDED_BUG("forms-any-epoch"))
    return column_of(state->current, home, topology_.self(), code);
  if (!state || state->joint() || state->epoch != epoch) return std::nullopt;
  if (code != code_of(state->current) && !SEEDED_BUG("wide-any-code")) return std::nullopt;
  return blocks_.coverage().column(home, code);
}

// The column, and full copies of the blocks that only the other code covers.
std::vector<BlockId> Coder::share_of(PartitionId home, const Coding& coding, uint8_t column) const {
  std::vector<BlockId> ids;
  for (BlockId id{coding.version, 0}; id.index < coding.blocks;
       id.index += data_columns(coding.code))
    if (const auto own = Stripe::of_data(id, coding.code, coding.blocks).block(column))
      ids.push_back(*own);
  const uint32_t end =
      blocks_.coverage().rows(home, coding.version).blocks(other_code(coding.code));
  for (uint32_t index = coding.blocks; index < end && !SEEDED_BUG("wide-tail-dropped"); ++index)
    ids.push_back({coding.version, index});
  return ids;
}

// A refused version is no yes: the refusal may be taken back, and the blocks were never here.
bool Coder::has_column(PartitionId home, uint32_t epoch, const Coding& coding) const {
  const std::optional<uint8_t> column = column_at(home, epoch, coding.code);
  const uint32_t prepared = blocks_.coverage().rows(home, coding.version).blocks(coding.code);
  // The parity of a partial stripe is kept only by a replica that agrees on its width.
  const bool agrees = coding.blocks % data_columns(coding.code) == 0 || SEEDED_BUG("wide-any-width")
                          ? prepared >= coding.blocks
                          : prepared == coding.blocks;
  return column && prepared > 0 && agrees && !index().refused(coding.version) &&
         std::ranges::all_of(share_of(home, coding, *column),
                             [&](const BlockId& id) { return index().has({home, id}); });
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
  const std::optional<uint8_t> column = column_at(home, epoch, coding.code);
  if (!column) co_return layout_has_changed();
  const std::vector<BlockId> share = share_of(home, coding, *column);
  for (const BlockId& id : share) {
    if (!column_at(home, epoch, coding.code)) co_return layout_has_changed();
    const BlockKey key{home, id};
    // A block that has rotted is set aside by this read, while the others still have copies.
    if (index().has(key) && !SEEDED_BUG("forms-column-unread")) {
      const auto read = co_await blocks_.segments().read_record(key);
      if (read.is(ErrorCode::kIo) || read.is(ErrorCode::kOverloaded))
        co_return std::unexpected(read.error());
    }
    CO_TRY_STATUS(co_await bring_here(key));
    CO_TRY_STATUS(co_await budget_.rest());
  }
  if (!column_at(home, epoch, coding.code)) co_return layout_has_changed();
  CO_TRY_STATUS(index().may_be_named(coding.version));
  CodedRow row = blocks_.coverage().rows(home, coding.version)[coding.code].value_or(CodedRow());
  row.blocks = std::max(row.blocks, coding.blocks);
  WriteBatch batch;
  batch.use_reserve();
  blocks_.coverage().remember(batch, home, coding.version, coding.code, row);
  co_return co_await kv_.write(std::move(batch));
}

Task<Result<std::string>> Coder::ask(NodeId node, ErasureMessage message) {
  PeerMessage request;
  request.head = encode_erasure_message(message);
  CO_TRY(PeerMessage reply, co_await peers_.call(node, PeerService::kErasure, std::move(request),
                                                 runtime_.clock.after(kColumnAnswerWithin)));
  co_return std::move(reply.head);
}

Task<Result<Coder::Cut>> Coder::cut(PartitionId home, std::vector<Coding> codings, bool tells) {
  CO_TRY_STATUS(blocks_.segments().watch().check_measured());
  for (const Coding& one : codings) co_await load_version(index(), home, one.version);
  const Replicas replicas = replicas_of(topology_, home);
  ErasureMessage message{ErasureMessage::Kind::kHasColumn, home, replicas.epoch,
                         std::move(codings)};
  std::erase_if(message.codings,
                [&](const Coding& one) { return !has_column(home, replicas.epoch, one); });
  for (const NodeId& node : replicas.others) {
    if (message.codings.empty()) co_return Cut();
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
  Cut total{.confirmed = message.codings.size()};
  for (const Coding& coding : message.codings) {
    CO_TRY_STATUS(co_await cut_one(home, replicas.epoch, coding, total));
  }
  co_return total;
}

// Nothing suspends between the look at the epoch and the erasure.
Task<Status> Coder::cut_one(PartitionId home, uint32_t epoch, Coding coding, Cut& total) {
  if (!has_column(home, epoch, coding)) co_return Status();
  std::vector<BlockId> share = share_of(home, coding, *column_at(home, epoch, coding.code));
  std::ranges::sort(share);
  Coverage& coverage = blocks_.coverage();
  CO_TRY(const std::vector<BlockIndex::Listed> here, index().blocks_of(home, coding.version));
  const auto is_surplus = [&](const BlockId& id) {
    if (std::ranges::binary_search(share, id)) return false;
    if (!is_parity(id)) return id.index < coding.blocks;
    const Stripe stripe = Stripe::of_parity(id);
    return stripe.code == coding.code
               ? stripe.end() <= coding.blocks
               : coverage.has_data(home, id.version, std::max(stripe.first, coding.blocks),
                                   stripe.end());
  };
  std::vector<BlockKey> surplus;
  std::set<uint64_t> thinned;
  uint64_t freed = 0, largest = 0;
  for (const BlockIndex::Listed& one : here) {
    largest = std::max<uint64_t>(largest, one.bytes);
    if (is_surplus(one.id))
      surplus.push_back({home, one.id}), thinned.insert(one.segment), freed += one.bytes;
    else if (is_parity(one.id))
      freed -= std::min<uint64_t>(freed, one.bytes);
  }
  const CodedRows rows = coverage.rows(home, coding.version);
  const bool has_other_code = rows[other_code(coding.code)].has_value();
  if (rows[coding.code]->cut && !has_other_code && surplus.empty()) co_return Status();
  std::vector<BlockIndex::Listed> kept;
  for (const BlockIndex::Listed& one : here)
    if (!is_parity(one.id) && !is_surplus(one.id) && (coding.slow || thinned.contains(one.segment)))
      kept.push_back(one), thinned_.insert(one.segment);
  WriteBatch batch;
  batch.use_reserve();
  coverage.remember(batch, home, coding.version, coding.code, {rows.blocks(coding.code), true});
  if (has_other_code) Coverage::forget(batch, home, coding.version, other_code(coding.code));
  CO_TRY_STATUS(co_await blocks_.segments().forget(std::move(surplus), std::move(batch)));
  thinned_.merge(thinned);
  if (has_other_code && rows.is_cut())
    total.converted_bytes += largest * coding.blocks;
  else
    total.freed_bytes += freed;
  co_return co_await move_out(home, std::move(kept), coding.slow);
}

// Otherwise their segments would stay a little more than half full, which is too much for
// compaction.
Task<Status> Coder::move_out(PartitionId home, std::vector<BlockIndex::Listed> kept, bool slow) {
  for (const BlockIndex::Listed& one : kept) {
    const BlockKey key{home, one.id};
    CO_TRY(const std::optional<BlockPlace> place, index().find(key));
    if (!place || place->segment != one.segment) continue;
    const Tier tier = slow ? Tier::kSlow : blocks_.segments().options().tier_of(one.dir);
    const Status moved = co_await blocks_.segments().relocate(key, tier);
    if (!moved) break;  // a full disk compacts for smaller gains
    CO_TRY_STATUS(co_await budget_.rest());
  }
  co_return Status();
}

void Coder::compact_thinned() {
  for (const uint64_t segment : std::exchange(thinned_, {}))
    blocks_.segments().compaction().set_thinned(segment);
}

Task<bool> Coder::has_lost_block(PartitionId home, Coding coding) {
  std::vector<BlockId> ids;
  ids.reserve(coding.blocks);
  for (uint32_t index = 0; index < coding.blocks; ++index) ids.push_back({coding.version, index});
  const auto lost = co_await blocks_.restorer().lost_of(home, std::move(ids),
                                                        runtime_.clock.after(kCodedBlockWithin));
  co_return lost && !lost->empty();
}

Task<Status> Coder::undo(PartitionId home, Coding coding) {
  for (uint32_t index = 0; index < coding.blocks; ++index) {
    const BlockKey key{home, {coding.version, index}};
    CO_TRY_STATUS(co_await bring_here(key));
    CO_TRY_STATUS(co_await budget_.rest());
  }
  co_await load_version(index(), home, coding.version);
  // Without its parity this node is covered only by all data blocks, and one may have gone.
  if (!blocks_.coverage().has_data(home, coding.version, 0, coding.blocks))
    co_return fail(ErrorCode::kStale, "a required block is no longer present");
  CO_TRY(const std::vector<BlockIndex::Listed> here, index().blocks_of(home, coding.version));
  std::vector<BlockKey> parity;
  for (const BlockIndex::Listed& one : here)
    if (is_parity(one.id) && Stripe::of_parity(one.id).end() <= coding.blocks)
      parity.push_back({home, one.id});
  WriteBatch batch;
  for (const ErasureCode code : kErasureCodes) Coverage::forget(batch, home, coding.version, code);
  co_return co_await blocks_.segments().forget(std::move(parity), std::move(batch));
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
