// KeyTable: the cluster's encryption keys as they are kept: a control table on every node, sealed
// by the cluster secret. A key has versions; each is a row of its own whose key never changes, so
// that no write can take the place of one that bodies need. A version seals only once it is on a
// majority of the members. Until then it is a draft, which opens bodies but seals none.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/async/clock.h"
#include "base/core/result.h"
#include "store/crypt/body_cipher.h"
#include "store/crypt/cluster_sealer.h"
#include "store/crypt/opened_keys.h"
#include "store/table/control.h"

namespace covey {

// Keys that are made when they are first needed, and are never deleted: SSE-S3's, and the one of
// SSE-KMS where a client names none.
inline constexpr std::string_view kServerKey = "aws/sse-s3";
inline constexpr std::string_view kDefaultKmsKey = "aws/s3";
inline bool is_own_key(std::string_view name) {
  return name == kServerKey || name == kDefaultKmsKey;
}
inline constexpr size_t kClusterKeyBytes = std::tuple_size_v<DataKey>;
inline constexpr size_t kKeyVersionIdBytes = 8;

class KeyTable final : public SealedTable {
 public:
  static constexpr int64_t kDraftMs = 0;  // `created` of a draft: before all other versions
  struct Version {
    std::string name, key;  // with a service_key: as the service sealed it
    WallTime created;
    std::string service_key;
    // It was drawn under the cluster secret in use, so nobody without that secret can know it.
    bool is_private = false;
    bool is_draft() const { return created.ms == kDraftMs; }
  };
  struct Key {
    WallTime created;
    bool disabled = false;
    std::string service_key;
  };

  // Everything outlives it. `opened` forgets the versions that are deleted.
  KeyTable(ControlTables& tables, Clock& clock, OpenedKeys& opened,
           const std::vector<std::string>& cluster_secrets);

  const std::map<std::string, Key, std::less<>>& keys() const { return keys_; }  // by name
  const std::map<std::string, Version, std::less<>>& versions() const {
    return versions_;
  }  // by id
  // nullptr: there is none. The cluster's own keys may have versions alone.
  const Key* find(std::string_view name) const;
  const Version* version(std::string_view id) const;
  // Id of the version that seals new bodies; empty: there is none yet.
  std::string newest(std::string_view name) const;
  // Whether new bodies are under this version, too. Empty, a client's key: always.
  bool is_newest(std::string_view id) const;
  std::string service_key_of(std::string_view name) const;  // empty: it is not external
  // Errors: kDenied (there is no such key, or it is disabled).
  Status usable(std::string_view name) const;

  // The id for a key that was just drawn. It makes the version private until the secret is rotated.
  std::string private_id(std::string_view key) const;
  // `id`: that, or random bytes. It stands in every row of an encrypted object. Errors: as
  // ControlTables::put; a draft may remain, and may be added again.
  Task<Status> add(std::string id, Version version, TimePoint deadline);
  Task<Status> put(std::string name, Key key, TimePoint deadline);
  // The key and all its versions.
  Task<Status> remove(std::string name, TimePoint deadline);

  void use_secrets(const std::vector<std::string>& cluster_secrets) final;
  size_t to_reseal() const override { return to_reseal_.size(); }
  Task<Status> reseal(TimePoint deadline) override;

 private:
  void reload(std::string_view row_key);
  void reload_version(std::string id, std::string_view row_key);
  void forget_version(const std::string& id);
  std::string row_of(const std::string& id, const Version& version) const;

  ControlTables& tables_;
  Clock& clock_;
  OpenedKeys& opened_;
  ClusterSealer sealer_;
  std::map<std::string, Key, std::less<>> keys_;
  std::map<std::string, Version, std::less<>> versions_;
  // Of each name, by when they were made: the last one seals.
  std::map<std::string, std::set<std::pair<int64_t, std::string>>, std::less<>> ids_;
  std::set<std::string> to_reseal_;  // row keys
};

}  // namespace covey
