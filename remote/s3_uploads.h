// The requests of a multipart upload to another store. Errors: as ask_document().
#pragma once

#include <map>
#include <string>
#include <vector>

#include "remote/s3_client.h"

namespace covey {

struct UploadThere {
  std::string bucket, key, id;
};
struct PartThere {
  uint64_t size = 0;
  std::string etag;  // without quotes
};
using PartsThere = std::map<uint32_t, PartThere>;

// `call`: a POST for the key, with the object's headers. Returns the upload's id.
Task<Result<std::string>> begin_there(S3Client& client, S3Call call);
S3Call upload_call(std::string method, const UploadThere& upload);
// Stores want the MD5 of some bodies, such as those of tags and locks.
void set_body_with_md5(S3Call& call, std::string body);
// With the parts 1 to `count`.
Task<Status> complete_there(S3Client& client, UploadThere upload, PartsThere parts, size_t count);
// If it fails, the upload stays for a later try.
Task<void> abort_there(S3Client& client, UploadThere upload);

inline constexpr size_t kUploadsLookedAtMax = 100;
// The first so many open uploads. None if the store declines to list them.
Task<Result<std::vector<UploadThere>>> uploads_there(S3Client& client, std::string bucket,
                                                     std::string prefix);
// Those with a number above `after`.
Task<Result<PartsThere>> parts_there(S3Client& client, UploadThere upload, uint32_t after);

// The store has answered that it does not do this, or not for this key.
bool is_declined(const Error& error);

}  // namespace covey
