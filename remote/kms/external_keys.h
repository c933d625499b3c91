// ExternalKeys: asks the key management service that covey.toml names to open external encryption
// keys, and keeps those open that are in use.
#pragma once

#include <memory>
#include <vector>

#include "base/async/jobs.h"
#include "config/config.h"
#include "remote/kms/kms_client.h"
#include "report/problems.h"
#include "store/crypt/encryption_keys.h"

namespace covey {

class ExternalKeys {
 public:
  // Everything outlives it. Without `kms_url` external keys stay closed. `scope` is joined before
  // this goes.
  ExternalKeys(const Config& config, Clock& clock, EncryptionKeys& keys, Scope& scope);

  // False: no service is set, and job() has nothing to do.
  bool has_service() const { return service_ != nullptr; }
  // REQUIRES: has_service().
  Job job();
  std::vector<Problem> problems() const;

 private:
  Task<Status> renew();

  const Config& config_;
  Clock& clock_;
  EncryptionKeys& keys_;
  std::unique_ptr<KmsClient> service_;
};

}  // namespace covey
