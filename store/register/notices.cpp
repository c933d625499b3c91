#include "store/register/notices.h"

namespace covey {

static_assert(kNoticesFlush + kCompanionsMax < kCommitNoticesMax);

void CommitNotices::add(const RegisterKey& key, const Entry& entry) {
  auto at = placement_.of(key.partition);
  if (!at) return;
  for (const NodeId& node : (*at)->all) {
    std::vector<CommitNotice>& list = notices_[node];
    list.push_back({key, entry.rank});
    for (const CompanionName& name : entry.companions)
      list.push_back({{name.table, key.partition, name.key}, entry.rank});
  }
  waiting_ += 1 + entry.companions.size();
  if (waiting_ >= kNoticesFlush) return flush();
  if (flushing_ || scope_.stop_requested()) return;
  flushing_ = true;
  scope_.spawn(flush_later());
}

Task<void> CommitNotices::flush_later() {
  co_await scope_.sleep(clock_, kNoticeDelay);
  flushing_ = false;
  flush();
}

void CommitNotices::flush() {
  auto all = std::move(notices_);
  notices_.clear();
  waiting_ = 0;
  for (auto& [node, list] : all) {
    if (node == peers_.self()) {
      replica_.mark_committed(list);
      continue;
    }
    CommittedRequest told;
    told.epoch = placement_.epoch();
    told.notices = std::move(list);
    peers_.tell(node, PeerService::kRegister, encode_request(told));
  }
}

}  // namespace covey
