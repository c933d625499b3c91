#include "s3gw/access/minio_rules.h"

#include "store/objects/users/key_terms.h"

namespace covey {
namespace {

// For some operations MinIO asks for another action than AWS does.
constexpr std::pair<std::string_view, std::string_view> kMinioAsks[] = {
    {"s3:GetBucketAcl", "s3:GetBucketPolicy"},
    {"s3:GetObjectAcl", "s3:GetBucketPolicy"},
    {"s3:GetBucketWebsite", "s3:GetBucketPolicy"},
    {"s3:GetAccelerateConfiguration", "s3:GetBucketPolicy"},
    {"s3:GetBucketRequestPayment", "s3:GetBucketPolicy"},
    {"s3:GetBucketLogging", "s3:GetBucketPolicy"},
    {"s3:PutBucketAcl", "s3:PutBucketPolicy"},
    {"s3:PutObjectAcl", "s3:PutBucketPolicy"},
};
// Where the first is refused, MinIO asks for the second.
constexpr std::pair<std::string_view, std::string_view> kMinioAsksNext[] = {
    {"s3:ListBucketVersions", "s3:ListBucket"},
    {"s3:GetObjectAttributes", "s3:GetObjectVersionAttributes"},
};

// What some policies say together.
struct Voices {
  std::optional<Decision> denies, allows;
  bool wants_tags = false;

  void hear(std::string_view whose, std::string_view name, const Policy::Ruling& ruling) {
    using enum Policy::Ruling::Answer;
    wants_tags |= ruling.wants_tags;
    if (ruling.answer == kDeny && !denies)
      denies = {Decision::Verdict::kDenied, "explicit deny in a policy", name, ruling.by};
    if (ruling.answer == kAllow && !allows)
      allows = {Decision::Verdict::kAllowed, whose, name, ruling.by};
  }
  void hear(const PolicySet* policies, const PolicyQuestion& question) {
    if (!policies) return;
    for (const auto& [name, policy] : *policies)
      hear("a policy of the user", name, policy.ask(question));
  }
};

// MinIO applies a bucket's policy only to unsigned requests. A statement that names this very user
// was written for Covey, and so was `covey bucket allow`.
void hear_bucket(const Asker& asker, const Action& action, PolicyQuestion question,
                 const BucketState& bucket, Voices& voices) {
  if (action.open_to == OpenTo::kNobody) return;
  if (bucket.policy) {
    question.who.provider = "minio";  // "*" does not mean those whom another system vouches for
    question.as_minio = false;
    voices.hear(kBucketPolicy, kBucketPolicy, bucket.policy->ask(question));
  }
  const auto grant = bucket.grants.find(asker.who.user_id);
  if (!voices.allows && grant != bucket.grants.end() && covers(grant->second, action.grant))
    voices.allows = {Decision::Verdict::kAllowed, "covey bucket allow"};
}

// `bucket`: null if there is none yet. `denials_only`: nothing has to allow it.
Decision ask_as_minio(const Asker& asker, const Action& action, const PolicyQuestion& question,
                      const BucketState* bucket, bool denials_only = false) {
  Voices own, limits;
  own.hear(asker.policies.get(), question);
  if (bucket) hear_bucket(asker, action, question, *bucket, own);
  limits.hear(asker.limits.get(), question);
  if (own.denies || limits.denies) return own.denies ? *own.denies : *limits.denies;
  if (own.wants_tags || limits.wants_tags)
    return {Decision::Verdict::kByObject, "access depends on the object's tags"};
  if (denials_only) return {Decision::Verdict::kAllowed, "no policy denies this action"};
  if (!own.allows)
    return {Decision::Verdict::kDenied,
            "the access key was imported from MinIO, and no user policy allows this action"};
  if (asker.limits && !limits.allows)
    return {Decision::Verdict::kDenied, "the access key's policy does not allow this action"};
  return *own.allows;
}

}  // namespace

std::string_view minio_root_of(const Identity& who) {
  return who.terms ? std::string_view(who.terms->minio_root) : std::string_view();
}

bool has_minio_rules(const Identity& who, const BucketState& bucket) {
  return is_from_minio(who.terms) && who.terms->minio_root == bucket.owner;
}

Decision decide_as_minio(const Asker& asker, const Question& what, const BucketState& bucket,
                         const ObjectFacts* object) {
  if (what.only_at_aws)
    return {Decision::Verdict::kAllowed, "MinIO requires no permission for this action"};
  const Action& action = *what.action;
  std::string_view name = action.name;
  for (const auto& [ours, theirs] : kMinioAsks)
    if (action.name == ours) name = theirs;
  std::string arn = "arn:aws:s3:::" + bucket.name;
  if (!what.key.empty() && name == action.name) arn.append("/").append(what.key);
  // For a write, MinIO takes the tags of the request for those of the object.
  const auto* tags = object ? &object->tags : nullptr;
  if (!knows_tags(action)) tags = &asker.context.tags;
  PolicyQuestion question{user_of(asker.who), name,          arn,  bucket.owner,
                          what.version,       asker.context, tags, true};
  const Decision decision = ask_as_minio(asker, action, question, &bucket);
  if (decision.allowed() && what.version && name == "s3:DeleteObject") {
    question.action = action.version_name;
    const Decision of_version = ask_as_minio(asker, action, question, &bucket, true);
    return of_version.allowed() ? decision : of_version;
  }
  for (const auto& [first, second] : kMinioAsksNext) {
    if (decision.verdict != Decision::Verdict::kDenied || name != first) continue;
    question.action = second;
    if (Decision next = ask_as_minio(asker, action, question, &bucket); next.allowed()) return next;
  }
  return decision;
}

Decision decide_alone_as_minio(const Asker& asker, const Action& action, std::string_view bucket) {
  static const std::map<std::string, std::string> kUntagged;
  const std::string arn = "arn:aws:s3:::" + std::string(bucket);
  const PolicyQuestion question{
      user_of(asker.who), action.name,   arn,        minio_root_of(asker.who),
      std::nullopt,       asker.context, &kUntagged, true};
  return ask_as_minio(asker, action, question, nullptr);
}

bool is_shown_as_minio(const Asker& asker, const BucketState& bucket) {
  Asker lister = asker;
  lister.context.set("s3:prefix", "");
  lister.context.set("s3:delimiter", "/");
  for (const Action* action : {s3_action("s3:ListBucket"), s3_action("s3:GetBucketLocation")})
    if (decide_as_minio(lister, {action}, bucket, nullptr).allowed()) return true;
  return false;
}

}  // namespace covey
