#include "tests/sim/cluster/endangered.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>
#include <vector>

#include "gossip/ring/outage.h"
#include "proto/rows.pb.h"
#include "store/block/block_rows.h"
#include "store/meta/keyspace.h"
#include "store/objects/bodies/manifest.h"
#include "store/objects/model/stored_size.h"
#include "store/objects/tables/keys.h"
#include "store/register/entry.h"
#include "tests/sim/cluster/disks.h"

namespace covey::sim {
namespace {

struct Held {
  SimNode* node;
  Rank rank;
  std::string row;
};

class Look {
 public:
  Look(World& world, const LayoutState& state) : world_(world), state_(state) {
    for (auto& node : world.nodes)
      if (node->serving()) up_.push_back(node.get());
    for (Change change : world.knobs.changes)
      may_lose_ |= change == Change::kRemoveDead || change == Change::kReplace;
    for (Fault fault : {Fault::kBitFlip, Fault::kMisdirect, Fault::kCutFile, Fault::kRot,
                        Fault::kDiskAway, Fault::kOlderDisk, Fault::kDeadDisk})
      may_lose_ |= world.knobs.has(fault);
  }

  std::string look() {
    std::map<std::string, std::vector<Held>> heads;
    for (SimNode* node : up_) {
      for (TableId table : {TableId::kHeads, TableId::kVersions}) {
        auto rows = node->now()->kv().scan(table_begin(table), table_end(table));
        for (; rows->valid(); rows->next()) {
          auto entry = view_entry(rows->value());
          if (entry && !entry->tombstone)
            heads[std::string(rows->key())].push_back({node, entry->rank, std::string(entry->row)});
        }
      }
    }
    for (const auto& [key, held] : heads) {
      Reader reader(key);
      reader.u8();
      partition_ = reader.u16_be();
      if (partition_ < state_.current.partitions()) look_at(held);
    }
    return wrong_;
  }
  // Of the objects that look() has seen.
  const std::set<BlockKey>& blocks() const { return blocks_; }

 private:
  void complain(const std::string& what) {
    if (wrong_.empty()) wrong_ = fmt::format("partition {}: {}", partition_, what);
  }
  size_t majority(PartitionId partition) const {
    return state_.current.replicas(partition).size() / 2 + 1;
  }

  void look_at(const std::vector<Held>& held) {
    const std::vector<NodeId> replicas = state_.current.replicas(partition_);
    for (const Held& one : held) {
      size_t same = 0;
      for (const Held& other : held)
        same += other.rank == one.rank && has_node(replicas, other.node->id) ? 1 : 0;
      if (same >= majority(partition_)) return look_at_object(one);
    }
  }

  void look_at_object(const Held& held) {
    rows::HeadRow head;
    if (!head.ParseFromString(held.row)) return complain("a head cannot be read");
    auto version = VersionId::from_bytes(head.version());
    if (!version) return complain("a head has no version");
    for (SimNode* node : up_) {
      if (!has_node(state_.current.replicas(partition_), node->id)) continue;
      auto refused =
          node->now()->storage().blocks().service().segments().index().refused_for_good(*version);
      if (refused && *refused)
        complain(fmt::format("n{} gave up the data of an object that stands", node->number));
    }
    if (head.inline_body()) look_for_attachment(*version, std::string(kInlineSuffix));
    if (head.inline_body() && stored_size(head) > kRowBodyBytesMax)
      blocks_.insert({partition_, {*version, 0}});
    for (int i = 0; i < head.chunk_offset_size(); ++i) {
      std::string suffix = manifest_suffix(head, static_cast<uint32_t>(i));
      look_for_attachment(*version, suffix);
      auto stored = held.node->now()->kv().get(attachment_store_key(partition_, *version, suffix));
      rows::ManifestChunk chunk;
      if (!stored || !*stored || !chunk.ParseFromString((*stored)->bytes)) continue;
      for (const rows::ManifestPart& part : chunk.parts())
        for (const rows::Extent& extent : part.extents()) look_at_extent(extent);
    }
    for (const rows::Extent& extent : head.extents()) look_at_extent(extent);
  }

  void look_for_attachment(const VersionId& version, const std::string& suffix) {
    const std::string key = attachment_store_key(partition_, version, suffix);
    size_t have = count([&](Incarnation& at) {
      if (suffix == kInlineSuffix && has_block(at, {partition_, {version, 0}})) return true;
      auto stored = at.kv().get(key);
      return !stored || stored->has_value();  // what is damaged is another story
    });
    if (have < majority(partition_))
      complain(fmt::format("attachment {} of {}, which stands, is on {} nodes", suffix[0],
                           version.hex(), have));
  }

  // Nodes that have it, or are down and may.
  template <class Has>
  size_t count(Has has) const {
    size_t have = may_lose_ ? 1 : 0;
    for (auto& node : world_.nodes) have += node->serving() ? has(*node->now()) : node->life() > 0;
    return have;
  }

  // A folder that is out of use after a failed write still has its blocks, like a node that is
  // down. So does a file that the node will open again after a failed read.
  static bool has_block(Incarnation& at, const BlockKey& key) {
    if (at.storage().blocks().service().segments().index().has(key)) return true;
    const auto row = at.kv().get(block_row_key(TableId::kBlockIndex, key)).value_or(std::nullopt);
    if (!row) return false;
    const SegmentWatch& watch = at.storage().blocks().watch();
    const Result<BlockPlace> place = decode_block_place(row->bytes);
    return !watch.failed_dirs().empty() || (place && watch.unreadable().contains(place->segment));
  }

  // Whether the block can be restored after any one machine is lost, or any two once a replica has
  // cut it down to a wide stripe. A machine that may lose its data is one of them.
  bool survives_a_loss(const BlockKey& key) const {
    if (!world_.knobs.erasure.drawn) return false;
    const bool is_wide =
        state_.current.tolerance == 2 && std::ranges::any_of(up_, [&](SimNode* node) {
          const CodedRows rows = read_coded_rows(node->now()->kv(), key.home, key.id.version);
          return rows.is_cut() && !rows[ErasureCode::kNarrow];
        });
    for (const auto& lost : world_.nodes)
      for (const auto& second : world_.nodes) {
        if ((may_lose_ && lost->number != world_.knobs.victim) || (!is_wide && second != lost))
          continue;
        auto is_left = [&](const BlockId& id) {
          return std::ranges::any_of(world_.nodes, [&](const auto& node) {
            if (node == lost || node == second) return false;
            return node->serving() ? has_block(*node->now(), {key.home, id}) : node->life() > 0;
          });
        };
        if (!is_left(key.id) && inputs_of(key.id, is_left).empty()) return false;
      }
    return true;
  }

  void look_at_extent(const rows::Extent& extent) {
    if (!extent.inline_body().empty() || extent.block_bytes() == 0 || extent.size() == 0) return;
    auto version = VersionId::from_bytes(extent.version());
    uint64_t size = extent.block_bytes(), end = extent.offset() + extent.size();
    for (uint64_t i = extent.offset() / size; version && i * size < end; ++i) {
      BlockKey key{extent.home(), {VersionId{*version}, static_cast<uint32_t>(i)}};
      blocks_.insert(key);
      size_t have = count([&key](Incarnation& at) { return has_block(at, key); });
      if (have < majority(extent.home()) && !survives_a_loss(key))
        complain(fmt::format("block {} of an object that stands is on {} nodes, at home in {}", i,
                             have, extent.home()));
    }
  }

  World& world_;
  const LayoutState& state_;
  std::vector<SimNode*> up_;
  bool may_lose_ = false;  // one machine
  PartitionId partition_ = 0;
  std::string wrong_;
  std::set<BlockKey> blocks_;
};

std::shared_ptr<const LayoutState> newest_layout(World& world) {
  std::shared_ptr<const LayoutState> newest;
  for (auto& node : world.nodes) {
    if (!node->serving()) continue;
    auto state = node->now()->cluster().layout();
    if (!newest || state->epoch > newest->epoch) newest = std::move(state);
  }
  return newest;
}

// The index is believed only where the node cannot know better: about damage that no read has met,
// and in the seconds after a folder left.
bool can_read(World& world, SimNode& node, const BlockKey& key) {
  const BlockIndex& index = node.now()->storage().blocks().service().segments().index();
  const auto row = index.find_row(key);
  if (!row || *row) return true;  // damaged metadata is checked elsewhere
  const auto place = index.find(key);
  if (!place || !*place) return false;
  const Knobs& knobs = world.knobs;
  if (knobs.has(Fault::kBitFlip) || knobs.has(Fault::kMisdirect) || knobs.has(Fault::kCutFile) ||
      !world.disks->has_noticed(node))
    return true;
  return std::any_of(node.config.data_dirs.begin(), node.config.data_dirs.end(), [&](auto& dir) {
    const std::string path = dir + "/segments/" + SegmentFiles::name((*place)->segment);
    const std::string bytes = node.host.disk.content(path, (*place)->start, (*place)->head_bytes);
    const auto head = decode_record_head(bytes, (*place)->segment);
    return head && head->id == key.id;
  });
}

// `gone` may be null.
std::string misjudged_without(World& world, const LayoutState& state, const ServingNodes& serving,
                              const std::set<BlockKey>& blocks, const NodeId* gone) {
  const Outage outage = gone ? outage_without(state, serving, *gone) : outage_of(state, serving);
  for (const BlockKey& key : blocks) {
    std::vector<NodeId> left = replica_sets(state, key.home).all();
    if (gone && std::erase(left, *gone) == 0) continue;
    if (std::count(outage.no_quorum.begin(), outage.no_quorum.end(), key.home) > 0 ||
        std::count(outage.no_blocks.begin(), outage.no_blocks.end(), key.home) > 0)
      continue;
    auto is_left = [&](const BlockId& id) {
      return std::any_of(left.begin(), left.end(), [&](const NodeId& node) {
        return serving.contains(node) &&
               can_read(world, *world.nodes[machine_of(node)], {key.home, id});
      });
    };
    ++world.counts.verdicts;
    if (is_left(key.id) || !inputs_of(key.id, is_left).empty()) continue;
    return fmt::format("the verdict says that partition {} can be read{}, but block {} {} cannot",
                       key.home, gone ? fmt::format(" without n{}", machine_of(*gone)) : "",
                       key.id.version.hex(), key.id.index);
  }
  return {};
}

}  // namespace

std::string endangered(World& world) {
  const auto newest = newest_layout(world);
  return newest ? Look(world, *newest).look() : std::string();
}

std::string misjudged(World& world) {
  const auto newest = newest_layout(world);
  if (!newest) return {};
  ServingNodes serving;
  for (auto& node : world.nodes)
    if (node->serving() && node->now()->cluster().layout()->epoch == newest->epoch)
      serving[node->id].gaps = node->now()->storage().blocks().repair().checks().gaps();
  const auto damages_files = [](Fault fault) { return fault >= Fault::kBitFlip; };
  for (auto& node : world.nodes)
    if (node->serving() && node->now()->storage().blocks().probe().findings() > 0 &&
        std::ranges::none_of(world.knobs.faults, damages_files))
      return fmt::format("a sample of n{} found damage where there is none", node->number);
  Look look(world, *newest);
  (void)look.look();
  std::string wrong = misjudged_without(world, *newest, serving, look.blocks(), nullptr);
  for (auto at = serving.begin(); at != serving.end() && wrong.empty(); ++at)
    wrong = misjudged_without(world, *newest, serving, look.blocks(), &at->first);
  if (!newest->has_extra_copies()) return wrong;
  const bool allows_two = tolerates_two_failures(*newest, serving);
  for (const auto& [first, one] : serving) {
    ServingNodes others = serving;
    others.erase(first);
    for (auto at = others.upper_bound(first); at != others.end() && wrong.empty(); ++at) {
      wrong = misjudged_without(world, *newest, others, look.blocks(), &at->first);
      if (allows_two && outage_without(*newest, others, at->first).any())
        wrong = "the verdict tolerates any two failures, but not each pair";
      if (!wrong.empty()) wrong += fmt::format(", if n{} is gone, too", machine_of(first));
    }
  }
  return wrong;
}

}  // namespace covey::sim
