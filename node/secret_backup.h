// SecretBackup: reminds the owner of a single node to back up the cluster secret, until a copy has
// been verified. A rotation brings the reminder back.
#pragma once

#include <string>
#include <vector>

#include "admin/registry.h"
#include "config/config.h"
#include "gossip/ring/topology.h"
#include "peer/identity/secrets.h"
#include "store/meta/kv.h"

namespace covey {

class SecretBackup {
 public:
  // Everything outlives it.
  SecretBackup(AdminRegistry& admin, const Config& config, const SecretRing& secrets,
               const Topology& topology, Kv& kv);

 private:
  Task<Result<api::Empty>> confirm(api::Secret copy);
  std::vector<Problem> problems() const;

  const Config& config_;
  const SecretRing& secrets_;
  const Topology& topology_;
  Kv& kv_;
  std::string confirmed_id_;  // a secret_id()
};

}  // namespace covey
