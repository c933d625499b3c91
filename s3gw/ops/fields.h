// Reads and checks request headers and query parameters.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "s3gw/ops/call.h"

namespace covey {

// Refuses features that are not implemented, so that they are never silently ignored: other storage
// classes, other headers of object lock. Checked for every request.
Status refuse_unsupported(const Call& call);
// Empty is allowed. Errors: InvalidStorageClass, NotImplemented.
Status check_storage_class(std::string_view name);

// If-Match and the other conditional headers; `prefix` is "" or "x-amz-copy-source-".
Conditions read_conditions(const Call& call, std::string_view prefix);
// If-Match and If-None-Match only, which a write may have.
Conditions read_write_conditions(const Call& call);
bool is_conditional(const Call& call);

// A Range header; nullopt when absent or not of the form AWS serves (then the whole object is
// sent).
std::optional<RangeSpec> read_range(std::string_view header);

// Whether this header of a PUT (lower-case name) is stored with the object and returned by GET.
bool is_kept_header(std::string_view name);
// Content-Type, x-amz-meta-*, x-amz-tagging, ... Errors: MetadataTooLarge, InvalidTag.
Result<ObjectAttributes> read_attributes(Call& call);
// "a=1&b=2", as x-amz-tagging carries it.
Result<std::map<std::string, std::string>> parse_tag_header(std::string_view text);
// A <Tagging> document of an object.
Result<std::map<std::string, std::string>> parse_object_tagging(std::string_view body);
Status check_tags(const std::map<std::string, std::string>& tags, size_t most);

// lock.cpp: x-amz-object-lock-*
Result<ObjectLock> read_lock_headers(Call& call);
// Whether the request has x-amz-bypass-governance-retention, and the sender may use it.
bool may_bypass(const Call& call, const std::string& key);

Result<std::optional<std::string>> read_version(Call& call);
// Describes the object or version that the request addresses.
Task<Result<ObjectInfo>> read_object_info(Call& call);
// partNumber: 0 when absent; InvalidArgument outside 1..10000.
Result<uint32_t> read_part_number(Call& call);
Result<UploadId> read_upload_id(Call& call);
// max-keys and similar parameters: the value of `name`, at most `most`; `most` if it is absent.
Result<size_t> read_limit(Call& call, std::string_view name, size_t most);
// encoding-type: true for "url".
Result<bool> read_encoding(Call& call);

struct CopySource {
  std::string bucket, key;
  std::optional<std::string> version;
};
// "bucket/key?versionId=...", decoded once; nullopt when it names no key. The version may be any
// text.
std::optional<CopySource> parse_copy_source(std::string_view given);
Result<CopySource> read_copy_source(Call& call);
// The bucket of a copy's source, if the sender may read that object.
Task<Result<OpenBucket>> open_source(Call& call, CopySource source);

// Whether the key, read from left to right, has more ".." than elements before them.
bool climbs_out(std::string_view key);
// Errors: KeyTooLongError; InvalidURI unless it is UTF-8 without NUL; BadRequest if ".." leads
// above the first element ("../a", "a/../../b"; "a/.." is allowed).
Status check_key(Call& call, std::string_view key);

}  // namespace covey
