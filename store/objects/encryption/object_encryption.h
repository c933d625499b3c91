// ObjectEncryption: which encryption a new object gets, and under which key the keys of its bodies
// are sealed. The keys themselves are in store/crypt.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/async/clock.h"
#include "gossip/ring/topology.h"
#include "store/crypt/encryption_keys.h"
#include "store/objects/model/bucket_state.h"

namespace covey {

namespace rows {
class HeadRow;
class ManifestPart;
}  // namespace rows

// Which of the cluster's encryption keys (store/crypt) is meant; empty: none of them.
std::string_view key_of(const Encryption& encryption);
// The key that seals the keys of such bodies; nullopt: they are not encrypted.
std::optional<SealedBy> sealed_by(const Encryption& encryption, std::string client_key);

class ObjectEncryption {
 public:
  // Both outlive it.
  ObjectEncryption(const Clock& clock, const Topology& topology)
      : clock_(clock), topology_(topology) {}

  EncryptionKeys* keys = nullptr;  // nullptr: nothing is encrypted. Outlives this object
  CipherKind cipher = fastest_cipher();
  bool always = true;  // also where neither the client nor the bucket asks for it

  // The one that a new body gets. `client_key`: of SSE-C. Errors: kNotImplemented.
  Result<Encryption> choose(const BucketState& bucket, Encryption asked,
                            std::string_view client_key) const;
  // Likewise, for bodies that come later: when it completes, they can be encrypted like that.
  // Errors, beside that: as EncryptionKeys::ready.
  Task<Result<Encryption>> of_new(const OpenBucket& at, Encryption asked, std::string client_key,
                                  TimePoint deadline);
  // The same bodies for a copy that is under another key. `client_key`: of the source. REQUIRES:
  // they are encrypted. Errors: as EncryptionKeys::reseal.
  Task<Status> reseal(std::vector<rows::ManifestPart>& parts, std::string client_key, SealedBy by,
                      TimePoint deadline);
  // A key may be rotated while a body arrives: what the head itself names goes under the newest
  // version, so that nothing is written under an older one for long.
  Task<Status> seal_by_newest(rows::HeadRow& row, TimePoint deadline);
  // Whether that is so already. REQUIRES: `keys`.
  bool under_newest(const rows::HeadRow& row) const;

 private:
  const Clock& clock_;
  const Topology& topology_;
};

}  // namespace covey
