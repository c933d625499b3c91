#include "features/import/core/follower.h"

#include "base/core/log.h"

namespace covey {
namespace {

constexpr size_t kChangedKeysMax = 50'000;
constexpr Duration kFollowAgainAfter = std::chrono::seconds(2);

}  // namespace

bool OldFollower::is_needed() const {
  return !term_.scope.stop_requested() &&
         term_.ledger.state.phase() <= rows::ImportState::FOLLOWING;
}

void OldFollower::add(ChangedKey key) {
  if (key.second.empty() || changed.size() >= kChangedKeysMax) {
    ++epoch_;
    changed.clear();
  } else {
    changed.insert(std::move(key));
  }
}

Task<void> OldFollower::run() {
  while (is_needed()) {
    auto changes = co_await term_.old->follow();
    connected_ = changes.has_value();
    reliable_ = connected_ && (*changes)->is_reliable();
    ++epoch_, heard_ = changed_ = term_.now();
    tried_.set();
    if (changes.is(ErrorCode::kNotImplemented)) break;
    Status ended;
    if (changes) ended = co_await listen(**changes);
    connected_ = false;
    if (!ended)
      log_debug("cannot follow changes in the source store: {}", to_string(ended.error()));
    (void)co_await term_.sleep(kFollowAgainAfter);
  }
  tried_.set();
}

Task<Status> OldFollower::listen(OldChanges& changes) {
  while (is_needed()) {
    CO_TRY(std::vector<OldChanges::Change> some, co_await changes.next());
    heard_ = term_.now(), has_heard_ = true;
    for (OldChanges::Change& one : some) {
      if (!is_wanted(*term_.import, one.bucket)) continue;
      changed_ = heard_;
      add({std::move(one.bucket), std::move(one.key)});
    }
  }
  co_return Status();
}

}  // namespace covey
