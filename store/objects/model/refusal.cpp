#include "store/objects/model/refusal.h"

#include <sstream>

namespace covey {

Error copy_source_error(Error error) {
  switch (error.code) {
    case ErrorCode::kNotModified:  // a copy answers 412 to whatever condition on its source fails
    case ErrorCode::kPreconditionFailed:
      error.code = ErrorCode::kPreconditionFailed;
      error.detail = std::string(kCopySource) + "-" + error.detail;
      return error;
    case ErrorCode::kNoSuchBucket:
    case ErrorCode::kNoSuchKey:
    case ErrorCode::kNoSuchVersion: error.detail = kCopySource; return error;
    case ErrorCode::kDeleteMarker:
      return {ErrorCode::kInvalid,
              "The source of a copy request may not specifically refer to a delete marker by "
              "version id.",
              "InvalidRequest"};
    default: return error;
  }
}

Status of_upload(Status client_key) {
  if (!client_key.is(ErrorCode::kDenied)) return client_key;
  return fail(ErrorCode::kInvalid,
              "The provided encryption parameters did not match the ones used originally.",
              "InvalidRequest");
}

static constexpr std::string_view kMarker = "delete-marker ";

std::string to_string(const MetMarker& marker) {
  return std::string(kMarker) + std::to_string(marker.modified_ms) + " " + marker.version_id;
}

std::optional<MetMarker> met_marker(const Error& error) {
  if (!error.detail.starts_with(kMarker)) return std::nullopt;
  std::istringstream text(error.detail.substr(kMarker.size()));
  MetMarker marker;
  if (!(text >> marker.modified_ms >> marker.version_id)) return std::nullopt;
  return marker;
}

std::string to_string(const RefusedPart& part) {
  return std::to_string(part.number) + " " + std::to_string(part.size_bytes) + " " + part.etag;
}

std::optional<RefusedPart> refused_part(const Error& error) {
  std::istringstream text(error.detail);
  RefusedPart part;
  if (!(text >> part.number >> part.size_bytes)) return std::nullopt;
  text.ignore(1);
  std::getline(text, part.etag, '\0');
  return part;
}

}  // namespace covey
