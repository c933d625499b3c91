// The names that policies use: S3's actions, and the keys that conditions ask for.
// Source: AWS, "Actions, resources, and condition keys for Amazon S3", service authorization
// reference; "AWS global condition context keys", IAM user guide.
#pragma once

#include <string_view>

namespace covey {

// What an action is about. kNoBucket: the account, an access point, a job.
enum class ActionTarget : unsigned char { kBucket, kObject, kNoBucket };
struct ActionNames {
  ActionTarget target;
  std::string_view names;  // without "s3:", a space between them
};
extern const ActionNames kPolicyActions[3];

struct PolicyKey {
  // In lower case, as keys are compared. One that ends in "/" has the key of a tag behind it.
  std::string_view name;
  // The actions whose requests have it, without "s3:"; empty: all.
  std::string_view actions = {};
  bool many = false;  // it may have several values
  // An Allow for everybody that asks it for fixed values is not public.
  bool narrows = false;
  // CreateMultipartUpload says it for the parts and the end of the upload as well.
  bool of_upload = false;
};
// The key of all claims: "accounts.google.com:sub" is this one with all of it as its tag.
inline constexpr std::string_view kClaimKey = "claim";
// nullptr: there is no such key. `tag`: what stands behind the "/".
const PolicyKey* find_policy_key(std::string_view key, std::string_view& tag);
// `action`: "s3:GetObject".
bool has_key(std::string_view action, const PolicyKey& key);

}  // namespace covey
