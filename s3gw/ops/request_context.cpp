// What a request has under the names of the condition keys of policies. Each value is exactly the
// one that the operation works with, or a header that is sent twice would pass a policy as one
// and act as the other. Source: AWS, "Actions, resources, and condition keys for Amazon S3".
#include <algorithm>

#include "s3gw/auth/sigv4.h"
#include "s3gw/ops/fields.h"
#include "s3gw/ops/text.h"
#include "store/iam/iam.h"
#include "store/iam/principal_tags.h"
#include "store/iam/session.h"
#include "store/objects/users/key_terms.h"
#include "store/policy/names.h"

namespace covey {
namespace {

constexpr int64_t kDayMs = 24 * 3600 * 1000, kClocksDifferMs = 15 * 60 * 1000;
constexpr std::string_view kLockMode = "s3:object-lock-mode",
                           kRetainUntil = "s3:object-lock-retain-until-date",
                           kRemainingDays = "s3:object-lock-remaining-retention-days",
                           kLegalHold = "s3:object-lock-legal-hold";

// Whole days. Who asks for ten days from now is heard a moment later, by another clock.
void tell_remaining_days(const std::string& until, RequestContext& context) {
  const auto date = parse_date(until);
  if (!date) return;
  context.set(kRemainingDays,
              std::to_string((date->ms - context.now.ms + kClocksDifferMs) / kDayMs));
}

// The operations that read such a header; from any other request it says nothing.
constexpr std::string_view kMaking = "CopyObject CreateMultipartUpload PostObject PutObject";
constexpr std::string_view kSettingAcls =
    "CopyObject CreateBucket CreateMultipartUpload PostObject PutBucketAcl PutObject PutObjectAcl";
constexpr std::string_view kConditional =
    "CompleteMultipartUpload CopyObject DeleteObject GetObject HeadObject PutObject WebsiteGet";

struct HeaderKey {
  std::string_view header, key;
  std::string_view operations = {};  // empty: all
  bool joined = false;               // all headers of the name count, not the first
};
constexpr HeaderKey kHeaderKeys[] = {
    {"user-agent", "aws:useragent"},
    {"referer", "aws:referer"},
    {"if-match", "s3:if-match", kConditional, true},
    {"if-none-match", "s3:if-none-match", kConditional, true},
    {"x-amz-acl", "s3:x-amz-acl", kSettingAcls},
    {"x-amz-grant-full-control", "s3:x-amz-grant-full-control", kSettingAcls, true},
    {"x-amz-grant-read", "s3:x-amz-grant-read", kSettingAcls, true},
    {"x-amz-grant-read-acp", "s3:x-amz-grant-read-acp", kSettingAcls, true},
    {"x-amz-grant-write", "s3:x-amz-grant-write", kSettingAcls, true},
    {"x-amz-grant-write-acp", "s3:x-amz-grant-write-acp", kSettingAcls, true},
    {"x-amz-metadata-directive", "s3:x-amz-metadata-directive", "CopyObject"},
    {"x-amz-object-ownership", "s3:x-amz-object-ownership", "CreateBucket"},
    // PutObjectRetention and PutObjectLegalHold have these in their documents: tell_retention().
    {"x-amz-object-lock-legal-hold", kLegalHold, kMaking},
    {"x-amz-object-lock-mode", kLockMode, kMaking},
    {"x-amz-object-lock-retain-until-date", kRetainUntil, kMaking},
    {"x-amz-server-side-encryption", "s3:x-amz-server-side-encryption", kMaking},
    {"x-amz-server-side-encryption-aws-kms-key-id",
     "s3:x-amz-server-side-encryption-aws-kms-key-id", kMaking},
    {"x-amz-server-side-encryption-customer-algorithm",
     "s3:x-amz-server-side-encryption-customer-algorithm"},
    {"x-amz-storage-class", "s3:x-amz-storage-class", kMaking},
    {"x-amz-website-redirect-location", "s3:x-amz-website-redirect-location", kMaking},
};

// As AWS calls it: a PUT with a source is CopyObject.
std::string_view operation_of(const Call& call) {
  const auto& rights = call.route.rights;
  return rights.empty() ? call.route.operation : rights.front().operation;
}

// "192.0.2.7:40312" -> "192.0.2.7", "[::1]:40312" -> "::1"; empty for who has no address.
std::string_view address_of(std::string_view remote) {
  const size_t colon = remote.rfind(':');
  if (colon == std::string_view::npos) return {};
  remote = remote.substr(0, colon);
  if (remote.starts_with('[') && remote.ends_with(']')) return remote.substr(1, remote.size() - 2);
  return remote;
}

void tell_headers(const Call& call, std::string_view operation, RequestContext& context) {
  for (const auto& [name, value] : call.http.headers) {
    auto known = std::find_if(std::begin(kHeaderKeys), std::end(kHeaderKeys),
                              [&name = name](const HeaderKey& one) { return one.header == name; });
    if (known == std::end(kHeaderKeys) || context.find(known->key)) continue;
    if (!known->operations.empty() && !has_word(known->operations, operation)) continue;
    context.set(known->key, known->joined ? call.http.joined(name).value_or("") : value);
  }
  const bool copies = operation == "CopyObject" || operation == "UploadPartCopy";
  const bool copies_tags = copies && call.header_or_empty("x-amz-tagging-directive") != "REPLACE";
  if (auto tagging = call.header("x-amz-tagging");
      tagging && !copies_tags && has_word(kMaking, operation))
    if (auto tags = parse_tag_header(*tagging)) context.tags = std::move(*tags);
  if (auto given = call.header("x-amz-copy-source"); given && copies)
    if (auto source = parse_copy_source(*given))
      context.set("s3:x-amz-copy-source", source->bucket + "/" + source->key);
  if (const std::string* until = context.find(kRetainUntil))
    tell_remaining_days(std::string(*until), context);
}

void tell_signature(const Call& call, RequestContext& context) {
  if (call.who.identity.anonymous) return;
  const VerifiedSignature& signature = call.who.identity.signature;
  using Place = VerifiedSignature::Place;
  switch (signature.place) {
    case Place::kHeader: context.set("s3:authtype", "REST-HEADER"); break;
    case Place::kQuery: context.set("s3:authtype", "REST-QUERY-STRING"); break;
    case Place::kForm: context.set("s3:authtype", "POST"); break;
  }
  context.set("s3:signatureversion",
              std::string(signature.version == 4 ? sigv4::kAlgorithm : "AWS"));
  if (signature.signed_at)
    context.set("s3:signatureage", std::to_string(context.now.ms - signature.signed_at->ms));
  context.set("s3:x-amz-content-sha256",
              std::string(call.header("x-amz-content-sha256").value_or("UNSIGNED-PAYLOAD")));
}

// What the query says, where the operation takes it.
void tell_listing(const Call& call, RequestContext& context) {
  static constexpr std::pair<std::string_view, std::string_view> kParams[] = {
      {"prefix", "s3:prefix"}, {"delimiter", "s3:delimiter"}, {"max-keys", "s3:max-keys"}};
  for (const auto& [param, key] : kParams)
    if (const std::string* value = call.param(param)) context.set(key, *value);
}

// Whether an object is there when the request has been answered with success.
void tell_creation(const Call& call, RequestContext& context) {
  const Route& route = call.route;
  if (route.action != s3_action("s3:PutObject") && route.handler != post_object) return;
  const bool part = (route.needs & kPartNumber) != 0, begins = route.subresource == "uploads";
  context.of_upload = (route.needs & kUploadId) != 0;
  context.set("s3:objectcreationoperation", part || begins ? "false" : "true");
}

}  // namespace

// A role's session has the role's permissions, but ends when the user who assumed the role is
// disabled, or when that user's sessions are revoked.
static std::shared_ptr<const PolicySet> with_revocations(std::shared_ptr<const PolicySet> policies,
                                                         const Session& session,
                                                         Accounts& accounts) {
  const auto key = accounts.users().find(session.made_with);
  const auto of_user = key ? accounts.policies().of(key->user_id) : nullptr;
  if (!of_user) return policies;
  for (const auto& named : *of_user) {
    // The name of a group's policy begins with the group.
    const std::string_view name = std::string_view(named.first).substr(named.first.rfind(' ') + 1);
    if (!is_revocation_policy(name)) continue;
    if (std::ranges::any_of(named.second.statements(), &PolicyStatement::allow)) continue;
    auto more = std::make_shared<PolicySet>(policies ? *policies : PolicySet());
    more->emplace("user " + key->display_name + ": " + named.first, named.second);
    policies = std::move(more);
  }
  return policies;
}

std::shared_ptr<const PolicySet> policies_of(const Call& call) {
  Accounts* all = call.gateway.settings().accounts;
  const Identity& who = call.who.identity;
  if (!all || who.anonymous) return nullptr;
  auto own = all->policies().of(who.user_id);
  if (who.session && !who.session->role.empty()) own = with_revocations(own, *who.session, *all);
  if (!who.session || who.session->granted_arns.empty()) return own;
  auto both = std::make_shared<PolicySet>(own ? *own : PolicySet());
  for (const std::string& arn : who.session->granted_arns)
    both->emplace(arn, Policy::stored(all->iam().document(arn)));
  return both;
}

// What the session was made with, or the key. find_signer() ensures that only one has policies.
static std::shared_ptr<const PolicySet> limits_of(const Call& call) {
  const auto& session = call.who.identity.session;
  const Iam* iam = call.gateway.iam();
  if (!session || !session->limited() || !iam) {
    const auto& terms = call.who.identity.terms;
    return terms ? terms->limits : nullptr;
  }
  auto limits = std::make_shared<PolicySet>();
  if (!session->policy.empty())
    limits->emplace("the session's policy", Policy::stored(session->policy));
  for (const std::string& arn : session->policy_arns)
    limits->emplace(arn, Policy::stored(iam->document(arn)));
  return limits;
}

static void tell_session(const Session& session, RequestContext& context) {
  context.set("aws:tokenissuetime", iso8601(session.issued));
  context.set("aws:multifactorauthpresent", "false");
  if (!session.provider.empty()) context.set("aws:federatedprovider", session.provider);
  if (!session.source_identity.empty()) context.set("aws:sourceidentity", session.source_identity);
}

static std::shared_ptr<Asker> ask_for(const Call& call, std::string_view operation) {
  auto asker = std::make_shared<Asker>();
  asker->who = call.who.identity;
  asker->policies = policies_of(call);
  asker->limits = limits_of(call);
  call.request_id.copy(asker->request_id.data(), asker->request_id.size());
  RequestContext& context = asker->context;
  constexpr size_t kUsualKeys = 12;
  context.reserve(kUsualKeys);
  const auto& session = asker->who.session;
  if (session) tell_session(*session, context);
  if (const Iam* iam = call.gateway.iam(); iam && !asker->who.anonymous)
    for (auto& [key, value] : principal_tags(*iam, asker->who.user_id, session.get()))
      context.claims["aws:principaltag/" + key] = {value};
  context.now = call.gateway.runtime().clock.wall_now();
  if (std::string_view address = address_of(call.http.remote); !address.empty())
    context.set("aws:sourceip", std::string(address));
  context.set("aws:securetransport", call.http.tls ? "true" : "false");
  if (call.http.tls) context.set("s3:tlsversion", std::string(call.http.tls_version));
  context.set("aws:requestedregion", call.gateway.settings().region);
  tell_headers(call, operation, context);
  tell_signature(call, context);
  return asker;
}

AskerRef asker_of(const Call& call) {
  auto asker = ask_for(call, operation_of(call));
  RequestContext& context = asker->context;
  if (call.key.empty() && !call.bucket_name.empty()) tell_listing(call, context);
  tell_creation(call, context);
  return asker;
}

AskerRef asker_of_source(const Call& call) {
  auto asker = ask_for(call, "the source");
  for (const auto& [header, key] :
       {std::pair("x-amz-copy-source-if-match", "s3:if-match"),
        std::pair("x-amz-copy-source-if-none-match", "s3:if-none-match")})
    if (auto given = call.http.joined(header)) asker->context.set(key, std::move(*given));
  return asker;
}

// What a document says counts in place of what the headers said.
static std::shared_ptr<Asker> with_context(const Call& call) {
  return std::make_shared<Asker>(*call.asker);
}

AskerRef asker_with_etag(const Call& call, const std::string& etag) {
  auto asker = with_context(call);
  asker->context.set("s3:if-match", etag);
  return asker;
}

void tell_tags(Call& call, std::map<std::string, std::string> tags) {
  auto asker = with_context(call);
  asker->context.tags = std::move(tags);
  call.asker = std::move(asker);
}

void tell_retention(Call& call, std::string_view mode, std::string_view until) {
  auto asker = with_context(call);
  if (!mode.empty()) asker->context.set(kLockMode, std::string(mode));
  if (!until.empty()) asker->context.set(kRetainUntil, std::string(until));
  tell_remaining_days(std::string(until), asker->context);
  call.asker = std::move(asker);
}

void tell_legal_hold(Call& call, std::string_view status) {
  auto asker = with_context(call);
  if (!status.empty()) asker->context.set(kLegalHold, std::string(status));
  call.asker = std::move(asker);
}

void tell_bucket_tags(Call& call, const std::map<std::string, std::string>& tags) {
  auto asker = with_context(call);
  for (const auto& [key, value] : tags) {
    asker->context.claims["aws:requesttag/" + lower(key)].push_back(value);
    asker->context.claims["aws:tagkeys"].push_back(key);
  }
  call.asker = std::move(asker);
}

void tell_region(Call& call, std::string_view region) {
  auto asker = with_context(call);
  asker->context.set("s3:locationconstraint", std::string(region));
  call.asker = std::move(asker);
}

}  // namespace covey
