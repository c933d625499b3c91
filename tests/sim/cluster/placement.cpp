#include "tests/sim/cluster/placement.h"

#include <fmt/format.h>

#include <map>
#include <vector>

#include "proto/rows.pb.h"
#include "store/block/block_rows.h"
#include "store/erasure/service.h"
#include "store/objects/model/stored_size.h"
#include "store/objects/tables/keys.h"
#include "store/register/entry.h"
#include "store/sync/partition_walk.h"
#include "store/sync/purge.h"
#include "tests/sim/cluster/sizes.h"

namespace covey::sim {
namespace {

using Rows = std::map<std::string, Rank>;  // by place; no tombstones

class Placement {
 public:
  Placement(World& world, const LayoutState& state, bool erasure)
      : world_(world), state_(state), erasure_(erasure) {}

  std::string look() {
    for (PartitionId p = 0; p < state_.current.partitions() && wrong_.empty(); ++p) {
      partition_ = p;
      look_at_replicas();
      look_at_others();
    }
    for (const auto& [key, use] : uses_) look_at_profile(key, use);
    return wrong_;
  }

 private:
  void complain(const SimNode& node, const std::string& what) {
    if (wrong_.empty())
      wrong_ = fmt::format("n{}, partition {}: {}", node.number, partition_, what);
  }
  std::vector<SimNode*> replicas(PartitionId partition) const {
    std::vector<SimNode*> nodes;
    for (const NodeId& id : state_.current.replicas(partition))
      nodes.push_back(world_.nodes[machine_of(id)].get());
    return nodes;
  }

  bool keeps_blocks(const SimNode& node, PartitionId partition) const {
    return replica_sets(state_, partition).keeps_blocks_now(node.id);
  }

  Rows rows_of(SimNode& node) {
    Incarnation& at = *node.now();
    Rows rows;
    PartitionWalk walk(at.kv(), at.storage().rows().registers().tables(), partition_, {});
    for (; walk.valid(); walk.next())
      if (!walk.tombstone()) rows[std::string(walk.place())] = walk.rank();
    if (!walk.status()) complain(node, to_string(walk.status().error()));
    return rows;
  }

  void look_at_replicas() {
    std::vector<SimNode*> nodes = replicas(partition_);
    Rows first = rows_of(*nodes[0]);
    for (SimNode* node : nodes) {
      Rows mine = rows_of(*node);
      if (std::string wrong = miscounted(*node, partition_); !wrong.empty()) complain(*node, wrong);
      if (mine != first) {
        Rows differing;
        std::ranges::set_symmetric_difference(mine, first,
                                              std::inserter(differing, differing.end()));
        complain(*node,
                 fmt::format("{} rows, but n{} has {}; the first difference is at {}", mine.size(),
                             nodes[0]->number, first.size(), hex_encode(differing.begin()->first)));
      }
      for (auto& [place, rank] : mine)
        if (auto table = static_cast<TableId>(place[0]);
            table == TableId::kHeads || table == TableId::kVersions)
          look_at_head(*node, place);
    }
  }

  void look_at_head(SimNode& node, const std::string& place) {
    auto stored = node.now()->kv().get(store_key_of(partition_, place));
    rows::HeadRow head;
    if (!stored || !*stored) return complain(node, "a row has gone");
    auto entry = view_entry((*stored)->bytes);
    if (!entry || !head.ParseFromArray(entry->row.data(), static_cast<int>(entry->row.size())))
      return complain(node, "a head cannot be read");
    auto version = VersionId::from_bytes(head.version());
    if (!version) return complain(node, "a head has no version");
    const StorageProfile profile =
        node.now()->storage().erasure().classes().profile_of(head.storage_class());
    const bool is_moved = node.now()->storage().blocks().service().segments().index().has_record(
        {partition_, {*version, 0}});
    const bool is_needed = keeps_blocks(node, partition_) || stored_size(head) <= kInlineBytesMax;
    if (head.inline_body() && is_needed && !is_moved)
      look_for(node, VersionId{*version}, std::string(kInlineSuffix));
    for (int i = 0; i < head.chunk_offset_size(); ++i) {
      std::string suffix = manifest_suffix(head, static_cast<uint32_t>(i));
      rows::ManifestChunk chunk;
      std::string bytes = look_for(node, VersionId{*version}, suffix);
      if (!chunk.ParseFromString(bytes)) complain(node, "a manifest cannot be read");
      for (const rows::ManifestPart& part : chunk.parts())
        for (const rows::Extent& extent : part.extents()) look_at_extent(extent, profile);
    }
    for (const rows::Extent& extent : head.extents()) look_at_extent(extent, profile);
  }

  std::string look_for(SimNode& node, const VersionId& version, const std::string& suffix) {
    auto stored = node.now()->kv().get(attachment_store_key(partition_, version, suffix));
    if (stored && *stored) return std::string((*stored)->bytes);
    complain(node, "an attachment is missing");
    return {};
  }

  void look_at_extent(const rows::Extent& extent, StorageProfile profile) {
    if (!extent.inline_body().empty() || extent.block_bytes() == 0 || extent.size() == 0) return;
    auto version = VersionId::from_bytes(extent.version());
    uint64_t size = extent.block_bytes(), end = extent.offset() + extent.size();
    if (erasure_ && version) {
      WantedProfile& use = uses_[{extent.home(), {*version, 0}}];
      use.add(profile, static_cast<uint32_t>((end + size - 1) / size));
      // The size matters only for a single block, which is coded or moved by its stored size.
      const uint64_t compressed = compressed_bytes(extent, first_block(extent));
      use.bytes = std::max(use.bytes, compressed > 0 ? compressed : end);
    }
    for (uint64_t i = extent.offset() / size; version && i * size < end; ++i)
      for (SimNode* node : replicas(extent.home())) {
        BlockKey key{extent.home(), {VersionId{*version}, static_cast<uint32_t>(i)}};
        if (keeps_blocks(*node, extent.home()) &&
            !node->now()->storage().blocks().service().coverage().is_covered(key))
          complain(*node, fmt::format("block {} {} of partition {} is missing",
                                      key.id.version.hex(), i, extent.home()));
      }
  }

  // The reference of a copy that was replaced counts until it is given back, so a version that
  // could be coded need not be.
  void look_at_profile(const BlockKey& first, const WantedProfile& use) {
    partition_ = first.home;
    for (SimNode* node : replicas(first.home)) {
      if (!keeps_blocks(*node, first.home)) continue;
      SegmentStore& segments = node->now()->storage().blocks().service().segments();
      const ErasureCode code = code_of(state_.current);
      const std::optional<uint8_t> column = column_of(state_, first.home, node->id, code);
      const bool coded = use.profile.coded && column;
      if (coded && is_referenced(*node, first)) continue;
      const CodedRows rows = read_coded_rows(node->now()->kv(), first.home, first.id.version);
      const bool is_small = use.blocks == 1 && use.bytes < kSlowBodyBytesMin && !rows.any();
      const uint32_t blocks =
          coded && !is_small ? std::max(coded_blocks(code, use.blocks), rows.blocks(code)) : 0;
      for (BlockId data = first.id; data.index < use.blocks; ++data.index) {
        std::vector<BlockId> ids = relatives_of(data);
        std::erase_if(ids, [&](const BlockId& id) {
          return !is_parity(id) || Stripe::of_parity(id).first > data.index;
        });
        ids.push_back(data);
        for (const BlockId& id : ids) {
          const BlockId in = data_of(id).front();
          const bool wanted = in.index < blocks
                                  ? Stripe::of_data(in, code, blocks).block(*column) == id
                                  : !is_parity(id);
          if (segments.index().has({first.home, id}) != wanted)
            complain(*node,
                     fmt::format("it {} block {:#x} of {}, which is {}", wanted ? "lacks" : "has",
                                 id.index, id.version.hex(), coded ? "coded" : "copies"));
        }
      }
    }
  }

  static bool is_referenced(SimNode& node, const BlockKey& first) {
    const std::string prefix = version_row_key(TableId::kCopyClasses, first.home, first.id.version);
    auto rows = node.now()->kv().scan(prefix, prefix_end(prefix));
    for (; rows->valid(); rows->next()) {
      const std::string_view name = rows->value().substr(VersionId::kSize);
      if (!node.now()->storage().erasure().classes().profile_of(name).coded) return true;
    }
    return false;
  }

  void look_at_others() {
    for (SimNode* node : world_.in_service()) {
      if (keeps_blocks(*node, partition_)) continue;
      auto empty = partition_is_empty(node->now()->kv(), partition_);
      if (!has_node(state_.current.replicas(partition_), node->id) && (!empty || !*empty))
        complain(*node, "rows are left, and it is no replica");
      auto blocks = node->now()->storage().blocks().service().segments().index().list(
          partition_, std::nullopt, 1);
      if (!blocks || !blocks->empty())
        complain(*node, "blocks are left, and it is no data node of it");
    }
  }

  World& world_;
  const LayoutState& state_;
  const bool erasure_;
  std::map<BlockKey, WantedProfile> uses_;  // by the first block of each version
  PartitionId partition_ = 0;
  std::string wrong_;
};

}  // namespace

std::string misplaced(World& world) {
  auto state = world.in_service().front()->now()->cluster().layout();
  return Placement(world, *state, false).look();
}

std::string misshapen(World& world) {
  auto state = world.in_service().front()->now()->cluster().layout();
  return Placement(world, *state, true).look();
}

}  // namespace covey::sim
