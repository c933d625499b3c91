#include "s3gw/access/authorize.h"

#include <algorithm>

#include "s3gw/access/minio_rules.h"
#include "store/iam/session.h"
#include "store/objects/users/key_terms.h"
#include "store/policy/policy.h"

namespace covey {

using Verdict = Decision::Verdict;
using Answer = Policy::Ruling::Answer;

namespace {

// The sender, for decisions that do not look at the sender's own policies.
struct Sender {
  const Identity& who;
  bool bound = false;  // is_bound()
};

// The owner of a thing may always read and write its ACL. In a bucket whose owner owns all objects
// no ACL counts; where public ones are ignored, what is granted to everybody does not.
bool acl_allows(const BucketState& bucket, const Acl& acl, const std::string& owner,
                const Sender& sender, AclRight right) {
  const Identity& who = sender.who;
  if (bucket.ownership == Ownership::kBucketOwnerEnforced) return false;
  const bool everybody = !bucket.public_access.ignore_acls;
  const bool owns = !who.anonymous && who.user_id == owner;
  unsigned has = owns && !sender.bound ? kAclReadAcp | kAclWriteAcp : 0u;
  for (const AclGrant& grant : acl) {
    bool meant = (everybody && grant.grantee == kGroupAll) ||
                 (everybody && !who.anonymous && grant.grantee == kGroupAuthenticated) ||
                 (!who.anonymous && grant.grantee == who.user_id && !(owns && sender.bound));
    if (meant) has |= grant.rights;
  }
  return (has & right) == right;
}

// Why nothing allows it, so that an operator knows what to look at.
std::string_view why_denied(const Sender& sender, const Action& action, const BucketState& bucket,
                            bool restricted) {
  const Identity& who = sender.who;
  const bool no_acls = bucket.ownership == Ownership::kBucketOwnerEnforced;
  if (restricted)
    return "the public access block restricts access while the bucket policy is public";
  if (who.anonymous && bucket.policy)
    return "the request is not signed, and no policy or ACL allows anonymous access";
  if (who.anonymous && no_acls)
    return "the request is not signed, and ACLs are disabled for this bucket";
  if (who.anonymous && bucket.public_access.ignore_acls)
    return "the request is not signed, and the public access block ignores public ACLs";
  if (who.anonymous) return "the request is not signed, and no ACL allows anonymous access";
  if (sender.bound) return "no user policy or bucket policy allows this action";
  if (bucket.policy) return "no policy, ACL or `covey bucket allow` grant allows this action";
  if (action.acl_of == AclOf::kNobody) return "only the bucket owner may perform this action";
  if (bucket.grants.contains(who.user_id))
    return "the user's `covey bucket allow` grant does not cover this action";
  if (no_acls)
    return "the user has no `covey bucket allow` grant, and ACLs are disabled for this bucket";
  return "no ACL or `covey bucket allow` grant allows this action";
}

// The name under which policies know it.
std::string_view name_of(const Action& action, bool version) {
  return version && !action.version_name.empty() ? action.version_name : action.name;
}

// What all of the user's own policies say together.
Decision ask_own(const Asker& asker, const PolicyQuestion& question, bool& wants_tags) {
  Decision allowed;
  if (!asker.policies) return allowed;
  for (const auto& [name, policy] : *asker.policies) {
    const Policy::Ruling ruling = policy.ask(question);
    wants_tags |= ruling.wants_tags;
    if (ruling.answer == Answer::kDeny)
      return {Verdict::kDenied, "explicit deny in a user policy", name, ruling.by};
    if (ruling.answer == Answer::kAllow && !allowed.allowed())
      allowed = {Verdict::kAllowed, "a policy of the user", name, ruling.by};
  }
  return allowed;
}

// What the policies of a session or a key say of what would be allowed without them.
Decision within_limits(const Asker& asker, const PolicyQuestion& question, Decision allowed) {
  if (!asker.limits) return allowed;
  bool wants_tags = false, let = false;
  const bool of_key = asker.limits->contains(kKeyPolicy);
  for (const auto& [name, policy] : *asker.limits) {
    const Policy::Ruling ruling = policy.ask(question);
    wants_tags |= ruling.wants_tags;
    if (ruling.answer == Answer::kDeny)
      return {Verdict::kDenied,
              of_key ? "explicit deny in a policy" : "explicit deny in a session policy", name,
              ruling.by};
    let |= ruling.answer == Answer::kAllow;
  }
  if (wants_tags) return {Verdict::kByObject, "access depends on the object's tags"};
  if (let) return allowed;
  return {Verdict::kDenied, of_key ? "the access key's policy does not allow this action"
                                   : "no session policy allows this action"};
}

}  // namespace

bool covers(const Grant& grant, GrantKind wanted) {
  if (grant.owner) return true;
  return (wanted == GrantKind::kRead && grant.read) || (wanted == GrantKind::kWrite && grant.write);
}

bool knows_tags(const Action& action) {
  return action.acl_of == AclOf::kObject || action.name == "s3:PutObjectTagging" ||
         action.name == "s3:DeleteObjectTagging";
}

PolicyUser user_of(const Identity& who) {
  PolicyUser user{who.anonymous, who.user_id, who.display_name};
  if (who.session) user.role = who.session->role, user.session = who.session->name;
  return user;
}

std::string full_reason(const Decision& decision) {
  std::string text(decision.reason);
  if (decision.policy.empty()) return text;
  if (decision.policy != kBucketPolicy) text.append(": ").append(decision.policy);
  const PolicyStatement* by = decision.statement;
  if (!by) return text + " (the policy is unreadable or too complex to evaluate)";
  text += ", statement " + std::to_string(by->number);
  if (!by->sid.empty()) text += " (" + by->sid + ")";
  return text;
}

bool is_bound(const Asker& asker) {
  if (asker.who.session && !asker.who.session->role.empty()) return true;
  return asker.policies &&
         std::any_of(asker.policies->begin(), asker.policies->end(), [](const auto& named) {
           const auto& statements = named.second.statements();
           return !named.second.readable() ||
                  std::any_of(statements.begin(), statements.end(),
                              [](const PolicyStatement& one) { return one.allow; });
         });
}

// What policies say: something that ends the matter, or who allows it.
struct Heard {
  std::optional<Decision> last;
  Decision own, theirs;  // the user's policies, the bucket's
};

static std::string arn_of(const Question& what, const BucketState& bucket) {
  std::string arn = "arn:aws:s3:::" + bucket.name;
  if (!what.key.empty()) arn.append("/").append(what.key);
  return arn;
}

// `arn` outlives the question.
static PolicyQuestion question_of(const Asker& asker, const Question& what, std::string_view arn,
                                  const BucketState& bucket, const ObjectFacts* object) {
  static const std::map<std::string, std::string> kNoTags;
  const std::map<std::string, std::string>* tags = object ? &object->tags : nullptr;
  if (!knows_tags(*what.action)) tags = &kNoTags;
  return {user_of(asker.who),
          name_of(*what.action, what.version.has_value()),
          arn,
          bucket.owner,
          what.version,
          asker.context,
          tags};
}

static Heard hear_policies(const Asker& asker, const Question& what, const BucketState& bucket,
                           const ObjectFacts* object, bool owner) {
  Heard heard;
  if (!asker.policies && !bucket.policy) return heard;
  const std::string arn = arn_of(what, bucket);
  const PolicyQuestion question = question_of(asker, what, arn, bucket, object);
  bool wants_tags = false;
  heard.own = ask_own(asker, question, wants_tags);
  const bool denied = !heard.own.reason.empty() && !heard.own.allowed();
  if (denied) heard.last = heard.own;
  // The owner can always change the policy of a bucket, even one that denies the owner everything.
  if (!denied && owner && what.action->open_to == OpenTo::kNobody)
    heard.last = Decision{Verdict::kAllowed, "the sender owns the bucket"};
  if (heard.last) return heard;
  if (bucket.policy) {
    const Policy::Ruling ruling = bucket.policy->ask(question);
    wants_tags |= ruling.wants_tags;
    if (ruling.answer == Answer::kDeny)
      heard.last = Decision{Verdict::kDenied, "explicit deny in the bucket policy", kBucketPolicy,
                            ruling.by};
    if (ruling.answer == Answer::kAllow)
      heard.theirs = {Verdict::kAllowed, kBucketPolicy, kBucketPolicy, ruling.by};
  }
  if (!heard.last && wants_tags)
    heard.last = Decision{Verdict::kByObject, "access depends on the object's tags"};
  return heard;
}

// What `covey bucket allow`, the bucket's policy and ACLs give.
static Decision decide_given(const Sender& sender, const Question& what, const BucketState& bucket,
                             const ObjectFacts* object, const Decision& by_policy) {
  const Identity& who = sender.who;
  const Action& action = *what.action;
  const bool owns = !who.anonymous && who.user_id == bucket.owner;
  if (!who.anonymous) {
    auto grant = bucket.grants.find(who.user_id);
    if (grant != bucket.grants.end() && covers(grant->second, action.grant))
      return {Verdict::kAllowed, "covey bucket allow"};
  }
  const bool restricted =
      !owns && bucket.public_access.restrict_buckets && bucket.policy && bucket.policy->is_public();
  if (restricted) return {Verdict::kDenied, why_denied(sender, action, bucket, restricted)};
  if (by_policy.allowed()) return by_policy;
  switch (action.acl_of) {
    case AclOf::kNobody: break;
    case AclOf::kBucket:
      if (acl_allows(bucket, bucket.acl, bucket.owner, sender, action.acl_right))
        return {Verdict::kAllowed, "the bucket's ACL"};
      break;
    case AclOf::kObject:
      if (!object) return {Verdict::kByObject, "access depends on the object ACL"};
      if (acl_allows(bucket, load_acl(object->acl, object->owner), object->owner, sender,
                     action.acl_right))
        return {Verdict::kAllowed, "the object's ACL"};
      break;
  }
  return {Verdict::kDenied, why_denied(sender, action, bucket, false)};
}

static Decision decide_unlimited(const Asker& asker, const Question& what,
                                 const BucketState& bucket, const ObjectFacts* object) {
  const Identity& who = asker.who;
  const Action& action = *what.action;
  const Sender sender{who, is_bound(asker)};
  const bool owns = !who.anonymous && who.user_id == bucket.owner;
  const Heard heard = hear_policies(asker, what, bucket, object, owns && !sender.bound);
  if (heard.last) return *heard.last;
  if (heard.own.allowed()) return heard.own;
  if (owns && !sender.bound) return {Verdict::kAllowed, "the sender owns the bucket"};
  if (what.made && action.acl_of == AclOf::kObject && !sender.bound)
    return {Verdict::kAllowed, "the creator of an object may set its ACL"};
  const Decision given = decide_given(sender, what, bucket, object, heard.theirs);
  if (!given.allowed() || owns) return given;
  if (action.open_to == OpenTo::kNobody) return {Verdict::kDenied, kOwnersAlone};
  if (action.open_to == OpenTo::kSigned && who.anonymous) return {Verdict::kDenied, kUnsigned};
  return given;
}

static bool names_session(const PolicyStatement& statement) {
  return std::any_of(
      statement.principals.begin(), statement.principals.end(),
      [](const PolicyPrincipal& one) { return one.user.starts_with("assumed-role/"); });
}

Decision decide(const Asker& asker, const Question& what, const BucketState& bucket,
                const ObjectFacts* object) {
  static const ObjectFacts kNothing;
  if (what.made) object = &kNothing;
  if (has_minio_rules(asker.who, bucket)) return decide_as_minio(asker, what, bucket, object);
  const Decision decision = decide_unlimited(asker, what, bucket, object);
  if (!decision.allowed() || !asker.limits) return decision;
  const std::string arn = arn_of(what, bucket);
  const PolicyQuestion question = question_of(asker, what, arn, bucket, object);
  const Decision limited = within_limits(asker, question, decision);
  const bool unnamed = limited.verdict == Verdict::kDenied && limited.policy.empty();
  if (!unnamed || asker.who.terms || !bucket.policy || what.action->open_to == OpenTo::kNobody)
    return limited;
  // What a bucket gives to this very session its own policies need not allow, only not deny.
  const Policy::Ruling theirs = bucket.policy->ask(question);
  if (theirs.answer != Answer::kAllow || !names_session(*theirs.by)) return limited;
  return {Verdict::kAllowed, kBucketPolicy, kBucketPolicy, theirs.by};
}

Decision decide_service(const Asker& asker, std::string_view action, std::string_view resource) {
  if (asker.who.anonymous) return {Verdict::kDenied, kUnsigned};
  const PolicyQuestion question{user_of(asker.who), action,        resource, asker.who.user_id,
                                std::nullopt,       asker.context, nullptr};
  bool wants_tags = false;
  const Decision own = ask_own(asker, question, wants_tags);
  if (own.allowed()) return within_limits(asker, question, own);
  if (!own.reason.empty()) return own;
  return {Verdict::kDenied, "no user policy allows this action"};
}

Decision decide_granted(const Asker& asker, std::string_view action, std::string_view resource) {
  if (asker.who.anonymous) return {Verdict::kDenied, kUnsigned};
  const PolicyQuestion question{user_of(asker.who), action,        resource, asker.who.user_id,
                                std::nullopt,       asker.context, nullptr};
  bool wants_tags = false;
  const Decision own = ask_own(asker, question, wants_tags);
  if (!own.allowed() && !own.reason.empty()) return own;
  return within_limits(asker, question,
                       {Verdict::kAllowed, "an administrator has granted this permission"});
}

Decision decide_alone(const Asker& asker, const Action& action, std::string_view bucket) {
  if (asker.who.anonymous) return {Verdict::kDenied, kUnsigned};
  if (is_from_minio(asker.who.terms)) return decide_alone_as_minio(asker, action, bucket);
  const std::string arn = "arn:aws:s3:::" + std::string(bucket);
  const PolicyQuestion question{user_of(asker.who), action.name,   arn,    asker.who.user_id,
                                std::nullopt,       asker.context, nullptr};
  bool wants_tags = false;
  const Decision own = ask_own(asker, question, wants_tags);
  if (own.allowed()) return within_limits(asker, question, own);
  if (!own.reason.empty()) return own;
  if (is_bound(asker)) return {Verdict::kDenied, "no user policy allows this action"};
  return within_limits(
      asker, question,
      {Verdict::kAllowed, "all users may perform this action unless a policy restricts them"});
}

}  // namespace covey
