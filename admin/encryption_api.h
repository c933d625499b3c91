// EncryptionApi: /v1/kms: the keys that encrypt objects.
#pragma once

#include <string>

#include "admin/registry.h"
#include "gossip/ring/topology.h"
#include "store/crypt/encryption_keys.h"
#include "store/objects/objects.h"
#include "store/objects/rewrapper.h"
#include "store/objects/users/users.h"

namespace covey {

class EncryptionApi {
 public:
  struct Sources {
    EncryptionKeys& keys;
    Rewrapper& rewrapper;
    ObjectStore& objects;
    Users& users;
    const Topology& topology;
  };
  // Everything outlives it.
  EncryptionApi(AdminRegistry& admin, const Clock& clock, Sources sources);

 private:
  using Keys = std::vector<api::KmsKey>;
  Task<Result<Keys>> create(api::NewKmsKey request);
  Task<Status> create_external(std::string name, std::string service_key);
  Task<Result<Keys>> rotate(api::KmsRotation request);
  Task<Result<api::Count>> count(api::CountRequest request);
  // Once `step` has succeeded: the key `only`, or all.
  Task<Result<Keys>> keys_after(Task<Status> step, std::optional<std::string> only);

  const Clock& clock_;
  Sources sources_;
};

}  // namespace covey
