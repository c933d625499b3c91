#include "store/sync/referenced_blocks.h"

#include "store/objects/tables/tables.h"
#include "store/sync/sync_peers.h"

namespace covey {
namespace {

Result<std::vector<VersionId>> missed_versions(const BlockIndex& index,
                                               const RegisterKey& reference) {
  TRY(const std::optional<KvValue> stored, index.kv().get(register_store_key(reference)));
  if (!stored) return {};
  TRY(const EntryView entry, view_entry(stored->bytes));
  const auto owner = VersionId::from_bytes(reference.key.substr(0, VersionId::kSize));
  if (entry.tombstone || !owner) return {};
  std::vector<VersionId> versions = referenced_versions(entry.row);
  if (versions.empty()) versions.push_back(*owner);
  std::erase_if(versions, [&](const VersionId& version) {
    return index.first_of(reference.partition, version) || index.refused(version);
  });
  return versions;
}

BlockId id_before(VersionId version) {
  for (size_t i = VersionId::kSize; i > 0 && version.bytes[i - 1]-- == 0;) --i;
  return {version, UINT32_MAX};
}

// Adds the version's blocks on that node to `found`, which outlives the task.
Task<Status> list_version(Clock& clock, BlockTransfer& transfer, NodeId node, PartitionId home,
                          VersionId version, std::map<BlockId, uint32_t>& found) {
  BlockId after = id_before(version);
  for (size_t limit = 8;; limit = std::min(8 * limit, kBlockIdsMax)) {
    CO_TRY(const BlockList list,
           co_await transfer.list_at(node, home, after, limit, clock.after(kSyncStep)));
    for (const BlockList::Item& item : list.items) {
      if (item.id.version != version) co_return Status();
      found[after = item.id] = item.bytes;
    }
    if (!list.more || list.items.empty()) co_return Status();
  }
}

}  // namespace

Task<Result<NamedBlocks::Some>> missed_referenced_blocks(Clock& clock, const Topology& topology,
                                                         BlockService& blocks,
                                                         RegisterKey reference) {
  const BlockIndex& index = blocks.segments().index();
  CO_TRY(std::vector<VersionId> versions,
         co_await index.kv().read([&] { return missed_versions(index, reference); }));
  const Replicas replicas = replicas_of(topology, reference.partition);
  std::map<BlockId, uint32_t> found;
  bool answered = versions.empty() || replicas.others.empty();
  for (const NodeId& node : replicas.others) {
    if (!topology.alive(node)) continue;
    Status listed;
    for (size_t i = 0; i < versions.size() && listed; ++i)
      listed = co_await list_version(clock, blocks.transfer(), node, reference.partition,
                                     versions[i], found);
    answered = answered || listed;
  }
  if (!answered) co_return fail(ErrorCode::kUnavailable, "no other replica returned a block list");
  NamedBlocks::Some some;
  for (const auto& [id, bytes] : found) some.blocks.push_back({id, bytes});
  co_return some;
}

}  // namespace covey
