// FolderApi: /v1/folder: what `covey import folder` needs to fill a bucket over S3.
#pragma once

#include <string>

#include "admin/feature.h"

namespace covey {

class FolderApi {
 public:
  // Everything outlives it.
  explicit FolderApi(Feature::Core sources) : sources_(std::move(sources)) {}

  // POST {"bucket", "owner", "make"}: with "make" it makes the bucket if that is missing. Answers
  // a session of the bucket's owner that may only fill this bucket. A session is stored nowhere,
  // so a command that is killed leaves no key behind.
  Task<HttpResponse> answer(Json wish);

 private:
  Task<Result<Json>> admit(Json wish);
  // `owner`: an id; empty: the only user.
  Task<Result<BucketRef>> make_bucket(std::string name, std::string owner);
  Result<AccessKey> key_of(const std::string& user) const;

  Feature::Core sources_;
};

}  // namespace covey
