#include "cluster/layout/announcement.h"

namespace covey {

void Announcement::set_space(uint64_t capacity_bytes, uint64_t free_bytes) {
  // Gossip repeats each change many times, and the free space of a disk never stands still.
  const auto [less, more] = std::minmax(free_bytes, meta_.free_bytes);
  if (capacity_bytes == meta_.capacity_bytes && more - less <= more / 100) return;
  MemberMeta meta = meta_;
  meta.capacity_bytes = capacity_bytes;
  meta.free_bytes = free_bytes;
  tell(std::move(meta));
}

void Announcement::set_addresses(const MemberMeta& addresses) {
  MemberMeta meta = meta_;
  meta.gossip = addresses.gossip, meta.rpc = addresses.rpc, meta.s3 = addresses.s3;
  tell(std::move(meta));
}

void Announcement::set_layout(const LayoutState& state, uint64_t digest, bool serves) {
  MemberMeta meta = meta_;
  meta.cluster = state.cluster;
  meta.layout_epoch = serves ? state.epoch : 0;
  meta.layout_digest = digest;
  tell(std::move(meta));
}

void Announcement::tell(MemberMeta meta) {
  if (meta == meta_) return;
  meta_ = meta;
  membership_.update_meta(std::move(meta));
}

}  // namespace covey
