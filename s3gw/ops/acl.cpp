#include "s3gw/ops/acl.h"

#include <algorithm>

#include "base/core/limits.h"
#include "s3gw/access/minio_rules.h"
#include "s3gw/ops/fields.h"
#include "s3gw/ops/reply.h"
#include "s3gw/ops/text.h"
#include "s3gw/xml/shape.h"

namespace covey {

static constexpr std::string_view kGroupUri = "http://acs.amazonaws.com/groups/";
static constexpr std::pair<std::string_view, std::string_view> kGroups[] = {
    {kGroupAll, "global/AllUsers"},
    {kGroupAuthenticated, "global/AuthenticatedUsers"},
    {kGroupLogs, "s3/LogDelivery"}};
static constexpr std::pair<std::string_view, unsigned> kRights[] = {{"FULL_CONTROL", kAclFull},
                                                                    {"READ", kAclRead},
                                                                    {"WRITE", kAclWrite},
                                                                    {"READ_ACP", kAclReadAcp},
                                                                    {"WRITE_ACP", kAclWriteAcp}};

static constexpr std::string_view kAclShape =
    "AccessControlPolicy(Owner(ID DisplayName) AccessControlList(Grant("
    "Grantee(ID DisplayName EmailAddress URI Type) Permission)))";

static constexpr std::string_view kOwnerFullControl = "bucket-owner-full-control";

const std::string& maker(const Call& call) {
  const BucketState& bucket = *call.bucket;
  bool given = bucket.ownership == Ownership::kBucketOwnerPreferred &&
               call.header("x-amz-acl").value_or("") == kOwnerFullControl;
  if (call.who.identity.anonymous || given || bucket.ownership == Ownership::kBucketOwnerEnforced)
    return bucket.owner;
  return call.user();
}

// May this ACL be set on the bucket or an object in it? Object ownership and the public access
// block say so.
static Status check_settable(const BucketState& bucket, std::string_view kept) {
  if (bucket.ownership == Ownership::kBucketOwnerEnforced)
    return s3_error(S3Code::kAccessControlListNotSupported);
  if (bucket.public_access.block_acls && is_public(load_acl(kept, bucket.owner)))
    return fail(ErrorCode::kDenied, "the bucket's public access block does not allow public ACLs");
  return {};
}

// ---- from headers

static Result<Acl> canned_acl(std::string_view name, const std::string& owner,
                              const std::string& bucket_owner) {
  Acl acl;
  bool other = !bucket_owner.empty() && bucket_owner != owner;
  if (name == "public-read") {
    acl.push_back({std::string(kGroupAll), kAclRead});
  } else if (name == "public-read-write") {
    acl.push_back({std::string(kGroupAll), kAclRead});
    acl.push_back({std::string(kGroupAll), kAclWrite});
  } else if (name == "authenticated-read") {
    acl.push_back({std::string(kGroupAuthenticated), kAclRead});
  } else if (name == "log-delivery-write") {
    acl.push_back({std::string(kGroupLogs), kAclWrite});
    acl.push_back({std::string(kGroupLogs), kAclReadAcp});
  } else if (name == "aws-exec-read") {
    return s3_error(S3Code::kNotImplemented, "x-amz-acl: aws-exec-read is not implemented.");
  } else if (name != "private" && name != "bucket-owner-read" &&
             name != "bucket-owner-full-control") {
    return s3_error(S3Code::kInvalidArgument, "The canned ACL is not valid.");
  }
  acl.push_back({owner, kAclFull});
  if (other && name == "bucket-owner-read") acl.push_back({bucket_owner, kAclRead});
  if (other && name == "bucket-owner-full-control") acl.push_back({bucket_owner, kAclFull});
  return acl;
}

static Result<std::string> group_of_uri(Call& call, std::string_view uri) {
  if (uri.starts_with(kGroupUri))
    for (auto& [group, tail] : kGroups)
      if (uri.substr(kGroupUri.size()) == tail) return std::string(group);
  return call.bad_argument("Invalid group uri", "CanonicalUser/URI", std::string(uri));
}

static Result<std::string> known_user(Call& call, std::string_view id) {
  if (call.gateway.users().display_name(id)) return std::string(id);
  return call.bad_argument("Invalid id", "CanonicalUser/ID", std::string(id));
}

static std::unexpected<Error> no_email() {
  return s3_error(
      S3Code::kUnresolvableGrantByEmailAddress,
      "Granting access by email address is not supported. Specify the user's ID instead.");
}

// id="...", uri="...", emailAddress="...", with commas between them
static Status add_header_grants(Call& call, std::string_view list, unsigned rights, Acl& acl) {
  while (!list.empty()) {
    std::string_view item = trim(take_item(list, ','));
    size_t equals = item.find('=');
    std::string kind = lower(trim(item.substr(0, equals)));
    std::string_view value =
        equals == std::string_view::npos ? std::string_view() : trim(item.substr(equals + 1));
    if (value.size() >= 2 && value.front() == '"' && value.back() == '"')
      value = value.substr(1, value.size() - 2);
    AclGrant grant;
    grant.rights = rights;
    if (kind == "id") {
      TRY(grant.grantee, known_user(call, value));
    } else if (kind == "uri") {
      TRY(grant.grantee, group_of_uri(call, value));
    } else if (kind == "emailaddress") {
      return no_email();
    } else {
      return call.bad_argument("Argument format not recognized", "x-amz-grant", std::string(item));
    }
    if (acl.size() == kAclGrantsMax)
      return s3_error(S3Code::kMalformedACLError,
                      "The x-amz-grant headers specify too many grantees.");
    acl.push_back(std::move(grant));
  }
  return {};
}

Result<std::optional<std::string>> read_acl_headers(Call& call, const std::string& owner,
                                                    const std::string& bucket_owner) {
  static constexpr std::pair<std::string_view, unsigned> kHeaders[] = {
      {"x-amz-grant-read", kAclRead},
      {"x-amz-grant-write", kAclWrite},
      {"x-amz-grant-read-acp", kAclReadAcp},
      {"x-amz-grant-write-acp", kAclWriteAcp},
      {"x-amz-grant-full-control", kAclFull}};
  auto canned = call.header("x-amz-acl");
  Acl acl;
  bool granted = false;
  for (auto& [name, rights] : kHeaders) {
    auto list = call.http.joined(name);
    if (!list) continue;
    granted = true;
    TRY_STATUS(add_header_grants(call, *list, rights, acl));
  }
  if (granted && canned)
    return s3_error(S3Code::kInvalidRequest,
                    "Specifying both Canned ACLs and Header Grants is not allowed");
  if (!granted && !canned) return std::optional<std::string>();
  if (canned) {
    TRY(acl, canned_acl(*canned, owner, bucket_owner));
  }
  return std::optional<std::string>(save_acl(acl));
}

Result<std::string> read_new_acl(Call& call) {
  // MinIO ignores these headers. Its applications send them without the right to make objects
  // public.
  if (call.gateway.settings().ignore_acls || has_minio_rules(call.who.identity, *call.bucket))
    return std::string();
  const std::string& owner = maker(call);
  TRY(std::optional<std::string> acl, read_acl_headers(call, owner, call.bucket->owner));
  if (acl && call.header("x-amz-acl").value_or("") != kOwnerFullControl) {
    TRY_STATUS(check_settable(*call.bucket, *acl));
  }
  if (!acl || *acl == save_acl({{owner, kAclFull}})) return std::string();
  if (acl->size() > kObjectAclBytesMax)
    return s3_error(S3Code::kMalformedACLError, "The object ACL contains too many grants.");
  return std::move(*acl);
}

// ---- as XML

static Result<AclGrant> read_grant(Call& call, const XmlNode& node) {
  const XmlNode* grantee = node.child("Grantee");
  if (node.name != "Grant" || !grantee)
    return s3_error(S3Code::kMalformedACLError, "Each Grant must contain a Grantee.");
  AclGrant grant;
  std::string_view permission = node.value("Permission");
  for (auto& [name, rights] : kRights)
    if (permission == name) grant.rights = rights;
  if (grant.rights == 0)
    return s3_error(S3Code::kMalformedACLError,
                    "Permission must be READ, WRITE, READ_ACP, WRITE_ACP or FULL_CONTROL.");
  if (grantee->child("URI")) {
    TRY(grant.grantee, group_of_uri(call, grantee->value("URI")));
  } else if (grantee->child("ID")) {
    TRY(grant.grantee, known_user(call, grantee->value("ID")));
  } else if (grantee->child("EmailAddress")) {
    return no_email();
  } else {
    return s3_error(S3Code::kMalformedACLError, "Each Grantee must contain an ID or a URI.");
  }
  return grant;
}

static Result<std::string> read_acl_xml(Call& call, std::string_view body,
                                        const std::string& owner) {
  TRY(XmlNode root, parse_xml(body));
  if (root.name == "AccessControlPolicy") {
    TRY_STATUS(check_shape(root, kAclShape));
  }
  const XmlNode *list = root.child("AccessControlList"), *given = root.child("Owner");
  if (root.name != "AccessControlPolicy" || !list || !given)
    return s3_error(
        S3Code::kMalformedACLError,
        "The document must be an AccessControlPolicy with an Owner and an AccessControlList.");
  // An ACL never hands its bucket or object to another owner.
  if (given->value("ID") != owner)
    return fail(ErrorCode::kDenied, "an ACL cannot change the owner");
  Acl acl;
  for (const XmlNode& node : list->children) {
    if (acl.size() == kAclGrantsMax)
      return s3_error(S3Code::kMalformedACLError, "AccessControlList has too many Grant elements.");
    TRY(AclGrant grant, read_grant(call, node));
    acl.push_back(std::move(grant));
  }
  return save_acl(acl);
}

static void write_grant(XmlWriter& xml, OwnerWriter& owners, const AclGrant& grant) {
  static constexpr std::string_view kGrantee =
      "<Grantee xmlns:xsi=\"http://www.w3.org/2001/XMLSchema-instance\" xsi:type=\"";
  xml.open("Grant");
  xml.raw(kGrantee);
  std::string_view tail;
  for (auto& [group, name] : kGroups)
    if (grant.grantee == group) tail = name;
  if (tail.empty()) {
    xml.raw("CanonicalUser\">");
    xml.element("ID", grant.grantee);
    xml.element("DisplayName", owners.display_name(grant.grantee));
  } else {
    xml.raw("Group\">");
    xml.element("URI", std::string(kGroupUri) + std::string(tail));
  }
  xml.close("Grantee");
  for (auto& [name, rights] : kRights)
    if (grant.rights == rights) xml.element("Permission", name);
  xml.close("Grant");
}

static HttpResponse show_acl(Call& call, const Acl& acl, const std::string& owner) {
  OwnerWriter owners(call.gateway.users());
  XmlWriter xml("AccessControlPolicy");
  owners.write(xml, "Owner", owner);
  xml.open("AccessControlList");
  for (const AclGrant& grant : acl) write_grant(xml, owners, grant);
  xml.close("AccessControlList");
  return xml_reply(xml.take());
}

// The ACL of a PUT ?acl: in headers, or else in the body.
static Task<Result<std::string>> read_put_acl(Call& call, std::string owner,
                                              std::string bucket_owner) {
  CO_TRY(std::string body,
         co_await read_small_body(call.http, call.who, kXmlBodyBytesMax, call.runtime().cpu));
  CO_TRY(std::optional<std::string> acl, read_acl_headers(call, owner, bucket_owner));
  bool documented = !trim_space(body).empty();
  if (acl && documented)
    co_return s3_error(S3Code::kUnexpectedContent, "This request does not support content");
  if (!acl && !documented)
    co_return s3_error(S3Code::kMissingSecurityHeader,
                       "Your request was missing a required header");
  if (!acl) {
    CO_TRY(acl, read_acl_xml(call, body, owner));
  }
  if (call.gateway.settings().ignore_acls && *acl != save_acl({{owner, kAclFull}}))
    co_return s3_error(
        S3Code::kNotImplemented,
        "Only a private ACL can be set while ignore_acls is enabled. Use a bucket policy instead.");
  co_return std::move(*acl);
}

// ---- the operations

ReplyTask get_bucket_acl(Call& call) {
  co_return show_acl(call, call.bucket->acl, call.bucket->owner);
}

ReplyTask put_bucket_acl(Call& call) {
  std::string owner = call.bucket->owner;
  CO_TRY(std::string acl, co_await read_put_acl(call, std::move(owner), std::string()));
  CO_TRY_STATUS(check_settable(*call.bucket, acl));
  std::optional<std::string> value = std::move(acl);
  CO_TRY(BucketRef now, co_await call.store().buckets().set(call.bucket_name, "acl",
                                                            std::move(value), call.soon()));
  co_return empty_reply(200);
}

ReplyTask get_object_acl(Call& call) {
  CO_TRY(ObjectInfo info, co_await read_object_info(call));
  const std::string& owner = call.bucket->owner;
  if (call.bucket->ownership == Ownership::kBucketOwnerEnforced)
    co_return show_acl(call, load_acl("", owner), owner);
  co_return show_acl(call, load_acl(info.acl, info.owner), info.owner);
}

ReplyTask put_object_acl(Call& call) {
  CO_TRY(ObjectInfo info, co_await read_object_info(call));
  CO_TRY(std::string acl, co_await read_put_acl(call, info.owner, call.bucket->owner));
  CO_TRY_STATUS(check_settable(*call.bucket, acl));
  if (acl.size() > kObjectAclBytesMax)
    co_return s3_error(S3Code::kMalformedACLError, "The object ACL contains too many grants.");
  CO_TRY(std::optional<std::string> version, read_version(call));
  CO_TRY(ObjectInfo done, co_await call.store().set_acl(call.bucket, call.key, version,
                                                        std::move(acl), call.soon()));
  co_return empty_reply(200);
}

}  // namespace covey
