// VersionsLoad: clients of a bucket that keeps versions. No version may be lost, doubled or back
// from the dead, and none may hide a later one: tests/sim/register/chain_judge.h says of each key
// whether what they saw can be. In the end every version that is listed has its bytes. Some are
// locked for a year: nobody removes them, though one node's clock may be ten years off.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "tests/sim/cluster/bodies.h"
#include "tests/sim/cluster/event_log.h"
#include "tests/sim/cluster/world.h"
#include "tests/sim/register/chain_judge.h"

namespace covey::sim {

class VersionsLoad {
 public:
  VersionsLoad(World& world, SimRng rng) : world_(world), rng_(rng) {}

  Task<Status> make_bucket();
  // One client's work.
  Task<void> run();
  // After the faults: what is wrong; empty: nothing.
  Task<std::string> check(std::shared_ptr<Incarnation> at);
  const BucketId& bucket() const { return bucket_->id; }
  const BucketRef& state() const { return bucket_; }
  const VersionDeeds& deeds() const { return deeds_; }

 private:
  using At = std::shared_ptr<Incarnation>;
  Task<void> put(At at, std::string key);
  Task<void> remove(At at, std::string key);
  Task<void> remove_version(At at, std::string key, std::string version);
  Task<void> read(At at, std::string key, std::string version);
  Task<void> read_newest(At at, std::string key);
  Task<std::string> body_of(At at, const ListedVersion& version);
  void mislead_a_clock();
  ObjectLock for_a_year() const;
  ChainSight begin(ChainSight::Kind kind);
  // What the answer to a write says.
  void settle(ChainSight& sight, const std::optional<Error>& error, const At& at);
  // The write that made a version; nullopt: nobody was told of it.
  std::optional<ChainLink> link_of(const std::string& version) const;

  World& world_;
  SimRng rng_;
  BucketRef bucket_;
  std::map<std::string, ChainJudge> judges_;              // by key
  std::map<std::string, std::vector<std::string>> told_;  // key -> versions that writers were told
  std::map<std::string, int> writes_;                     // of those versions
  std::map<int, Chunk> bodies_;                           // by write
  std::set<std::string> locked_;                          // versions
  VersionDeeds deeds_;
  int last_write_ = 2'000'000;  // other clients' writes have lower numbers
};

}  // namespace covey::sim
