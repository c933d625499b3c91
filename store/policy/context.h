// The values of a request for the condition keys of policies.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/async/clock.h"

namespace covey {

// The sender, as policies name users. Every user has an account of its own.
struct PolicyUser {
  bool anonymous = true;
  std::string_view id, name;
  // For a user who has assumed a role: the role's path and name, as in its ARN, and the name of the
  // session.
  std::string_view role = {}, session = {};
  // Only for AssumeRoleWithWebIdentity: the ARN of the identity provider.
  std::string_view provider = {};
};
// The 12 digits by which policies name an account. A user's id that is such a number itself, as ids
// from other systems may be, is used as it is.
std::string account_of(std::string_view user_id);
// "arn:aws:iam::123456789012:user/alice"
std::string user_arn(std::string_view user_id, std::string_view name);
// "arn:aws:iam::123456789012:role/path/backup"
std::string role_arn(std::string_view role_id, std::string_view role);

// What a request says by itself.
class RequestContext {
 public:
  void reserve(size_t keys) { said_.reserve(keys); }
  // `key`: the name of a PolicyKey, or any text that lives for ever.
  void set(std::string_view key, std::string value) { said_.emplace_back(key, std::move(value)); }
  // nullptr: the request has no such value.
  const std::string* find(std::string_view key) const;

  WallTime now;
  std::map<std::string, std::string> tags;  // that it gives an object
  // What a token says by which a role is asked for, and tags, by their names in lower case:
  // "token.actions.githubusercontent.com:sub", "aws:principaltag/team", "aws:tagkeys".
  std::map<std::string, std::vector<std::string>> claims;
  // It is about parts of an upload: what CreateMultipartUpload said was judged there.
  bool of_upload = false;

 private:
  std::vector<std::pair<std::string_view, std::string>> said_;
};

struct PolicyQuestion {
  PolicyUser who;
  std::string_view action;                  // "s3:GetObject"
  std::string_view resource;                // "arn:aws:s3:::photos/cat"
  std::string_view owner;                   // of the bucket: a user's id
  std::optional<std::string_view> version;  // that is named
  const RequestContext& context;
  // Of the object that is there; nullptr: nobody has looked.
  const std::map<std::string, std::string>* tags = nullptr;
  // Actions, resources and some keys are matched as MinIO matches them.
  bool as_minio = false;
};

// How much one decision may compare, in characters. What would take longer denies.
inline constexpr size_t kPolicyStepsMax = 250'000;

// A question on its way through a policy.
struct Reading {
  const PolicyQuestion& question;
  size_t steps = kPolicyStepsMax;
  bool wants_tags = false;  // the answer depends on PolicyQuestion::tags, which are not there
};

struct PolicyKey;
// Empty: the request has none. `tag`: of a key that ends in "/".
std::vector<std::string> values_of(const PolicyKey& key, std::string_view tag, Reading& reading);

}  // namespace covey
