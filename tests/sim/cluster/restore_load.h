// RestoreLoad: a job has ruined a bucket with versions, and an operator restores it amid the
// faults.
#pragma once

#include "tests/sim/cluster/bodies.h"
#include "tests/sim/cluster/world.h"

namespace covey::sim {

class RestoreLoad {
 public:
  RestoreLoad(World& world, SimRng rng) : world_(world), rng_(rng) {}

  // Before the faults: writes the bucket, and ruins it.
  Task<Status> set_up();
  Task<void> run();
  // After the faults: the restore ends, each key is as it was, and no version has gone.
  void check();
  const BucketId& bucket() const { return source_->id; }
  size_t copies() const { return then_.size(); }

 private:
  using At = std::shared_ptr<Incarnation>;
  Task<Status> write(At at, std::string key, bool deletes);
  Task<Status> start(At at);
  Task<Status> compare(At at);
  Task<Status> compare_body(At at, std::string key);
  const BucketRef& target() const { return other_ ? other_ : source_; }

  World& world_;
  SimRng rng_;
  BucketRef source_, other_;  // null `other_`: in place
  rows::RestoreRow wish_;
  std::map<std::string, Chunk> now_, then_;
  std::set<std::string> versions_;
  int last_write_ = 6'000'000;  // other clients' writes have lower numbers
};

}  // namespace covey::sim
