// CreateBucket, DeleteBucket, HeadBucket, ListBuckets, GetBucketLocation.
#include <algorithm>

#include "base/core/limits.h"
#include "s3gw/access/minio_rules.h"
#include "s3gw/ops/acl.h"
#include "s3gw/ops/fields.h"
#include "s3gw/ops/names.h"
#include "s3gw/ops/new_bucket.h"
#include "s3gw/ops/reply.h"
#include "s3gw/ops/settings.h"
#include "s3gw/ops/text.h"
#include "s3gw/xml/shape.h"
#include "store/objects/users/key_terms.h"

namespace covey {

static constexpr size_t kListBucketsMax = 10'000;
static constexpr std::string_view kClassicRegion = "us-east-1";
static constexpr std::string_view kConfigurationShape =
    "CreateBucketConfiguration(LocationConstraint Location(*) Bucket(*) Tags(Tag(Key Value)))";

// ---- ListBuckets: the buckets the sender owns or was given rights to, by name, in pages when
// asked for.

static void write_bucket(XmlWriter& xml, const BucketState& bucket, bool with_region) {
  xml.open("Bucket");
  xml.element("Name", bucket.name);
  xml.raw_element("CreationDate", iso8601(bucket.created));
  if (with_region) xml.element("BucketRegion", bucket.region);
  xml.close("Bucket");
}

// Whether the sender owns the bucket or has a right of its own to list it. Rights that everybody
// has do not count.
static bool readable(const Asker& asker, const BucketState& bucket) {
  const std::string& user = asker.who.user_id;
  if (bucket.owner == user) return true;
  const Question listing{s3_action("s3:ListBucket"), {}, {}};
  if (!decide(asker, listing, bucket, nullptr).allowed()) return false;
  const bool named = bucket.grants.contains(user) ||
                     std::any_of(bucket.acl.begin(), bucket.acl.end(),
                                 [&user](const AclGrant& one) { return one.grantee == user; });
  if (named) return true;
  Asker stranger{asker.who, nullptr, asker.context};
  stranger.who.user_id.clear();
  return !decide(stranger, listing, bucket, nullptr).allowed();
}

// A key from MinIO that may not list all buckets still sees those that it may look into.
static Status keep_shown(const Asker& asker, std::vector<BucketRef>& all) {
  const Decision may = decide_alone(asker, *s3_action("s3:ListAllMyBuckets"), {});
  std::erase_if(all, [&](const BucketRef& bucket) {
    if (!has_minio_rules(asker.who, *bucket)) return !readable(asker, *bucket);
    return !may.allowed() && !is_shown_as_minio(asker, *bucket);
  });
  return all.empty() ? outcome(may) : Status();
}

static bool wanted(Call& call, const BucketState& bucket, const std::string& prefix,
                   const std::string& after) {
  const std::string* region = call.param("bucket-region");
  return bucket.name.starts_with(prefix) && bucket.name > after &&
         (!region || *region == bucket.region);
}

ReplyTask list_buckets(Call& call) {
  size_t most = kListBucketsMax;
  if (const std::string* limit = call.param("max-buckets"); limit && !limit->empty()) {
    most = parse_number(*limit).value_or(0);
    if (most < 1 || most > kListBucketsMax)
      co_return call.bad_argument("Argument max-buckets must be an integer between 1 and 10000",
                                  "max-buckets", *limit);
  }
  const std::string* given = call.param("prefix");
  std::string prefix = given ? *given : std::string(), after;
  if (auto* token = call.param("continuation-token"); token && !token->empty()) {
    auto decoded = hex_decode(*token);
    if (!decoded)
      co_return call.bad_argument("The continuation token provided is incorrect",
                                  "continuation-token", *token);
    after = std::move(*decoded);
  }
  CO_TRY(std::vector<BucketRef> all, co_await call.store().buckets().all(call.soon()));
  CO_TRY_STATUS(keep_shown(*call.asker, all));
  std::vector<BucketRef> mine;
  for (BucketRef& bucket : all)
    if (wanted(call, *bucket, prefix, after)) mine.push_back(std::move(bucket));
  bool paged = call.has("max-buckets") || call.has("prefix") || call.has("bucket-region");
  bool truncated = mine.size() > most;
  if (truncated) mine.resize(most);
  XmlWriter xml("ListAllMyBucketsResult", 256 + mine.size() * 160);
  OwnerWriter owners(call.gateway.users());
  owners.write(xml, "Owner", call.user());
  xml.open("Buckets");
  for (const BucketRef& bucket : mine) write_bucket(xml, *bucket, paged);
  xml.close("Buckets");
  if (given) xml.element("Prefix", prefix);
  if (truncated) xml.element("ContinuationToken", hex_encode(mine.back()->name));
  co_return xml_reply(xml.take());
}

// ---- CreateBucket

// The settings in the request's document; checks the region.
static Task<Status> read_configuration(Call& call, NewBucket& bucket) {
  auto body = co_await read_small_body(call.http, call.who, kXmlBodyBytesMax, call.runtime().cpu);
  if (!body) co_return std::unexpected<Error>(std::move(body).error());
  if (trim_space(*body).empty()) co_return Status();
  CO_TRY(XmlNode root, parse_xml(*body));
  CO_TRY_STATUS(check_shape(root, kConfigurationShape));
  if (const XmlNode* tags = root.child("Tags"); tags && !tags->children.empty()) {
    CO_TRY(bucket.settings["tagging"], read_bucket_tags(*tags));
    std::map<std::string, std::string> given;
    for (const XmlNode& tag : tags->children)  // read_bucket_tags() has checked both elements
      given.emplace(tag.child("Key")->text, tag.child("Value")->text);
    tell_bucket_tags(call, given);
  }
  if (root.child("Location") || root.child("Bucket"))
    co_return s3_error(S3Code::kNotImplemented, "Directory buckets are not implemented.");
  std::string wanted_region(root.value("LocationConstraint"));
  if (!wanted_region.empty()) tell_region(call, wanted_region);
  const std::string& region = call.gateway.settings().region;
  if (wanted_region == "EU") wanted_region = "eu-west-1";
  if (wanted_region.empty() || wanted_region == region || is_from_minio(call.who.identity.terms) ||
      call.gateway.settings().any_region)
    co_return Status();
  co_return s3_error(S3Code::kIllegalLocationConstraintException,
                     "The " + wanted_region +
                         " location constraint is incompatible for the "
                         "region specific endpoint this request was sent to.");
}

static constexpr const char* kConsistencyHeader = "x-covey-consistency";

static Result<Consistency> read_consistency(Call& call) {
  auto given = call.header(kConsistencyHeader);
  if (!given) return Consistency::kStrong;
  if (auto known = consistency_named(*given)) return *known;
  return call.bad_argument("Bucket consistency must be 'strong' or 'available'.",
                           kConsistencyHeader, std::string(*given));
}

// What CreateBucket grants must be allowed by how the bucket begins, or is.
static Status check_granted(const BucketState& bucket, const Acl& acl) {
  const bool shared = std::any_of(acl.begin(), acl.end(), [&bucket](const AclGrant& grant) {
    return grant.grantee != bucket.owner;
  });
  if (shared && bucket.ownership == Ownership::kBucketOwnerEnforced)
    return s3_error(S3Code::kInvalidBucketAclWithObjectOwnership);
  if (bucket.public_access.block_acls && is_public(acl))
    return s3_error(S3Code::kInvalidBucketAclWithBlockPublicAccessError);
  return {};
}

static Result<NewBucket> read_new_bucket(Call& call) {
  NewBucket bucket;
  bucket.name = call.bucket_name;
  const std::string_view minio_root = minio_root_of(call.who.identity);
  bucket.owner = minio_root.empty() ? call.user() : std::string(minio_root);
  bucket.region = call.gateway.settings().region;
  TRY(bucket.consistency, read_consistency(call));
  TRY(std::optional<std::string> acl, read_acl_headers(call, bucket.owner, std::string()));
  if (acl && minio_root.empty() && !call.gateway.settings().ignore_acls)
    bucket.settings["acl"] = *acl;  // MinIO ignores it
  if (lower(call.header_or_empty("x-amz-bucket-object-lock-enabled")) == "true") {
    if (bucket.consistency == Consistency::kAvailable)
      return s3_error(S3Code::kNotImplemented,
                      "Object Lock requires a bucket with strong consistency.");
    bucket.settings["object-lock"] = to_string(BucketLock{.enabled = true});
    bucket.settings["versioning"] = versioning_name(Versioning::kEnabled);
  }
  if (auto ownership = call.header("x-amz-object-ownership")) {
    TRY(bucket.settings["ownershipControls"],
        check_ownership(*ownership, load_acl("", bucket.owner), bucket.owner));
  }
  if (call.gateway.settings().closed_buckets) close_settings(bucket.settings);
  BucketState begun;
  begun.owner = bucket.owner, begun.settings = bucket.settings;
  parse_settings(begun);
  TRY_STATUS(check_granted(begun, begun.acl));
  return bucket;
}

// What a bucket is to begin with are rights of their own.
static Status check_rights(const Call& call, const NewBucket& bucket) {
  const bool tagged = bucket.settings.contains("tagging");
  for (const Question& what : questions_of(call, {}, {}, tagged ? "<Tags>" : "")) {
    if (what.only_at_aws && is_from_minio(call.who.identity.terms)) continue;
    TRY_STATUS(outcome(decide_alone(*call.asker, *what.action, bucket.name)));
  }
  return {};
}

// Making one's own bucket again sets its ACL anew. Without the right to set it, a request for the
// default ACL succeeds and changes nothing: rclone sends "private" before it uploads.
static Task<Status> reset_acl(Call& call, std::optional<std::string> acl) {
  CO_TRY(BucketRef now,
         co_await call.store().buckets().find(call.bucket_name, call.soon(), Freshness::kNow));
  if (!acl && !now->settings.contains("acl")) co_return Status();
  const Question set{s3_action("s3:PutBucketAcl")};
  Status may = outcome(decide(*call.asker, set, *now, nullptr));
  if (!may && (!acl || call.header("x-amz-acl") == "private")) co_return Status();
  CO_TRY_STATUS(std::move(may));
  CO_TRY_STATUS(check_granted(*now, load_acl(acl.value_or(""), now->owner)));
  CO_TRY(now,
         co_await call.store().buckets().set(call.bucket_name, "acl", std::move(acl), call.soon()));
  co_return Status();
}

// Whether an administrator has given the sender the use of another user's bucket. Its policy and
// ACL do not count: otherwise anybody could claim a name, and receive the uploads meant for it.
static bool is_assigned_to_sender(const Call& call, BucketState bucket) {
  if (bucket.owner == call.user()) return false;
  bucket.policy = {}, bucket.acl = {};
  Question upload{s3_action("s3:PutObject")};
  upload.key = "*";
  return decide(*call.asker, upload, bucket, nullptr).allowed();
}

ReplyTask create_bucket(Call& call) {
  if (call.who.identity.anonymous) co_return fail(ErrorCode::kDenied, std::string(kUnsigned));
  if (!valid_bucket_name(call.bucket_name)) co_return s3_error(S3Code::kInvalidBucketName);
  CO_TRY(NewBucket bucket, read_new_bucket(call));
  CO_TRY_STATUS(co_await read_configuration(call, bucket));
  CO_TRY_STATUS(check_rights(call, bucket));
  HttpResponse reply = empty_reply(200);
  if (bucket.consistency == Consistency::kAvailable)
    reply.set(kConsistencyHeader, std::string(consistency_name(bucket.consistency)));
  reply.set("Location", "/" + call.bucket_name);
  const bool classic = bucket.region == kClassicRegion;
  if (!call.who.identity.create_buckets) {
    // Who may not create buckets still learns that a bucket is theirs already.
    auto existing = co_await call.store().buckets().find(call.bucket_name, call.soon());
    if (existing && is_assigned_to_sender(call, **existing))
      co_return s3_error(S3Code::kBucketAlreadyOwnedByYou);
    if (!existing || (*existing)->owner != call.user())
      co_return s3_error(S3Code::kAccessDenied,
                         "This access key is not allowed to create buckets. Ask an administrator "
                         "to grant the permission or to run `covey bucket create`.");
    if (!classic) co_return s3_error(S3Code::kBucketAlreadyOwnedByYou);
    co_return reply;
  }
  std::optional<std::string> acl;
  if (auto it = bucket.settings.find("acl"); it != bucket.settings.end()) acl = it->second;
  auto made = co_await call.store().buckets().create(std::move(bucket), call.soon());
  if (made) co_return reply;
  if (made.is(ErrorCode::kConflict)) co_return s3_error(S3Code::kOperationAborted);
  // Clients such as rclone create the bucket before an upload, and continue only after this code.
  if (made.is(ErrorCode::kBucketAlreadyExists)) {
    auto existing = co_await call.store().buckets().find(call.bucket_name, call.soon());
    if (existing && is_assigned_to_sender(call, **existing))
      co_return s3_error(S3Code::kBucketAlreadyOwnedByYou);
  }
  // In us-east-1, and only there, making one's own bucket again succeeds. At MinIO it fails.
  if (made.is(ErrorCode::kBucketAlreadyOwnedByYou) && classic &&
      !is_from_minio(call.who.identity.terms)) {
    CO_TRY_STATUS(co_await reset_acl(call, std::move(acl)));
    co_return reply;
  }
  co_return fail(made.code(), made.error().message, made.error().detail);
}

ReplyTask delete_bucket(Call& call) {
  CO_TRY_STATUS(co_await call.store().buckets().remove(call.bucket_name, call.soon()));
  co_return empty_reply(204);
}

ReplyTask head_bucket(Call& call) {
  HttpResponse reply = empty_reply(200);
  reply.set("x-amz-bucket-region", call.bucket->region);
  reply.set(kConsistencyHeader, std::string(consistency_name(call.bucket->consistency)));
  reply.set("x-amz-access-point-alias", "false");
  reply.set("Content-Type", "application/xml");
  co_return reply;
}

ReplyTask get_bucket_location(Call& call) {
  XmlWriter xml("LocationConstraint");
  if (call.bucket->region != kClassicRegion) {
    std::string region;
    append_xml_escaped(region, call.bucket->region);
    xml.raw(region);
  }
  HttpResponse reply = xml_reply(xml.take());
  reply.set(kConsistencyHeader, std::string(consistency_name(call.bucket->consistency)));
  co_return reply;
}

}  // namespace covey
