// Rewrites the policy of a bucket in another store into one that Covey takes. It never lets
// anybody in who was kept out there. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace covey {

struct OldBucketPolicy {
  std::string_view bucket, document;
  bool minio = false;
  bool restricted = false;  // a public access block keeps a public policy from allowing anything
};

// The document; nullopt: nothing of it comes. What cannot come is added to `notes`.
std::optional<std::string> carry_bucket_policy(const OldBucketPolicy& old,
                                               std::vector<std::string>& notes);

}  // namespace covey
