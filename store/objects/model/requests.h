// What requests about objects and uploads say, and what is answered.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/async/clock.h"
#include "base/core/ids.h"
#include "base/core/result.h"
#include "store/objects/model/body.h"
#include "store/objects/model/bucket_state.h"

namespace covey {

// ---- objects

// The headers of the PUT that a GET returns, as the client sent them, in lower case: content-type,
// cache-control, content-disposition, content-encoding, content-language, expires,
// x-amz-website-redirect-location.
using HeaderMap = std::map<std::string, std::string>;

struct PartInfo {
  uint32_t number = 0;
  uint64_t size = 0;
  std::string etag;
  Checksum checksum;
  WallTime modified;
  Encryption encryption;  // of the upload, or of a part that was just stored
};

struct ObjectInfo {
  std::string key;
  VersionId version;
  // The id that clients use for the version; empty in a bucket that never had versions.
  std::string version_id;
  std::string copied_version_id;  // after a copy: the same id of the source
  uint64_t size = 0;
  std::string etag;  // without quotes
  WallTime modified;
  std::string owner;  // user id
  std::string storage_class = "STANDARD";
  HeaderMap headers;
  std::map<std::string, std::string> user_metadata;  // without x-amz-meta-
  std::map<std::string, std::string> tags;
  Checksum checksum;
  uint32_t parts = 0;  // 0: not a multipart upload
  std::string acl;     // as the gateway encoded it; empty: private
  ObjectLock lock;
  Encryption encryption;
  uint64_t order = 0;                   // among the versions of the key
  bool replica = false;                 // it came from another cluster
  std::vector<uint64_t> matched_rules;  // HeadRow::matched_rules
};

// If-Match and the other conditional headers, compared with the state that the register protocol
// agreed on. ETags have no quotes; "*" means any.
struct Conditions {
  std::vector<std::string> if_match;                               // empty: absent
  std::vector<std::string> if_none_match;                          // empty: absent
  std::optional<WallTime> if_modified_since, if_unmodified_since;  // whole seconds
  std::optional<WallTime> if_match_last_modified;                  // DELETE only
  std::optional<uint64_t> if_match_size;                           // DELETE only
  // For the store's own requests: only this version, and only while it has these tags.
  std::optional<VersionId> if_version;
  std::vector<std::pair<std::string, std::string>> if_tags;  // REQUIRES: if_version
  bool empty() const {
    return if_match.empty() && if_none_match.empty() && !if_modified_since &&
           !if_unmodified_since && !if_match_last_modified && !if_match_size && !if_version;
  }
};

struct ObjectAttributes {  // what the writer of a new object sets
  std::string owner;
  std::string storage_class = "STANDARD";
  HeaderMap headers;
  std::map<std::string, std::string> user_metadata;
  std::map<std::string, std::string> tags;
  std::string acl;        // opaque to the store; empty: private
  ObjectLock lock;        // kInvalid where the bucket has no object lock
  Encryption encryption;  // kNone: the bucket's default
};

// Requests for objects under SSE-C have the client's key of 32 bytes in `client_key`, which is
// empty for all other objects. Errors, beside those of the operation: kInvalid, as InvalidRequest
// (the key is missing or wrong, or the object needs none); those of EncryptionKeys (store/crypt).
struct PutRequest {
  OpenBucket bucket;
  std::string key;
  ObjectAttributes attributes;
  std::string client_key;
  Conditions conditions;  // if_match, if_none_match
};

// A byte range as HTTP asks for it: first..last, first.. (no last), or the last `suffix` bytes.
struct RangeSpec {
  std::optional<uint64_t> first, last, suffix;
};
struct GetRequest {
  OpenBucket bucket;
  std::string key;
  std::optional<std::string> version;  // ObjectInfo::version_id; kNoSuchVersion
  std::optional<RangeSpec> range;
  uint32_t part_number = 0;  // return only this part of a multipart upload; 0: the whole object
  Conditions conditions;
  std::string client_key;
};
struct GetResult {
  ObjectInfo info;
  // Why the body of the object is refused: kNotModified, kPreconditionFailed, kInvalidRange,
  // kInvalidPart, kInvalid (the client's key).
  std::optional<Error> refused;
  uint64_t first = 0, length = 0;  // the bytes the reader yields
  bool partial = false;
  Checksum checksum;                 // of these bytes, if it is known
  std::unique_ptr<BodyReader> body;  // nullptr from head() and when refused
};

struct CopyRequest {
  OpenBucket source_bucket;
  std::string source_key;
  std::optional<std::string> source_version;
  Conditions source_conditions;  // kPreconditionFailed when they fail
  OpenBucket bucket;
  std::string key;
  Conditions conditions;
  std::optional<ObjectAttributes> replace;  // nullopt: keep the source's (MetadataDirective COPY)
  std::optional<std::map<std::string, std::string>> replace_tags;  // TaggingDirective REPLACE
  std::string owner;
  std::string storage_class = "STANDARD";
  std::string acl;        // of the copy; the source's ACL is never copied
  ObjectLock lock;        // likewise
  Encryption encryption;  // likewise; kNone: the bucket's default
  std::string source_client_key, client_key;
  std::string checksum_algorithm;  // of the copy; empty: the source's
  // For restores. The copy keeps the source's ETag, checksum, class and encryption, and without an
  // `owner` also its owner and ACL. It may have any size, and needs no client's key.
  bool verbatim = false;
};

struct DeleteRequest {
  OpenBucket bucket;
  std::string key;
  std::string owner;  // the owner of the delete marker
  std::optional<std::string> version;
  Conditions conditions;
  bool bypass = false;  // governance does not bind the sender
};

// Describes the version that was removed by its id, or the delete marker that was written.
struct DeleteResult {
  std::string version_id;  // ObjectInfo::version_id
  bool deletion = false;   // the version is a delete marker
};

struct LockRequest {
  OpenBucket bucket;
  std::string key;
  std::optional<std::string> version;
  ObjectLock lock;
  bool bypass = false;  // governance does not bind the sender
};

struct ListRequest {
  OpenBucket bucket;
  std::string prefix, delimiter;
  std::string after;    // keys strictly greater than this (marker, start-after, continuation)
  size_t limit = 1000;  // keys and common prefixes together
  bool with_rows = false, with_owners = true;
};
// An object in a listing. Small, because a page has a thousand of them.
struct ListedObject {
  std::string key;
  uint64_t size = 0;
  std::string etag;  // without quotes
  WallTime modified;
  std::string owner;               // user id
  std::string storage_class;       // empty: STANDARD
  std::string checksum_algorithm;  // empty: none
  bool checksum_full_object = true;
  std::string key_name;  // Encryption::key_name
  std::string row;       // for ListedDetails, if requested `with_rows`
};
struct ListResult {
  std::vector<ListedObject> objects;  // strictly byte-ordered
  std::vector<std::string> common_prefixes;
  bool truncated = false;
  std::string next;  // pass as `after` to go on: the last key or common prefix returned
};

// Lists the versions of keys, the newest of each key first.
struct ListVersionsRequest {
  OpenBucket bucket;
  std::string prefix, delimiter, key_marker;
  std::string version_marker;  // a version_id: begins after this version of key_marker
  size_t limit = 1000;         // versions and common prefixes together
  bool with_rows = false;
};
struct ListedVersion {
  ListedObject object;
  VersionId version;
  std::string version_id;  // ObjectInfo::version_id; "null" where the bucket never had versions
  bool latest = false;
  bool deletion = false;  // a delete marker
  bool kept = false;      // the cluster that sent it has removed it
  // For rewrapping: the encryption key (store/crypt) of the body, and the id of that key's version.
  // An empty id means that there are several, or that the manifest has them.
  std::string sealed_by, sealed_by_version;
  // For restores.
  WallTime noncurrent;    // since when it is a past version; 0: it is none
  bool replaced = false;  // the key had a version when this one became its newest
  // For imports.
  uint64_t order = 0;
  VersionId id;          // the random part of its id
  std::string imported;  // HeadRow::imported
  bool far = false;      // its body is still in the old store
};
struct ListVersionsResult {
  std::vector<ListedVersion> versions;
  std::vector<std::string> common_prefixes;
  bool truncated = false;
  std::string next_key, next_version;
};

// ---- multipart

struct CreateUploadRequest {
  OpenBucket bucket;
  std::string key;
  ObjectAttributes attributes;
  std::string initiator;  // user id
  std::string client_key;
  // Empty: each part may have any algorithm, and the object gets kDefaultChecksum.
  std::string checksum_algorithm;
  bool checksum_full_object = false;
};
struct UploadInfo {
  std::string key;
  UploadId id;
  std::string initiator, owner;
  WallTime started;
  std::string storage_class;
  std::string checksum_algorithm;
  bool checksum_full_object = false;
  ObjectAttributes attributes;
};
struct UploadPartRequest {
  OpenBucket bucket;
  std::string key;
  UploadId upload;
  uint32_t number = 0;
  std::string client_key;
  // The upload's encryption, if upload() has just returned it: then the upload is not read again.
  std::optional<Encryption> encryption;
};
struct CopyPartRequest {
  UploadPartRequest to;
  OpenBucket source_bucket;
  std::string source_key;
  std::optional<std::string> source_version;
  Conditions source_conditions;
  std::string source_client_key;
  std::optional<RangeSpec> range;
};
struct CompletePart {
  uint32_t number = 0;
  std::string etag;
  Checksum checksum;  // compared when given
};
struct CompleteRequest {
  OpenBucket bucket;
  std::string key;
  UploadId upload;
  std::vector<CompletePart>
      parts;  // kInvalidPartOrder unless rising, kInvalidPart, kEntityTooSmall
  Conditions conditions;
  Checksum object_checksum;  // compared if given: kBadDigest; a composite one may lack its "-N"
  std::optional<bool> full_object;  // the checksum's type, if the client gives one (kBadDigest)
  std::optional<uint64_t> object_size;
  std::string client_key;  // needed only if the upload named a checksum algorithm, as on AWS
};
struct ListUploadsRequest {
  OpenBucket bucket;
  std::string prefix, delimiter, key_marker, upload_marker;
  size_t limit = 1000;
};
struct ListUploadsResult {
  std::vector<UploadInfo> uploads;  // by key, then by start time
  std::vector<std::string> common_prefixes;
  bool truncated = false;
  std::string next_key, next_upload;
};

}  // namespace covey
