// The content of `detail` in errors of the store, from which the gateway tells the client which
// header, part or copy source was at fault. `message` is for the log, except with kNotImplemented
// and kBadDigest.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/core/result.h"

namespace covey {

// kPreconditionFailed and kNotModified: the header that failed, as AWS writes it ("If-Match").

// The source of a copy does not exist. If a condition on the source fails, the name of that
// condition follows: "x-amz-copy-source-If-Match".
inline constexpr std::string_view kCopySource = "x-amz-copy-source";
// Turns an error of a copy's source into an error of the copy.
Error copy_source_error(Error error);

// Turns the result of check_client_key() into that of UploadPart or CompleteMultipartUpload, where
// a key other than that of the upload is not a matter of rights.
Status of_upload(Status client_key);

// kDenied: the version is locked. The text after this word is for the store.
inline constexpr std::string_view kLocked = "locked";

// kNoSuchKey and kDeleteMarker: the delete marker that was found.
struct MetMarker {
  std::string version_id;
  int64_t modified_ms = 0;
};
std::string to_string(const MetMarker& marker);
std::optional<MetMarker> met_marker(const Error& error);

// kInvalidPart and kEntityTooSmall: the part for which a Complete is refused.
struct RefusedPart {
  uint32_t number = 0;
  uint64_t size_bytes = 0;  // as stored; 0: the part does not exist
  std::string etag;         // as the client named it
};
std::string to_string(const RefusedPart& part);
std::optional<RefusedPart> refused_part(const Error& error);

}  // namespace covey
