// OldStore: the store from which an import takes its buckets. features/import/source implements it
// over S3, the simulation in memory. It tries once: retries, bandwidth and hours belong to
// features/import/core. Calls may overlap. Messages of errors are for people, and have no secret.
//
// Errors of all calls:
//   kStale         the version is not there any more, or its ETag is another one now
//   kNoSuchBucket
//   kInvalid       this one bucket or version cannot be read (SSE-C, access denied, damage)
//   any other      the old store or the line fails, and nothing can be read at the moment
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/async/clock.h"
#include "proto/rows.pb.h"
#include "store/objects/model/body.h"
#include "store/objects/versions/version_name.h"

namespace covey {

inline constexpr size_t kOldVersionsMax = 200'000;  // of one key
inline constexpr size_t kOldPageEntries = 1000;     // the most that S3 lists at once

// A version or a delete marker, as a listing shows it.
struct OldVersion {
  std::string id;  // empty: "null", or the bucket has no versions
  bool deletion = false;
  uint64_t size = 0;
  std::string etag;  // without quotes
  WallTime modified;
  std::string storage_class;  // as it was listed
  // Any text that changes when the metadata, the tags or the locks change. Empty: the listing does
  // not tell.
  std::string details;
  // tags_and_lock_hash() of what the listing shows. Empty: it shows neither.
  std::string tags_and_lock;
};
struct OldKey {
  std::string key;
  std::vector<OldVersion> versions;  // all of them, the current one first
  std::string refused;               // why the key cannot come (kOldVersionsMax); else empty
};
struct OldPage {
  std::vector<OldKey> keys;  // by key, as far as the store lists so
  std::string next;          // the cursor of the next page, up to 4 KiB; empty: this is the last
};
// What a store has counted in a bucket, apart from its listings. It may be out of date. A figure
// that the store does not tell is 0.
struct OldCount {
  uint64_t keys = 0;
  uint64_t objects = 0;  // versions that are no delete markers
};

// Names one version there.
struct OldName {
  std::string bucket, key;
  // "null" or an id. Empty in a bucket that never had versions.
  std::string version;
  std::string etag;   // the version has to have it
  uint64_t size = 0;  // as it was listed. Only describe() needs it
};

struct OldObject {
  // Only `headers`, `user_metadata`, `tags`, `checksum`, `lock`, `storage_class`, the `kind` of
  // `encryption`, and `parts`: the number at the end of the ETag.
  rows::HeadRow row;
  std::optional<std::string> body;  // nullopt: not asked for, or it does not fit its ETag
};

struct OldBucket {
  std::string name;
  WallTime created;
};
// As BucketState::settings has them: "versioning", "object-lock", "lifecycle", "policy", "tagging",
// "cors", "encryption", "quota". What is not set there, or cannot be had here, is left out.
using OldSettings = std::map<std::string, std::string>;

// Keys whose versions, tags or locks have changed.
class OldChanges {
 public:
  virtual ~OldChanges() = default;
  struct Change {
    std::string bucket;
    std::string key;  // empty: anything in the bucket may have changed, or the bucket itself
  };
  // Completes within about a second, without changes if there were none: so an answer shows that
  // the line is alive. After an error some changes may be missing.
  virtual Task<Result<std::vector<Change>>> next() = 0;
  // False: changes can also be missing without an error.
  virtual bool is_reliable() const = 0;
};

class OldStore {
 public:
  // REQUIRES: no call is under way, and its readers have ended.
  virtual ~OldStore() = default;

  virtual Task<Result<std::vector<OldBucket>>> buckets() = 0;
  virtual Task<Result<OldSettings>> settings(std::string bucket) = 0;
  // Makes the users, groups, policies and keys here equal to those there. It writes only what
  // differs. REQUIRES: ImportRow::users.
  virtual Task<Status> bring_users() = 0;

  // `versions`: all versions are listed, not only the current objects. `cursor`: OldPage::next,
  // which holds in any later process; empty for the first page. A page has about `entries`
  // versions. Errors: kNotImplemented (the store lacks this kind of listing).
  virtual Task<Result<OldPage>> list(std::string bucket, bool versions, std::string cursor,
                                     size_t entries) = 0;
  virtual Task<Result<OldCount>> count(std::string bucket) = 0;
  // One key, exactly as list() would show it now. Without versions if there is no such key.
  virtual Task<Result<OldKey>> look_up(std::string bucket, bool versions, std::string key) = 0;
  // REQUIRES: the version is no delete marker; `with_body`: it has at most kInlineBytesMax.
  virtual Task<Result<OldObject>> describe(OldName name, bool with_body) = 0;

  // Exactly the bytes [first, first + length), as they are stored. REQUIRES: length > 0.
  virtual Task<Result<std::unique_ptr<BodyReader>>> open(OldName name, uint64_t first,
                                                         uint64_t length) = 0;
  // The sizes of the `parts` parts in which it was uploaded. Empty: the store does not tell.
  virtual Task<Result<std::vector<uint64_t>>> part_sizes(OldName name, uint32_t parts) = 0;

  // The changes that are acknowledged after this has completed. Errors: kNotImplemented (the store
  // cannot tell them).
  virtual Task<Result<std::unique_ptr<OldChanges>>> follow() = 0;

  // Every call and reader under way ends soon with kCancelled, and so does every later one.
  virtual void interrupt() = 0;
};

}  // namespace covey
