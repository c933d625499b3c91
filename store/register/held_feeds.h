// HeldFeeds: what a holder knows of the feeds in its partitions. It decides which writes get a
// change row, and which ranks are still under way. State alone; good while the ballot is held.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "store/register/feed_rows.h"

namespace covey {

class HeldFeeds {
 public:
  struct Feed {
    std::string row;  // chosen; empty: there is none
    Rank floor;
    bool records = false;  // writes of its heads get change rows
    bool linked = false;   // and so do rows in doubt that are written again
  };

  // nullptr: the bucket has no feed here. Borrowed until the next change.
  const Feed* find(const FeedName& feed) const;
  bool records(const RegisterKey& key) const {
    if (feeds_.empty()) return false;
    const Feed* feed = find(feed_of(key.partition, key.key));
    return feed && feed->records;
  }

  // The partition is taken over anew.
  void forget(PartitionId partition);
  // This feed row is chosen.
  void set(const FeedName& feed, std::string row);
  // This feed row is about to be sent. Readers may see it before the holder knows that it is
  // chosen.
  void expect(const FeedName& feed, std::string_view row);

  // A write of a change row or of a feed row is under way from its rank until its outcome.
  void begin_write(PartitionId partition, const Rank& rank) { open_.emplace(partition, rank); }
  void end_write(PartitionId partition, const Rank& rank) { open_.erase({partition, rank}); }
  // Whether one is under way with a rank of this ballot up to `last`.
  bool under_way(PartitionId partition, const Rank& last) const;

  // Called after such a write was chosen. It must not change the registers before it returns.
  std::function<void(const FeedName&)> on_change;

 private:
  std::map<FeedName, Feed> feeds_;
  std::set<std::pair<PartitionId, Rank>> open_;
};

}  // namespace covey
