// Decides whether a request is allowed. What a policy denies is denied. Otherwise the bucket's
// owner may do everything in the bucket, and other users what their own policies, `covey bucket
// allow`, the bucket's policy, its ACL or the object's ACL grant. Source: AWS, "How Amazon S3
// authorizes a request", S3 user guide.
#pragma once

#include <array>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "s3gw/access/action.h"
#include "s3gw/auth/auth.h"
#include "store/objects/model/bucket_state.h"
#include "store/objects/users/user_policies.h"

namespace covey {

// The sender and the context of a request, the same for all questions of one request.
struct Asker {
  Identity who;
  std::shared_ptr<const PolicySet> policies;  // the user's own; null: none
  RequestContext context;
  // The policies that limit the sender's session or key: it may do no more than they allow. Null:
  // no limit.
  std::shared_ptr<const PolicySet> limits;
  // For events. No string, because every request would allocate for it.
  std::array<char, 16> request_id = {};
};
// Shared: a decision may be asked for again after the request has ended.
using AskerRef = std::shared_ptr<const Asker>;

// An action, and the bucket or object that it concerns.
struct Question {
  const Action* action = nullptr;
  std::string key;                     // empty: the bucket itself
  std::optional<std::string> version;  // if the request names one
  // The request creates the object, so nothing is known of it yet.
  bool made = false;
  // AWS asks for this beside the right of the operation, and MinIO does not.
  bool only_at_aws = false;
};

// The properties of an object that a decision may need.
struct ObjectFacts {
  std::string owner;  // user id
  std::string acl;    // as it is kept
  std::map<std::string, std::string> tags;
};

// The reason for denying unsigned requests what only users may do.
inline constexpr std::string_view kUnsigned = "the request is not signed";
// The reason for denying an action that the bucket's policy, an ACL or `covey bucket allow` grants.
inline constexpr std::string_view kOwnersAlone =
    "Only the bucket owner, or a user whose own policy allows it, may perform this action.";

// Decision::policy of the bucket's policy.
inline constexpr std::string_view kBucketPolicy = "the bucket's policy";

struct Decision {
  enum class Verdict : uint8_t {
    kAllowed,
    kDenied,
    kByObject,  // the object's ACL or tags decide: ask again with `object`
  };
  Verdict verdict = Verdict::kDenied;
  std::string_view reason;  // for the operator: what decided
  // If a policy decided: the name of the policy ("the bucket's policy", or that of the user's
  // policy) and the statement. They live as long as the bucket's state and the asker.
  std::string_view policy;
  const PolicyStatement* statement = nullptr;
  bool allowed() const { return verdict == Verdict::kAllowed; }
};
// The reason in full: "the bucket's policy, statement 2 (PublicRead)".
std::string full_reason(const Decision& decision);

// Whether `asker` may do this in `bucket`. `object`: the existing object; nullptr: it has not been
// read. Pure.
Decision decide(const Asker& asker, const Question& what, const BucketState& bucket,
                const ObjectFacts* object);
// The same for actions without an existing bucket: ListBuckets (`bucket` is empty) and
// CreateBucket. Users may do these unless their own policies say otherwise.
Decision decide_alone(const Asker& asker, const Action& action, std::string_view bucket);

// The same for actions outside of S3: "iam:CreateUser", "sts:AssumeRole". Only a policy of the user
// allows them. `resource`: an ARN.
Decision decide_service(const Asker& asker, std::string_view action, std::string_view resource);

// For such an action that an operator has granted the user. It is allowed unless a policy of the
// user denies it, or the policies of the session do not allow it.
Decision decide_granted(const Asker& asker, std::string_view action, std::string_view resource);

// Whether `covey bucket allow` has given this kind of right.
bool covers(const Grant& grant, GrantKind wanted);
// Whether requests for this action know the tags of the object that is there. AWS has none for what
// replaces or deletes objects.
bool knows_tags(const Action& action);

// The names under which policies know the user.
PolicyUser user_of(const Identity& who);

// Whether one of the user's own policies allows something, or the user has assumed a role. Then the
// user may do only what is granted: owning the bucket or the object no longer grants anything.
bool is_bound(const Asker& asker);

}  // namespace covey
