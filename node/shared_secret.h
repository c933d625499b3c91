// SharedSecret: keeps the cluster's secret and the file COVEY_CLUSTER_SECRET in agreement. A
// rotation updates the file if it is writable, and a new secret in the file starts a rotation.
//
// A read-only file can be out of date, and a replaced secret may be stolen. The node therefore
// lists the ids of the secrets that it has seen in SECRET_FILE.seen, and never returns to one of
// them.
#pragma once

#include "cluster/secrets/secret_rotation.h"
#include "config/config.h"
#include "report/problems.h"

namespace covey {

class SharedSecret {
 public:
  struct Deps {
    const Config& config;
    Pool& cpu;
    const Topology& topology;
    SecretRotation& rotation;
    std::string file;
    bool was_member = false;  // before this start, even if its metadata is lost
  };
  // Everything outlives it.
  explicit SharedSecret(Deps deps);

  // Call it after each step of a rotation.
  void on_rotation(const SecretRing& ring);
  Job job();
  std::vector<Problem> problems() const;

 private:
  Task<Status> check();
  Task<Status> follow(ClusterSecret wanted);
  bool has_seen(const ClusterSecret& secret) const;
  Status remember(const ClusterSecret& secret);

  const Deps deps_;
  const std::string seen_file_;
  std::string seen_;  // one hexadecimal id per line, oldest first
  Status checked_;
};

}  // namespace covey
