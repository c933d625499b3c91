#include "cluster/layout/announcement.h"

#include <algorithm>

namespace covey {

static constexpr Duration kDistantSpaceEvery = std::chrono::minutes(15);

// Gossip repeats each change many times, and the free space of a disk never stands still. The line
// to a distant member may be metered, so only a large change crosses it at once.
void Announcement::set_space(TimePoint now, uint64_t capacity_bytes, uint64_t free_bytes) {
  const bool can_wait = now - space_told_ < kDistantSpaceEvery &&
                        std::ranges::any_of(*membership_.members(), &MemberView::distant);
  auto is_close = [](uint64_t a, uint64_t b, uint64_t percent) {
    const auto [less, more] = std::minmax(a, b);
    return more - less <= more / 100 * percent;
  };
  // On ZFS the capacity, too, follows what others write to the pool.
  if (is_close(capacity_bytes, meta_.capacity_bytes, can_wait ? 5 : 0) &&
      is_close(free_bytes, meta_.free_bytes, can_wait ? 20 : 1))
    return;
  space_told_ = now;
  MemberMeta meta = meta_;
  meta.capacity_bytes = capacity_bytes;
  meta.free_bytes = free_bytes;
  tell(std::move(meta));
}

void Announcement::set_addresses(const MemberMeta& addresses) {
  MemberMeta meta = meta_;
  meta.gossip = addresses.gossip, meta.rpc = addresses.rpc, meta.s3 = addresses.s3;
  meta.hosts = addresses.hosts;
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
