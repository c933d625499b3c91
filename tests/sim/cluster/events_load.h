// EventsLoad: subscribers of the buckets that the other clients write.
//
// - push: a target that answers late, fails after it has taken an event, refuses some, or is away.
// - queue: readers that delete their messages late, or never.
// - completes: as push, and its rule wants completed uploads alone.
// - flip: a target whose rule is switched on and off under load.
// - watcher: goes on from its position through any node.
//
// In some seeds the first three subscribe amid the faults, and in some the backlog is too small.
// event_log.h judges what each one heard. At rest no change row, position or waiting row is left.
#pragma once

#include <map>
#include <string>

#include "tests/sim/cluster/event_log.h"
#include "tests/sim/cluster/world.h"

namespace covey::sim {

class LinksLoad;
class VersionsLoad;

class EventsLoad {
 public:
  // `versions`, `links`: nullptr if this seed has none. One of the linked sites gets subscribers.
  EventsLoad(World& world, VersionsLoad* versions, LinksLoad* links, SimRng rng);

  // Before the first write.
  Task<Status> set_up();
  // The subscribers work until stop().
  void start();
  void stop();
  // After the faults: waits until everything is told and forgotten, or complains.
  void check();

  // The target's side of a send.
  Task<std::vector<SendOutcome>> receive(Incarnation& from, std::string target,
                                         std::vector<rows::Event> events);

 private:
  using At = std::shared_ptr<Incarnation>;
  struct Subscribed {
    BucketRef bucket;
    int64_t since_ns = -1;                 // of all but flip; -1: not yet
    std::map<std::string, EventLog> logs;  // by subscriber
  };
  Task<Status> subscribe(At at, Subscribed& to, bool steady, bool flip);
  Task<void> switch_rules(Subscribed& to);
  Task<void> read_queue();
  Task<void> watch();
  Task<bool> think(Duration most);
  void heard(const std::string& subscriber, rows::Event event, bool taken, EventPush push = {});
  SendOutcome::Kind answer(bool& arrives);

  Task<std::string> untold();
  Task<Result<std::set<std::string>>> list_versions(At at, BucketRef bucket);
  bool is_site(const std::string& bucket) const;
  bool undisturbed() const;
  std::string never_was();
  std::string left_behind();

  World& world_;
  VersionsLoad* versions_;
  LinksLoad* links_;
  SimRng rng_;
  const bool late_, refuses_;
  bool calm_ = false;  // the faults have ended: subscribers behave
  bool watch_ended_ = false;
  TimePoint away_until_;
  std::map<std::string, Subscribed> buckets_;  // by name
  std::vector<Watched> watched_;
  std::set<std::string> listed_;  // the versions that stand in the end
  Scope scope_;
};

}  // namespace covey::sim
