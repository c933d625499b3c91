#include "store/block/coverage.h"

#include <algorithm>

#include "base/core/seeded_bug.h"
#include "store/block/block_loads.h"
#include "store/block/block_rows.h"

namespace covey {

bool Coverage::is_possible() const {
  const auto state = topology_.layout();
  return state && state->current.has_columns();
}

std::optional<uint8_t> Coverage::column(PartitionId home, ErasureCode code) const {
  if (!is_possible()) return std::nullopt;
  return column_of(*topology_.layout(), home, topology_.self(), code);
}

void Coverage::keeper_first(const BlockKey& key, std::vector<NodeId>& nodes) const {
  const auto state = topology_.layout();
  const CodedRows coded = rows(key.home, key.id.version);
  std::ranges::stable_partition(nodes, [&](const NodeId& node) {
    return topology_.alive(node) && std::ranges::any_of(kErasureCodes, [&](ErasureCode code) {
             return coded[code] &&
                    column_of(*state, key.home, node, code) == key.id.index % data_columns(code);
           });
  });
}

CodedRows Coverage::rows(PartitionId home, const VersionId& version) const {
  return is_possible() ? read_coded_rows(kv_, home, version) : CodedRows();
}

void Coverage::remember(WriteBatch& batch, PartitionId home, const VersionId& version,
                        ErasureCode code, CodedRow row) {
  unused_.erase({home, code});
  batch.put(version_row_key(coded_table(code), home, version), encode_coded_row(code, row));
}

void Coverage::forget(WriteBatch& batch, PartitionId home, const VersionId& version,
                      ErasureCode code) {
  batch.erase(version_row_key(coded_table(code), home, version));
}

Task<void> Coverage::find_unused_codes() {
  const auto state = topology_.layout();
  if (!state || !state->has_extra_copies()) co_return;
  for (PartitionId home = 0; home < state->current.partitions(); ++home)
    for (const ErasureCode code : kErasureCodes) {
      if (unused_.contains({home, code})) continue;
      auto is_empty = [&] {
        const std::string prefix = block_row_prefix(coded_table(code), home);
        const auto row = kv_.scan(prefix, prefix_end(prefix));
        return !row->valid() && row->status();
      };
      const bool is_unused = co_await kv_.read(is_empty);
      if (is_unused) unused_.emplace(home, code);
    }
}

bool Coverage::is_cut(const BlockKey& key) const {
  const CodedRows coded = rows(key.home, key.id.version);
  return coded.is_cut() && data_of(key.id).front().index < coded.blocks();
}

std::vector<BlockId> Coverage::lacking(const BlockKey& key) const {
  std::vector<BlockId> missing;
  const auto need = [&](const BlockId& id) {
    if (!std::ranges::count(missing, id) && !index_.has({key.home, id})) missing.push_back(id);
  };
  const CodedRows coded = rows(key.home, key.id.version);
  for (const BlockId& id : data_of(key.id)) {
    if (!coded.is_cut()) need(id);
    for (const ErasureCode code : kErasureCodes) {
      // Other replicas may have dropped the old code because this one has prepared the new one.
      if (!coded.is_cut() || !coded[code] ||
          (!coded[code]->cut && SEEDED_BUG("wide-old-code-only")))
        continue;
      if (id.index >= coded.blocks(code)) {
        need(id);
        continue;
      }
      const Stripe stripe = Stripe::of_data(id, code, coded.blocks(code));
      const std::optional<uint8_t> own = column(key.home, code);
      if (!own) {
        std::ranges::for_each(stripe.data(), need);
      } else if (const std::optional<BlockId> block = stripe.block(*own);
                 block && !has_data(key.home, id.version, stripe.first, stripe.end())) {
        need(*block);
      }
    }
  }
  return missing;
}

std::vector<BlockId> Coverage::stripe_data(const BlockKey& key) const {
  const std::vector<BlockId> data = data_of(key.id);
  const uint32_t coded = std::max(rows(key.home, key.id.version).blocks(), data.back().index + 1);
  std::set<BlockId> ids;
  for (const BlockId& id : data)
    for (const ErasureCode code : kErasureCodes)
      for (const BlockId& other : Stripe::of_data(id, code, coded).data()) ids.insert(other);
  return {ids.begin(), ids.end()};
}

bool Coverage::has_data(PartitionId home, const VersionId& version, uint32_t first,
                        uint32_t end) const {
  for (uint32_t index = first; index < end; ++index)
    if (!index_.has({home, {version, index}})) return false;
  return true;
}

Result<BlockList> Coverage::list_cut(PartitionId home, std::optional<VersionId> after,
                                     size_t limit) const {
  limit = std::min(limit, kBlockIdsMax / std::size(kErasureCodes));
  TRY(const auto all, list_coded_rows(kv_, home, after, limit));
  BlockList list{.items = {}, .more = all.size() == limit};
  for (const auto& [version, coded] : all) {
    list.items.push_back(
        {{version, 0}, coded.is_cut() ? coded.blocks(ErasureCode::kNarrow) / 2 : 0});
    const std::optional<CodedRow>& wide = coded[ErasureCode::kWide];
    if (wide && (SEEDED_BUG("wide-adopts-one-code") ? wide->cut : coded.is_cut()))
      list.items.push_back({{version, 1}, wide->blocks});
  }
  return list;
}

// A node that has all copies needs no column, and may just have got them back. Some blocks may be
// here already: other nodes bring what they owe.
Task<Status> Coverage::adopt(PartitionId home, std::vector<BlockList::Item> cut) {
  std::map<VersionId, CodedRows> offered;
  for (const BlockList::Item& one : cut) {
    if (one.bytes == 0) continue;
    const ErasureCode code = one.id.index == 0 ? ErasureCode::kNarrow : ErasureCode::kWide;
    offered[one.id.version][code] = {code == ErasureCode::kNarrow ? 2 * one.bytes : one.bytes,
                                     true};
  }
  for (const auto& one : offered) co_await load_version(index_, home, one.first);
  WriteBatch batch;
  for (const auto& [version, coded] : offered) {
    if (rows(home, version).is_cut() || index_.refused(version) ||
        has_data(home, version, 0, coded.blocks()))
      continue;
    for (const ErasureCode code : kErasureCodes)
      if (coded[code]) remember(batch, home, version, code, *coded[code]);
  }
  if (batch.empty()) co_return Status();
  co_return co_await kv_.write(std::move(batch));
}

}  // namespace covey
