#include "admin/room.h"

#include <algorithm>

#include "base/core/limits.h"
#include "base/core/round.h"

namespace covey {

uint64_t room_on(const BoxSpace& box) {
  if (box.refuses) return 0;
  uint64_t room = box.garbage_bytes;
  for (uint64_t free : box.free_bytes)
    room += round_down(free - std::min(free, box.reserved_bytes), kSegmentBytes);
  uint64_t used = box.block_bytes + box.reserved_bytes;
  if (!box.rows_free_bytes) {
    used += box.row_bytes;
  } else {
    // Each disk takes its share. A box that is nearly empty tells little of what will come.
    const auto rows = static_cast<double>(box.row_bytes);
    const double share = rows / (rows + static_cast<double>(box.block_bytes + kSegmentBytes));
    const double blocks = static_cast<double>(room) / (1 - share);
    const double others = static_cast<double>(*box.rows_free_bytes) / std::max(share, 1e-6);
    room = static_cast<uint64_t>(std::min(blocks, others));
  }
  return std::min(room, box.capacity_bytes - std::min(box.capacity_bytes, used));
}

std::vector<uint64_t> free_bytes(const Layout& layout, const std::vector<NodeView>& nodes) {
  std::vector<uint64_t> free;
  for (const Member& member : layout.members) {
    auto node = std::find_if(nodes.begin(), nodes.end(),
                             [&member](const NodeView& one) { return one.id == member.id; });
    if (node == nodes.end()) {
      free.push_back(0);
      continue;
    }
    if (node->room_bytes) {
      free.push_back(*node->room_bytes);
      continue;
    }
    // It does not answer, or is of a release that does not tell.
    const uint64_t used = std::min(node->used_bytes, member.capacity_bytes);
    free.push_back(std::min(node->free_bytes, member.capacity_bytes - used));
  }
  return free;
}

std::optional<api::Room> cluster_room(const Layout& layout, const std::vector<NodeView>& nodes,
                                      const std::optional<Growth>& growth) {
  std::vector<uint64_t> free = free_bytes(layout, nodes);
  auto all = room_of(layout), left = room_of(layout, free);
  if (!all || !left) return {};
  api::Room room{.bytes = all->bytes, .free_bytes = left->bytes};
  free[left->full_first] = UINT64_MAX;
  // Boxes differ a little, and so do their shares.
  if (layout.members.size() > 1 && room_of(layout, free)->bytes / 10 * 9 > left->bytes)
    room.full_first = layout.members[left->full_first].name;
  const std::string& zone = layout.members.front().zone;
  const bool zones = std::any_of(layout.members.begin(), layout.members.end(),
                                 [&zone](const Member& one) { return one.zone != zone; });
  if (growth)
    room.one_more_box = {growth->capacity_bytes, zones ? growth->zone : "", growth->bytes};
  return room;
}

}  // namespace covey
