// EncryptionApi: /v1/kms: the keys that encrypt objects.
#pragma once

#include "admin/core.h"
#include "store/objects/objects.h"
#include "store/objects/rewrapper.h"

namespace covey {

class EncryptionApi {
 public:
  // Everything outlives it.
  EncryptionApi(AdminRegistry& admin, const AdminCore& core, ObjectStore& objects,
                Rewrapper& rewrapper);

 private:
  using Keys = std::vector<api::KmsKey>;
  Task<Result<Keys>> create(api::NewKmsKey request);
  Task<Status> create_external(std::string name, std::string service_key);
  Task<Result<Keys>> rotate(api::KmsRotation request);
  Task<Result<api::Count>> count(api::CountRequest request);
  // Once `step` has succeeded: the key `only`, or all.
  Task<Result<Keys>> keys_after(Task<Status> step, std::optional<std::string> only);

  const AdminCore core_;
  ObjectStore& objects_;
  Rewrapper& rewrapper_;
  EncryptionKeys& keys_ = core_.accounts.encryption();
};

}  // namespace covey
