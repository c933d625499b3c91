// EncryptionKeys: makes, rotates and deletes the cluster's keys, and encrypts bodies with them. The
// key of each body is derived from one of them, or sealed by it, so a key can be rotated or deleted
// without touching a body. The versions of an external key are opened by a key service, not by the
// cluster secret alone.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/async/clock.h"
#include "base/async/event.h"
#include "base/async/task.h"
#include "base/core/result.h"
#include "proto/rows.pb.h"
#include "store/crypt/body_cipher.h"
#include "store/crypt/key_table.h"
#include "store/crypt/opened_keys.h"
#include "store/table/control.h"

namespace covey {

inline constexpr size_t kKeyNameBytesMax = 256;
inline constexpr size_t kEncryptionKeysMax = 10000;

// The name in what a client says: "NAME", "alias/NAME", "arn:aws:kms:REGION:ACCOUNT:key/NAME".
std::string_view key_name_of(std::string_view given);

// Under which key a body is: one of the cluster's, or the client's own (32 bytes), which is not
// kept.
struct SealedBy {
  std::string name;
  std::string client_key;
  bool hides_etag = false;  // the body's ETag is a keyed hash of its MD5
};

struct BodyKey {
  CipherKind cipher = CipherKind::kAes256Gcm;
  DataKey key{};
  // It is derived from a private version (key_table.h). The body's blocks then need no TLS.
  bool is_private = false;
};

// A body that is to be encrypted, and what is kept of that beside it.
struct BodyToSeal {
  BodyKey key;
  rows::CipherMessage cipher;  // but its size
};

class EncryptionKeys {
 public:
  // `tables` and `clock` outlive it. The secrets as for KeyTable::use_secrets(). External keys open
  // once opened() has a service.
  EncryptionKeys(ControlTables& tables, Clock& clock,
                 const std::vector<std::string>& cluster_secrets);

  // Errors that a client should hear of name the S3 code that answers them.
  //
  // When it completes `name` can seal. Errors: kDenied (there is no such key, or it is disabled),
  // kUnavailable (its service does not open it), as ControlTables::put.
  Task<Status> ready(std::string name, TimePoint deadline);
  // For the body that is written for `version`, which no other is. Errors: as ready().
  Task<Result<BodyToSeal>> make(std::string version, CipherKind cipher, SealedBy by,
                                TimePoint deadline);
  // Errors: kDenied (the key is disabled, or was deleted and the body with it; the client's key is
  // missing or another one), kCorrupt, kUnavailable (its service does not open it, too).
  Task<Result<BodyKey>> open(rows::CipherMessage cipher, std::string version,
                             std::string client_key, TimePoint deadline);
  // The same body under another key, or under the newest version of its own. Errors: as make() and
  // open().
  Task<Result<rows::CipherMessage>> reseal(rows::CipherMessage cipher, std::string version,
                                           std::string client_key, SealedBy by, TimePoint deadline);

  struct Shown {
    std::string name;
    WallTime created, rotated;
    size_t versions = 0;
    bool disabled = false;
    std::string service_key;  // of an external key
  };
  std::vector<Shown> list() const;  // by name
  // `key`: 32 bytes to import; empty: a random one. Errors: kInvalid, kAlreadyExists, as put.
  Task<Status> create(std::string name, std::string key, TimePoint deadline);
  // An external key: `service_key` of the key service makes and opens its versions. Errors: as
  // create() and KeyService.
  Task<Status> create_external(std::string name, std::string service_key, TimePoint deadline);
  // New bodies get a new version; the old ones still open. Errors: kNotFound, as put and
  // KeyService.
  Task<Status> rotate(std::string name, TimePoint deadline);
  // While it is disabled nothing is sealed or opened with it.
  Task<Status> disable(std::string name, bool disabled, TimePoint deadline);
  // What it sealed can never be opened again. Errors: kNotFound, kDenied (the cluster's own), as
  // put.
  Task<Status> remove(std::string name, TimePoint deadline);

  OpenedKeys& opened() { return opened_; }
  // Keeps those external keys open that are in use; before any is, one is opened to see whether the
  // service answers. Errors: kUnavailable.
  Task<Status> renew_opened();
  struct Trouble {
    std::string name;    // an external key that does not open; others may not, either
    Error why;           // for an operator. kUnavailable: the service is away
    bool closed = true;  // else it still serves for a while
  };
  std::optional<Trouble> trouble() const;

  // The keys as they are kept.
  KeyTable& table() { return table_; }
  const KeyTable& table() const { return table_; }

 private:
  // What the key of a body is derived from or sealed by.
  struct OuterKey {
    std::string id;  // of the version; empty: it is the client's
    std::string key;
  };
  // For new bodies. Errors: as ready().
  Task<Result<OuterKey>> sealing(SealedBy by, TimePoint deadline);
  // Makes the first version of one of the cluster's own keys, unless somebody has.
  Task<Status> make_first(std::string name, TimePoint deadline);
  Task<Status> add_first_version(std::string name, TimePoint deadline);
  // The key of the version `id`; of none: the client's.
  Task<Result<std::string>> outer_key(std::string id, std::string client_key, TimePoint deadline);
  Task<Status> may_create(std::string name, TimePoint deadline);
  // `drawn` gets the id before the version is stored.
  Task<Status> add_random_version(std::string name, std::string service_key, TimePoint deadline,
                                  std::string* drawn = nullptr);
  bool is_private(std::string_view id) const;
  // A new key, sealed by the service.
  Task<Result<std::string>> sealed_by_service(std::string service_key);
  Task<Status> known(std::string name, TimePoint deadline);

  ControlTables& tables_;
  Clock& clock_;
  Semaphore making_{1};
  std::map<std::string, std::string> first_tried_;  // by name: the id of this node's first version
  OpenedKeys opened_;
  KeyTable table_;
};

}  // namespace covey
