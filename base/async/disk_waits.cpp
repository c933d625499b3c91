#include "base/async/disk_waits.h"

#include <algorithm>
#include <utility>

namespace covey {
namespace {

// The requests that have queued up behind a slow wait still need their time.
constexpr Duration kDiskWaitLingers = std::chrono::seconds(2);
constexpr Duration kDiskWaitKept = std::chrono::minutes(10);
constexpr Duration kStoodStillAfter = std::chrono::seconds(1);

void keep_longer(DiskWaits::Longest& kept, const DiskWaits::Longest& wait, Duration kept_for) {
  if (wait.took >= kept.took || wait.until - kept.until > kept_for) kept = wait;
}

}  // namespace

DiskWaits::Timer::Timer(DiskWaits* waits, std::string_view folder, Kind kind) : waits_(waits) {
  if (!waits_) return;
  waits_->tick();
  begun_ = waits_->under_way_.insert(waits_->under_way_.end(), {waits_->ticked_, folder, kind});
  waits_->begun.set();
}

DiskWaits::Timer::~Timer() {
  if (!waits_) return;
  waits_->tick();
  const TimePoint now = waits_->ticked_;
  if (const Longest wait{now - begun_->at, now}; wait.took >= kSlowDiskFrom) {
    keep_longer(begun_->kind == Kind::kRead ? waits_->last_read_ : waits_->last_write_, wait,
                kDiskWaitLingers / 2);
    keep_longer(waits_->by_folder_[std::string(begun_->folder)], wait, kDiskWaitKept);
  }
  waits_->under_way_.erase(begun_);
}

void DiskWaits::tick() {
  const TimePoint now = clock_.now();
  const Duration gap = now - std::exchange(ticked_, now);
  if (gap < kStoodStillAfter) return;
  for (Begun& one : under_way_) one.at = one.at + gap;
}

Duration DiskWaits::age_of(const Begun& wait) const {
  return std::min(clock_.now(), ticked_ + kStoodStillAfter) - wait.at;
}

DiskWait DiskWaits::now() const {
  const TimePoint now = clock_.now();
  auto lingering = [now](const Longest& wait) {
    return now - wait.until < kDiskWaitLingers ? wait.took : Duration(0);
  };
  DiskWait longest{lingering(last_write_), lingering(last_read_)};
  for (const Begun& one : under_way_) {
    Duration& of_kind = one.kind == Kind::kRead ? longest.read : longest.any;
    if (age_of(one) >= kSlowDiskFrom) of_kind = std::max(of_kind, age_of(one));
  }
  longest.any = std::max(longest.any, longest.read);
  return longest;
}

std::map<std::string, DiskWaits::Longest> DiskWaits::recent() const {
  const TimePoint now = clock_.now();
  std::map<std::string, Longest> all = by_folder_;
  std::erase_if(all, [now](const auto& one) { return now - one.second.until > kDiskWaitKept; });
  for (const Begun& one : under_way_)
    if (age_of(one) >= kSlowDiskFrom)
      keep_longer(all[std::string(one.folder)], {age_of(one), now},
                  age_of(one) >= kDiskStallFrom ? Duration(0) : kDiskWaitKept);
  return all;
}

}  // namespace covey
