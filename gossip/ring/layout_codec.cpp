// The byte form of LayoutState, on disk and on the wire:
//   u8 format | u32 level | cluster 16 | u32 epoch | u8 joint | layout | layout if joint
//   | varint departed | id* | recovery | u64 XXH3 of all before
//   layout = u64 version | u8 copies | varint members | member* | varint partitions
//   | (u8 replicas | (u16 index, varint since)*)*
//   recovery = varint former | (cluster 16 | u32 epoch)* | varint lost | id*
// The first two fields stand there in every later format, so that an older release can say what it
// lacks. Format 2, still read, has no level, no count of replicas and no recovery; 3 only no level.
// Format 5 stands for 4 where the buckets' partition has more than `copies` replicas: releases that
// do not know that refuse it. Format 6 stands for both where the layouts have columns: there a
// partition with `copies` replicas is followed by their columns, a byte each.
// Format 7 has roles: a byte after `joint` says whether there are columns, one after each member
// whether it is an arbiter, and `varint gateways | (id | name)*` follows the recovery.
// Format 8 is format 7 followed by `varint evicted | (id | name)*`.
// Format 9 is format 8 with more than three copies: `u8 tolerance` follows each layout's `copies`.
// Format 10 has the fields of format 9, with any number of copies, and stands for `compresses`.
// Decoding accepts only what encoding makes: sorted unique members, distinct indices in range.
#include <xxhash.h>

#include <algorithm>
#include <set>

#include "base/core/check.h"
#include "base/core/codec.h"
#include "gossip/ring/bucket_copies.h"
#include "gossip/ring/columns.h"
#include "gossip/ring/topology.h"
#include "proto/protocol.h"

namespace covey {
namespace {

constexpr uint8_t kFormat = 4;
constexpr uint8_t kFormatWithBucketCopies = 5;
constexpr uint8_t kFormatWithColumns = 6;
constexpr uint8_t kFormatWithRoles = 7;
constexpr uint8_t kFormatWithEvicted = 8;
constexpr uint8_t kFormatWithTolerance = 9;
constexpr uint8_t kFormatWithCompression = 10;
constexpr uint8_t kFormatWithoutRecovery = 2;
constexpr uint8_t kFormatWithoutLevel = 3;
constexpr size_t kChecksumBytes = 8;
constexpr size_t kLabelBytesMax = 255;  // a name or a zone
constexpr uint64_t kPartitionsMax = 65536;
constexpr uint64_t kReplicaBytesMin = 3;

void write_ids(Writer& w, const std::vector<NodeId>& ids) {
  w.varint(ids.size());
  for (const NodeId& id : ids) w.raw(id.view());
}

template <class Node>
void write_named(Writer& w, const std::vector<Node>& nodes) {
  w.varint(nodes.size());
  for (const Node& node : nodes) w.raw(node.id.view()), w.bytes(node.name);
}

void write_layout(Writer& w, const Layout& layout, uint8_t format) {
  w.u64(layout.version);
  w.u8(static_cast<uint8_t>(layout.copies));
  if (format >= kFormatWithTolerance) w.u8(static_cast<uint8_t>(layout.tolerance));
  w.varint(layout.members.size());
  for (const Member& member : layout.members) {
    w.raw(member.id.view());
    w.bytes(member.name);
    w.bytes(member.zone);
    w.u64(member.capacity_bytes);
    if (format >= kFormatWithRoles) w.u8(member.arbiter ? 1 : 0);
  }
  w.varint(layout.assignment.size());
  for (size_t p = 0; p < layout.assignment.size(); ++p) {
    w.u8(static_cast<uint8_t>(layout.assignment[p].size()));
    for (size_t i = 0; i < layout.assignment[p].size(); ++i) {
      w.u16(layout.assignment[p][i]);
      w.varint(layout.since.empty() ? 0 : layout.since[p][i]);
    }
    if (!layout.has_columns()) continue;
    for (const uint8_t column : layout.columns[p]) w.u8(column);
  }
}

Error malformed(std::string what) {
  return Error{ErrorCode::kCorrupt, "layout record is malformed: " + std::move(what), {}};
}

Result<std::vector<Member>> read_members(Reader& r, uint8_t format) {
  uint64_t count = r.varint();
  if (!r.ok() || count == 0 || count > kNodesMax)
    return std::unexpected<Error>(malformed("member count"));
  std::vector<Member> members;
  std::set<std::string_view> names;
  for (uint64_t i = 0; i < count; ++i) {
    Member member;
    auto id = NodeId::from_bytes(r.raw(NodeId::kSize));
    std::string_view name = r.bytes(), zone = r.bytes();
    member.capacity_bytes = r.u64();
    const uint8_t arbiter = format >= kFormatWithRoles ? r.u8() : 0;
    if (!r.ok() || !id || arbiter > 1 || name.size() > kLabelBytesMax ||
        zone.size() > kLabelBytesMax || member.capacity_bytes == 0 || !names.insert(name).second)
      return std::unexpected<Error>(malformed("member"));
    if (!members.empty() && !(members.back().id < *id))
      return std::unexpected<Error>(malformed("members out of order"));
    member.id = *id;
    member.name = name;
    member.zone = zone;
    member.arbiter = arbiter == 1;
    members.push_back(std::move(member));
  }
  return members;
}

Result<std::vector<NodeId>> read_ids(Reader& r, size_t most, const char* what) {
  std::vector<NodeId> ids;
  uint64_t count = r.varint();
  if (!r.ok() || count > most) return std::unexpected<Error>(malformed(what));
  for (uint64_t i = 0; i < count; ++i) {
    auto id = NodeId::from_bytes(r.raw(NodeId::kSize));
    if (!id) return std::unexpected<Error>(malformed(what));
    ids.push_back(*id);
  }
  return ids;
}

Status read_recovery(Reader& r, LayoutState& state) {
  uint64_t former = r.varint();
  if (!r.ok() || former > kFormerClustersMax)
    return std::unexpected<Error>(malformed("former clusters"));
  for (uint64_t i = 0; i < former; ++i) {
    auto cluster = ClusterId::from_bytes(r.raw(ClusterId::kSize));
    uint32_t epoch = r.u32();
    if (!r.ok() || !cluster) return std::unexpected<Error>(malformed("former clusters"));
    state.former.push_back({*cluster, epoch});
  }
  TRY(state.lost, read_ids(r, kNodesMax, "lost nodes"));
  return {};
}

template <class Node>
Result<std::vector<Node>> read_named(Reader& r, size_t most, const char* what) {
  std::vector<Node> nodes;
  const uint64_t count = r.varint();
  if (!r.ok() || count > most) return std::unexpected<Error>(malformed(what));
  for (uint64_t i = 0; i < count; ++i) {
    const auto id = NodeId::from_bytes(r.raw(NodeId::kSize));
    const std::string_view name = r.bytes();
    if (!r.ok() || !id || name.size() > kLabelBytesMax ||
        std::ranges::count(nodes, *id, &Node::id) > 0)
      return std::unexpected<Error>(malformed(what));
    nodes.push_back({*id, std::string(name)});
  }
  return nodes;
}

Result<std::vector<uint8_t>> read_columns(Reader& r, uint32_t count) {
  constexpr uint8_t kAll[kCopiesMax] = {0, 1, 2, 3, 4};
  std::vector<uint8_t> columns(count);
  for (uint8_t& column : columns) column = r.u8();
  if (!std::is_permutation(columns.begin(), columns.end(), kAll))
    return std::unexpected<Error>(malformed("columns"));
  return columns;
}

Result<Layout> read_layout(Reader& r, uint8_t format, bool has_columns) {
  Layout layout;
  const bool counted = format > kFormatWithoutRecovery;
  layout.version = r.u64();
  layout.copies = r.u8();
  if (format >= kFormatWithTolerance) layout.tolerance = r.u8();
  TRY(layout.members, read_members(r, format));
  if (layout.copies == 0 || layout.copies > kCopiesMax || layout.copies > layout.members.size())
    return std::unexpected<Error>(malformed("copies"));
  if (layout.tolerance != 1 && (layout.tolerance != 2 || layout.copies != kCopiesMax))
    return std::unexpected<Error>(malformed("tolerance"));
  const uint64_t least = counted ? 1 + kReplicaBytesMin : layout.copies * kReplicaBytesMin;
  uint64_t partitions = r.varint();
  if (!r.ok() || partitions == 0 || partitions > kPartitionsMax ||
      r.rest().size() < partitions * least)
    return std::unexpected<Error>(malformed("partition count"));
  layout.assignment.resize(partitions);
  layout.since.resize(partitions);
  const PartitionId buckets = buckets_partition(layout.partitions());
  for (uint64_t p = 0; p < partitions; ++p) {
    auto& replicas = layout.assignment[p];
    const bool more = format >= kFormatWithBucketCopies && p == buckets;
    const uint32_t count = counted ? r.u8() : layout.copies;
    if (count == 0 || count > (more ? kBucketCopies : layout.copies))
      return std::unexpected<Error>(malformed("replicas"));
    for (uint32_t i = 0; i < count; ++i) {
      uint16_t index = r.u16();
      uint64_t since = r.varint();
      if (since > UINT32_MAX) return std::unexpected<Error>(malformed("tenure"));
      if (index >= layout.members.size()) return std::unexpected<Error>(malformed("replica index"));
      for (uint16_t other : replicas)
        if (other == index) return std::unexpected<Error>(malformed("duplicate replica"));
      replicas.push_back(index);
      layout.since[p].push_back(static_cast<uint32_t>(since));
    }
    if (has_columns) layout.columns.emplace_back();
    if (!has_columns || !can_have_columns(layout, static_cast<PartitionId>(p))) continue;
    TRY(layout.columns.back(), read_columns(r, count));
  }
  if (!r.ok()) return std::unexpected<Error>(malformed("assignment"));
  return layout;
}

bool has_bucket_copies(const LayoutState& state) {
  auto has = [](const Layout& layout) {
    return layout.assignment[buckets_partition(layout.partitions())].size() > layout.copies;
  };
  return has(state.current) || (state.next && has(*state.next));
}

uint8_t format_of(const LayoutState& state) {
  CHECK(!state.next || state.next->has_columns() == state.current.has_columns());
  const auto has_arbiter = [](const Layout& layout) {
    return std::ranges::any_of(layout.members, &Member::arbiter);
  };
  if (state.compresses) return kFormatWithCompression;
  if (state.has_extra_copies()) return kFormatWithTolerance;
  if (!state.evicted.empty()) return kFormatWithEvicted;
  if (!state.gateways.empty() || has_arbiter(state.current) ||
      (state.next && has_arbiter(*state.next)))
    return kFormatWithRoles;
  if (state.current.has_columns()) return kFormatWithColumns;
  return has_bucket_copies(state) ? kFormatWithBucketCopies : kFormat;
}

}  // namespace

Error outdated_release(uint32_t level, uint32_t known) {
  return Error{ErrorCode::kNotImplemented,
               "the cluster is at feature level " + std::to_string(level) +
                   ", but this release of covey supports only level " + std::to_string(known) +
                   "; install the same release as on the other nodes",
               {}};
}

std::string encode_layout_state(const LayoutState& state) {
  std::string out;
  Writer w(out);
  const uint8_t format = format_of(state);
  w.u8(format);
  w.u32(state.level);
  w.raw(state.cluster.view());
  w.u32(state.epoch);
  w.u8(state.next ? 1 : 0);
  if (format >= kFormatWithRoles) w.u8(state.current.has_columns() ? 1 : 0);
  write_layout(w, state.current, format);
  if (state.next) write_layout(w, *state.next, format);
  write_ids(w, state.departed);
  w.varint(state.former.size());
  for (const FormerCluster& before : state.former)
    w.raw(before.cluster.view()), w.u32(before.epoch);
  write_ids(w, state.lost);
  if (format >= kFormatWithRoles) write_named(w, state.gateways);
  if (format >= kFormatWithEvicted) write_named(w, state.evicted);
  w.u64(XXH3_64bits(out.data(), out.size()));
  return out;
}

Result<LayoutState> decode_layout_state(std::string_view bytes) {
  if (bytes.size() < 1 + kChecksumBytes) return std::unexpected<Error>(malformed("too short"));
  std::string_view body = bytes.substr(0, bytes.size() - kChecksumBytes);
  Reader sum(bytes.substr(body.size()));
  Reader r(body);
  LayoutState state;
  const uint8_t format = r.u8();
  if (format >= kFormat) state.level = r.u32();
  if (format > kFormatWithCompression)
    return std::unexpected<Error>(outdated_release(state.level, kClusterLevel));
  if (format < kFormatWithoutRecovery) return std::unexpected<Error>(malformed("format"));
  if (sum.u64() != XXH3_64bits(body.data(), body.size()))
    return std::unexpected<Error>(malformed("checksum"));
  auto cluster = ClusterId::from_bytes(r.raw(ClusterId::kSize));
  state.epoch = r.u32();
  uint8_t joint = r.u8();
  const uint8_t columns = format >= kFormatWithRoles ? r.u8() : format == kFormatWithColumns;
  if (!r.ok() || !cluster || state.epoch == 0 || state.level == 0 || joint > 1 || columns > 1)
    return std::unexpected<Error>(malformed("header"));
  state.cluster = *cluster, state.compresses = format == kFormatWithCompression;
  TRY(state.current, read_layout(r, format, columns == 1));
  if (joint) {
    TRY(Layout next, read_layout(r, format, columns == 1));
    if (next.partitions() != state.current.partitions())
      return std::unexpected<Error>(malformed("partition counts differ"));
    state.next = std::move(next);
  }
  TRY(state.departed, read_ids(r, kDepartedMax, "departed"));
  if (format >= kFormatWithoutLevel) {
    TRY_STATUS(read_recovery(r, state));
  }
  if (format >= kFormatWithRoles) {
    TRY(state.gateways, read_named<GatewayNode>(r, kGatewaysMax, "gateways"));
  }
  if (format >= kFormatWithEvicted) {
    TRY(state.evicted, read_named<EvictedNode>(r, kEvictedMax, "evicted nodes"));
  }
  if (std::max(format, kFormat) != format_of(state))
    return std::unexpected<Error>(malformed("replicas"));
  if (!r.done()) return std::unexpected<Error>(malformed("trailing bytes"));
  return state;
}

}  // namespace covey
