// What a request to another store looks like on the line: its head, and the chunks of its body,
// signed by AWS Signature Version 4. Pure.
#pragma once

#include <string>
#include <string_view>

#include "remote/s3_client.h"

namespace covey {

// Of every signed chunk but the last.
inline constexpr size_t kSignedChunkBytes = 64 << 10;

// Whether S3Call::folds_wide_spaces changes the signature of a header with this value.
bool has_wide_space(std::string_view value);

class RequestSigner {
 public:
  RequestSigner(const S3Remote& remote, WallTime now);

  // All but the origin and the stream. `bucket_in_path`: else `host` names it.
  // Errors: kInvalid (a header or the access key cannot be sent).
  Result<HttpCall> head(const S3Call& call, std::string_view host, bool bucket_in_path);
  // The path and query of a URL that carries its signature, with the bucket in the path.
  std::string presigned_target(S3Call call, std::string_view host, int valid_s) const;
  // Appends the next chunk with its frame. An empty one ends the body. REQUIRES: after head().
  void append_chunk(std::string& out, std::string_view data);

 private:
  std::string sign(const std::string& canonical_request) const;

  std::string access_key_, session_token_, stamp_, scope_, key_;
  std::string signature_;  // the last one
};

}  // namespace covey
