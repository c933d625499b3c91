#include "store/meta/room_watch.h"

#include <utility>

#include "base/core/log.h"

namespace covey {
namespace {

constexpr Duration kRoomRetryEvery = std::chrono::seconds(2);

}  // namespace

void RoomWatch::look() {
  if (running_ || target_.roomy()) return;
  if (clock_.now() < retry_at_) return;
  running_ = true;
  scope_.spawn(make_room());
}

Task<void> RoomWatch::make_room() {
  if (!std::exchange(warned_, true))
    log_warn("the metadata disk is nearly full; accepting only writes that free space");
  co_await target_.make_room();
  if (target_.roomy()) {
    log_info("the metadata disk has enough free space again");
    warned_ = false;
  }
  retry_at_ = clock_.after(kRoomRetryEvery);
  running_ = false;
}

}  // namespace covey
