#include "store/register/held_feeds.h"

namespace covey {

const HeldFeeds::Feed* HeldFeeds::find(const FeedName& feed) const {
  auto it = feeds_.find(feed);
  return it == feeds_.end() ? nullptr : &it->second;
}

void HeldFeeds::forget(PartitionId partition) {
  feeds_.erase(feeds_.lower_bound({partition, {}}), feeds_.lower_bound({partition + 1, {}}));
}

void HeldFeeds::set(const FeedName& feed, std::string row) {
  const FeedFacts facts = feed_facts(row);
  feeds_[feed] = {std::move(row), facts.floor, facts.subscribed, facts.linked};
}

void HeldFeeds::expect(const FeedName& feed, std::string_view row) {
  Feed& known = feeds_[feed];
  const FeedFacts facts = feed_facts(row);
  known.records = known.records || facts.subscribed;
  known.linked = known.linked || facts.linked;
}

bool HeldFeeds::under_way(PartitionId partition, const Rank& last) const {
  auto first = open_.lower_bound({partition, Rank{last.ballot, 0}});
  return first != open_.end() && *first <= std::pair(partition, last);
}

}  // namespace covey
