// What a request needs to know of a bucket.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/async/clock.h"
#include "base/core/ids.h"
#include "base/core/result.h"
#include "store/objects/model/acl.h"
#include "store/objects/model/cors.h"
#include "store/objects/model/encryption.h"
#include "store/objects/model/key_space.h"
#include "store/objects/model/lifecycle.h"
#include "store/objects/model/lock.h"
#include "store/objects/model/quota.h"
#include "store/register/read_mode.h"

namespace covey {

class Policy;  // store/policy/policy.h

// What `covey bucket allow` gave a user.
struct Grant {
  bool read = false, write = false, owner = false;
};

// Fixed when a bucket is created. kAvailable: every site accepts writes while it is cut off.
// Concurrent writes of a key are merged, and those that lose stay as noncurrent versions.
enum class Consistency { kStrong, kAvailable };
// The name for people and headers.
std::string_view consistency_name(Consistency consistency);
std::optional<Consistency> consistency_named(std::string_view name);

// Who owns a new object, and whether ACLs count. Stored under AWS's name.
enum class Ownership : uint8_t {
  kObjectWriter,          // the writer
  kBucketOwnerPreferred,  // the bucket's owner if the writer grants bucket-owner-full-control
  kBucketOwnerEnforced,   // the bucket's owner; no ACL counts
};
std::string_view ownership_name(Ownership ownership);
std::optional<Ownership> ownership_named(std::string_view name);

// Whether a write keeps the previous version. Stored under AWS's name. Once it was set it never
// becomes kNever again: older objects are the version "null".
enum class Versioning : uint8_t { kNever, kEnabled, kSuspended };
std::string_view versioning_name(Versioning versioning);
std::optional<Versioning> versioning_named(std::string_view name);

// Refuses or ignores ACLs and policies that would make something public. Stored as the names of the
// options that are on, each followed by a comma.
struct PublicAccessBlock {
  bool block_acls = false, ignore_acls = false, block_policy = false, restrict_buckets = false;
};
std::string to_string(const PublicAccessBlock& block);

// The settings by which a bucket has subscribers (features/events/core): its rules for events, and
// until when it is watched, as decimal milliseconds since 1970. S3 clients do not see the second.
inline constexpr const char* kNotificationSetting = "notification";
inline constexpr const char* kWatchedSetting = "watched";
// The settings for links (features/replication/core). S3 clients see only the first.
inline constexpr const char* kReplicationSetting = "replication";  // rows::LinkRules
inline constexpr const char* kLinkedSetting = "linked";  // "1": a link has written to the bucket
// The bucket is a backup: what a link removes stays for so many milliseconds, in decimal.
inline constexpr const char* kKeepRemovedSetting = "keep-removed";
inline constexpr uint64_t kKeepRemovedMsMax = 100 * 365 * 86'400'000ull;

// The class of new objects whose client names none. S3 clients do not see it.
inline constexpr const char* kStorageClassSetting = "storage-class";
// "1": a site that is cut off reads its own copy. S3 clients do not see it.
inline constexpr const char* kStaleReadsSetting = "stale-reads";
// "on": new bodies are compressed. "off" differs from no setting only while the bucket is created.
// S3 clients do not see it.
inline constexpr const char* kCompressionSetting = "compression";
// The settings for imports (features/import/core). S3 clients see neither.
inline constexpr const char* kImportSetting = "import";      // a BucketImport
inline constexpr const char* kImportedSetting = "imported";  // "1": an import has made the bucket

// The import that works on a bucket.
struct BucketImport {
  std::string id;       // empty: none does
  uint64_t term = 0;    // writes of the import under another term are refused
  bool closed = false;  // clients may not use the bucket
};
// As it is stored: "closed" or "open", the term and the id, with spaces between them.
std::string to_string(const BucketImport& import);
BucketImport parse_bucket_import(std::string_view text);

// A bucket under one generation. The state is shared and never changes, so its settings are parsed
// once. Every change of the bucket makes a new state with the next generation.
struct BucketState {
  std::string name;
  BucketId id;
  uint64_t generation = 0;
  std::string owner;  // user id
  WallTime created;
  std::string region;
  Consistency consistency = Consistency::kStrong;
  bool deleting = false;                // its deletion has begun; the next write cancels that
  bool stale = false;                   // it was read while no quorum answered
  std::map<std::string, Grant> grants;  // by user id
  std::map<std::string, std::string>
      settings;  // sub-resource name ("tagging", "cors", ...) -> its stored document
  // Parsed from the settings "acl", "ownershipControls", "publicAccessBlock", "cors", "policy",
  // "lifecycle", "encryption" and "versioning". A setting that cannot be read allows nothing and
  // deletes nothing.
  Acl acl;
  Ownership ownership = Ownership::kObjectWriter;
  PublicAccessBlock public_access;
  CorsRules cors;
  std::shared_ptr<const Policy> policy;  // null: none
  Lifecycle lifecycle;
  Encryption encryption;  // of new objects for which the client names none
  Versioning versioning = Versioning::kNever;
  BucketLock lock;  // from the setting "object-lock"; then versioning stays on, whatever it says
  bool has_versions() const { return versioning != Versioning::kNever; }
  std::string storage_class;  // from kStorageClassSetting; empty: STANDARD
  Quota quota;                // from the setting "quota", which S3 clients do not see
  bool notifies = false;      // it has kNotificationSetting
  WallTime watched_until;     // from kWatchedSetting
  bool replicates = false;    // it has kReplicationSetting
  bool linked = false;        // that, or kLinkedSetting
  Duration keep_removed{0};
  bool stale_reads = false;  // it has kStaleReadsSetting
  bool compresses = false;   // from kCompressionSetting
  BucketImport import;
  bool imported = false;     // it has kImportedSetting
  bool has_old_ids = false;  // that, or kLinkedSetting: versions may have the ids of another store
  KeySpace space;
};
using BucketRef = std::shared_ptr<const BucketState>;
// Sets the members that are parsed from the settings.
void parse_settings(BucketState& bucket);
// The answer to a client's request while `import.closed`: kUnavailable.
std::unexpected<Error> closed_for_import(const BucketState& bucket);
// Whether its policy or its ACL allows something to everybody.
bool is_public(const BucketState& bucket);

// What a change of an object is part of, where the change itself does not say. The numbers are
// sent to other nodes.
enum class Cause : uint8_t { kRequest = 0, kForm = 1, kCopy = 2, kLifecycle = 3 };

// A bucket as one request works on it. Replicas refuse a request that was decided on an older
// generation than they know. The store then reads the bucket again, asks `permit` about the new
// state, and only then goes on, with a change that it builds anew from that state.
class OpenBucket {
 public:
  // May the request go on in this state of the bucket? Owns what it needs.
  using Permit = std::function<Status(const BucketState&)>;
  // Who asks, as a serialized rows::ChangeOrigin. Called only where the bucket has subscribers.
  // Owns what it needs.
  using Origin = std::function<std::string()>;

  OpenBucket() = default;
  // Without `permit` the request may go on in any state: for requests of the operator and of the
  // store itself.
  OpenBucket(BucketRef state, Permit permit = {}, Origin origin = {}) : state_(std::move(state)) {
    if (permit) request_ = std::make_shared<const Request>(std::move(permit), std::move(origin));
  }

  const BucketState& operator*() const { return *state_; }
  const BucketState* operator->() const { return state_.get(); }
  const BucketRef& state() const { return state_; }
  explicit operator bool() const { return state_ != nullptr; }
  // Empty: no client asks.
  std::string origin() const { return request_ && request_->origin ? request_->origin() : ""; }
  Cause cause() const { return cause_; }
  void set_cause(Cause cause) { cause_ = cause; }

  // For a client's request that changes nothing. Copies of this object share was_stale().
  void read_locally() {
    read_mode_ = ReadMode::kLocal;
    if (state_->stale_reads) was_stale_ = std::make_shared<bool>(false);
  }
  ReadMode read_mode() const {
    return was_stale_ && state_->stale_reads ? ReadMode::kStale : read_mode_;
  }
  void note_stale() { *was_stale_ = true; }  // REQUIRES: read_mode() is kStale
  // Whether the request has read a row that may be old.
  bool was_stale() const { return was_stale_ && *was_stale_; }

  // Replaces the state by a newer one. Errors: kNoSuchBucket (the name belongs to another bucket
  // now), or those of `permit`.
  Status renew(BucketRef now) {
    if (now->id != state_->id)
      return fail(ErrorCode::kNoSuchBucket, "the bucket was deleted and recreated");
    if (request_) {
      if (Status allowed = request_->permit(*now); !allowed) return allowed;
    }
    if (now->stale) note_stale();
    state_ = std::move(now);
    return {};
  }

 private:
  struct Request {
    Request(Permit may, Origin who) : permit(std::move(may)), origin(std::move(who)) {}
    Permit permit;
    Origin origin;
  };
  BucketRef state_;
  std::shared_ptr<const Request> request_;  // shared: requests are copied
  std::shared_ptr<bool> was_stale_;
  Cause cause_ = Cause::kRequest;
  ReadMode read_mode_ = ReadMode::kQuorum;
};

}  // namespace covey
