// LinksLoad: linked sites. The mark in a version's order belongs to its bucket, so two or three
// buckets of the one cluster stand for the sites, and get every fault that the cluster gets.
//
// LinkKnobs says how they are linked, link_wire.h what happens to requests, link_clients.h what
// clients do, and link_log.h what must stand in the end. An operator switches the links on, before
// the load or amid it, pauses them, and has them look at all versions again.
#pragma once

#include <string>
#include <vector>

#include "tests/sim/cluster/link_clients.h"
#include "tests/sim/cluster/link_log.h"
#include "tests/sim/cluster/link_wire.h"
#include "tests/sim/cluster/world.h"

namespace covey::sim {

class LinksLoad {
 public:
  LinksLoad(World& world, SimRng rng);

  // Before the first write.
  Task<Status> set_up();
  // The operator works until check() or stop().
  void start();
  // Before the nodes end.
  void stop();
  // Adds its clients to those of the world.
  void spawn_clients(Scope& scope);
  // After the faults: waits until the sites have what they ought to, or complains.
  void check();
  // After check(): the links have nothing more to say, and nothing is kept for them. More than a
  // week passes on all wall clocks.
  void check_rest();
  // After check_rest(), and last of all, because the nodes start again: the graves go, and what a
  // backup has kept.
  void check_aged();

  const std::vector<BucketRef>& sites() const { return sites_; }
  const LinkLog& log() const { return log_; }
  size_t copies() const { return clients_.copies(); }

 private:
  using At = std::shared_ptr<Incarnation>;
  // One thing that the operator has to get done.
  struct Step {
    enum class Kind { kVersions, kLock, kRules } kind;
    size_t site = 0;
    bool walk = false;  // kRules: all links of the site look at all versions again
  };
  std::vector<size_t> neighbours(size_t site) const;
  rows::LinkRow link_to(size_t site) const;
  Task<Status> take(At at, Step step);
  Task<Status> set_rules(At at, Step step);
  Task<void> insist(Step step);
  Task<void> pause_a_link();
  Task<void> operate();
  Task<bool> think();

  Task<std::string> behind();
  Task<std::string> unequal();
  Task<std::string> examine();
  Task<std::string> compare(At at, size_t from, size_t to);
  void wait_for_sites();
  void wait_for_silence();
  void wait_until_gone(std::vector<TableId> tables);

  World& world_;
  const LinkKnobs& knobs_;
  SimRng rng_;
  std::vector<BucketRef> sites_;  // as the operator saw them last
  std::vector<Step> steps_;       // that are left
  LinkLog log_;
  LinkWire wire_;
  LinkClients clients_;
  std::vector<SiteListing> listings_;
  bool calm_ = false;
  Scope scope_;
};

}  // namespace covey::sim
