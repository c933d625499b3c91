// EventLog: what one subscriber heard of one bucket, and whether that keeps the promise: the last
// state of each thing is told, sequencers follow the writes, and nothing is told that never was.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "proto/events.pb.h"
#include "store/objects/model/requests.h"
#include "tests/sim/cluster/history.h"

namespace covey::sim {

// A write or a removal of a version that was acknowledged.
struct VersionDeed {
  std::string key;
  int64_t called_ns = 0, returned_ns = 0;
};
struct VersionDeeds {
  std::map<std::string, VersionDeed> made, removed;  // by version id
};

// The request that pushed an event. Empty for events that a client fetched.
struct EventPush {
  NodeId sender;
  int64_t sent_ns = 0;
};

// Each verdict says what is wrong; empty: nothing.
class EventLog {
 public:
  // `taken`: the subscriber has said so to the node. Else the node has to tell the event again.
  void heard(rows::Event event, bool taken, int64_t now_ns, EventPush push);
  size_t size() const { return all_.size(); }

  // Of a bucket without versions. `since_ns`: when the subscription was acknowledged, or 0 if that
  // was before any write. `standing`: nullopt for a missing key.
  std::string last_state(const std::string& key, const std::optional<ObjectInfo>& standing,
                         const History& history, int64_t since_ns) const;
  // For a subscriber that wants completed uploads alone: each is told, or a later write of its key
  // is. After a failure only what stands is told, so a later deletion excuses it.
  std::string all_completes(const std::string& key, const History& history, int64_t since_ns) const;
  // Events of writes whose outcome was unknown become reads of `history`, which has to explain
  // them.
  std::string only_what_was(History& history) const;

  // Of a bucket with versions. `listed`: the ids of those that stand.
  std::string all_versions(const std::set<std::string>& listed, const VersionDeeds& deeds,
                           int64_t since_ns) const;
  std::string only_versions_that_were(const std::set<std::string>& listed,
                                      const VersionDeeds& deeds) const;

  // Where no node failed and no event was refused, a key's events also arrive in their order.
  std::string arrived_in_order() const;

 private:
  struct Heard {
    rows::Event event;
    bool taken = false;
    int64_t at_ns = 0;
    EventPush push;
  };
  std::vector<Heard> all_;
};

}  // namespace covey::sim
