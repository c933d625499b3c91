// Call: one S3 request on its way through the gateway. It holds the addressed bucket and key, the
// sender, and the elements and headers that an error response adds to its code.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "s3gw/access/authorize.h"
#include "s3gw/access/rights.h"
#include "s3gw/errors/errors.h"
#include "s3gw/ops/gateway.h"

namespace covey {

struct Call;
using ReplyTask = Task<Result<HttpResponse>>;
// `call` outlives the coroutine: it lives in the frame of Gateway::handle, which awaits it.
using Handler = ReplyTask (*)(Call& call);

// Query parameters that select an operation or its object.
enum Selector : unsigned {
  kNothing = 0,
  kVersionId = 1,
  kUploadId = 2,
  kPartNumber = 4,
  kAnnotationName = 8,
};

// One operation of AWS's API.
struct Route {
  std::string_view operation;  // AWS's name for it: "GetObjectTagging"
  std::string_view method;
  std::string_view subresource;  // a query parameter's name; empty: none
  unsigned needs = kNothing;     // selectors that must be there
  unsigned takes = kNothing;     // selectors that may be there as well
  Handler handler = nullptr;     // nullptr: not implemented: 501
  // Filled in by find_route().
  std::span<const Right> rights = {};  // the rights that the operation needs
  const Action* action = nullptr;      // the action of the first right
};

// AWS's name of what a request does; empty for an empty route.
std::string operation_name(const Route& route);

struct Call {
  Gateway& gateway;
  HttpRequest& http;
  std::string request_id;
  std::string path;         // the target's path, undecoded: <Resource> of errors
  std::string bucket_name;  // empty: the service itself
  std::string key;          // empty: the bucket itself
  QueryParams query;
  Authenticated who;
  Route route;        // the requested operation
  AskerRef asker;     // `who`, and all that policies may check in the request
  OpenBucket bucket;  // opened before the handler runs, unless there is none yet (CreateBucket)
  BucketRef assumed;  // an expired state that find_bucket() returns while it is being refreshed
  ServiceApi* service = nullptr;                                    // null: the request is for S3
  std::vector<std::pair<std::string, std::string>> error_elements;  // <Key>, <ArgumentName>, ...
  std::vector<std::pair<std::string, std::string>> error_headers;   // ETag of a 304 or 412, ...
  bool has_old_id = false;       // ?versionId is in another store's form, which its bucket may have
  bool judged_on_stale = false;  // the rights or the website were read without a quorum
  bool changes_iam = false;      // for the audit log
  bool for_minio_admin = false;  // its client reads errors as JSON
  std::string log_reason;        // `reason` in the logs, if the request succeeds

  ObjectStore& store() { return gateway.store(); }
  const std::string& user() const { return who.identity.user_id; }
  bool head() const { return http.method == "HEAD"; }
  bool only_reads() const { return http.method == "GET" || head(); }
  // The first query parameter of that name; nullptr when absent.
  const std::string* param(std::string_view name) const;
  std::string param_or_empty(std::string_view name) const {
    const std::string* value = param(name);
    return value ? *value : std::string();
  }
  bool has(std::string_view name) const { return param(name) != nullptr; }
  std::optional<std::string_view> header(std::string_view name) const { return http.header(name); }
  // The value, or empty.
  std::string header_or_empty(std::string_view name) const;

  TimePoint soon() { return runtime().clock.after(gateway.settings().call_timeout); }
  TimePoint long_after() { return runtime().clock.after(gateway.settings().transfer_timeout); }
  WallTime wall_now() { return runtime().clock.wall_now(); }
  Runtime& runtime() { return gateway.runtime(); }

  // InvalidArgument that names the argument, as AWS does.
  std::unexpected<Error> bad_argument(std::string message, std::string name, std::string value);
};

// The settings for authenticating this request.
AuthSettings auth_settings(const Call& call);
// How long this node asks the others whether it knows all access keys, before it answers 503.
inline constexpr Duration kConfirmKeys = std::chrono::seconds(4);
// Checks the signature, and fills in `call.who`.
Task<Status> identify_surely(Call& call);
// Whether this node refused the request because of an unknown access key or a wrong signature.
bool rests_on_keys(const Error& error);

// Finds the operation by method, addressed resource and query. A request is never taken for another
// operation: 400 for a combination that no operation has, 405 MethodNotAllowed, 501 for an unknown
// sub-resource.
Result<Route> find_route(Call& call);

// ---- rights (access.cpp)

// Describes the sender and the request for all decisions about rights (request_context.cpp). Call
// it again after `who` or the headers have changed, as the fields of a form change them.
AskerRef asker_of(const Call& call);
// For an object that the request reads but does not address, such as the source of a copy.
AskerRef asker_of_source(const Call& call);
// For one key of DeleteObjects.
AskerRef asker_with_etag(const Call& call, const std::string& etag);
// Adds values of documents and forms that policies may check.
void tell_tags(Call& call, std::map<std::string, std::string> tags);
void tell_retention(Call& call, std::string_view mode, std::string_view until);
void tell_legal_hold(Call& call, std::string_view status);
void tell_bucket_tags(Call& call, const std::map<std::string, std::string>& tags);
void tell_region(Call& call, std::string_view region);
// The sender's own policies, as this node knows them now; null: none.
std::shared_ptr<const PolicySet> policies_of(const Call& call);

// The rights that this request needs by the operation's rows (s3gw/access/rights.h): for the
// bucket, or for `key` and its `version`. `element`: an element of the document that has a row of
// its own.
std::vector<Question> questions_of(const Call& call, const std::string& key,
                                   const std::optional<std::string>& version,
                                   std::string_view element = {});
// The same for the rows of one kind.
std::vector<Question> questions_about(const Call& call, Asks asks, const std::string& key,
                                      const std::optional<std::string>& version);

// What a request wants to do in one bucket, with the bucket itself or with one key.
struct AccessRequest {
  std::vector<Question> asks;  // all must be allowed
  std::string bucket;
  std::string_view expected_owner_header = "x-amz-expected-bucket-owner";
  Freshness freshness = Freshness::kCached;
  AskerRef asker = nullptr;  // null: the call's
};
// The bucket's state. A GET or HEAD reads it locally, if it may. Errors: kNoSuchBucket,
// kUnavailable.
Task<Result<BucketRef>> find_bucket(Call& call, std::string name,
                                    Freshness freshness = Freshness::kCached);
// For a write that was prepared under Call::assumed, when the bucket has changed.
std::unexpected<Error> assumption_failed();
// As find_bucket(), once no import keeps it closed. Errors: kNoSuchBucket, kUnavailable.
Task<Result<BucketRef>> find_open_bucket(Call& call, std::string name, Freshness freshness);
// Whether a version of the bucket may have this id, which is none of Covey's.
Task<bool> may_have_old_id(Call& call, std::string bucket, std::string version);
// Opens the bucket if the sender may do all of `wish` there. The rights are checked again if the
// bucket changes during the request. Errors: kDenied; kNoSuchBucket; kNoSuchKey only if the sender
// may list the bucket.
Task<Result<OpenBucket>> open_bucket(Call& call, AccessRequest wish);
// The same with a state of the bucket that was read before.
Task<Result<OpenBucket>> open_state(Call& call, BucketRef state, AccessRequest wish);
// For a handler that decides about rights itself. `permit` owns `asker`.
OpenBucket open_permitted(BucketRef state, const Asker& asker, OpenBucket::Permit permit);
// Looks whether the sender was given other policies a moment ago through another node, and puts
// them into `call.asker`. Where no majority of the nodes answers, what is known here counts.
Task<bool> policies_changed(Call& call);
// Opens the addressed bucket with all rights that the operation needs. The gateway calls this
// before the handler runs. Only handlers whose documents or forms have values that policies check
// call it themselves (asks_itself()).
Task<Status> authorize(Call& call, Freshness freshness = Freshness::kCached);
Status outcome(const Decision& decision);  // kDenied with its reason
// Checks the request's terms for the bucket: the expected owner, and who pays.
Status check_terms(const Call& call, const BucketState& bucket,
                   std::string_view expected_owner_header = "x-amz-expected-bucket-owner");
// Checks the rights again for the object that was read: it may have replaced the object that was
// checked before.
Status check_object(const Call& call, const ObjectInfo& info);
// Removes the headers from the answer that the sender may not see (Asks::kShown).
void leave_out(const Call& call, const ObjectInfo& info, HttpResponse& reply);
// Whether the request has this header, and the sender has the right for `key` without which the
// header has no effect (Asks::kEffect).
bool has_effect(const Call& call, std::string_view header, const std::string& key);
// Whether the answer must hide that the key is missing, because the sender may not list the bucket.
bool hides_missing(const Call& call, const Error& error);

// ---- the operations, one family a file
ReplyTask list_buckets(Call&);
ReplyTask create_bucket(Call&);
ReplyTask delete_bucket(Call&);
ReplyTask head_bucket(Call&);
ReplyTask get_bucket_location(Call&);

ReplyTask get_object(Call&);
ReplyTask put_object(Call&);
ReplyTask put_archive(Call&);
ReplyTask delete_object(Call&);
ReplyTask delete_objects(Call&);
ReplyTask copy_object(Call&);
ReplyTask post_object(Call&);
ReplyTask get_object_attributes(Call&);

ReplyTask list_objects(Call&);
ReplyTask list_object_versions(Call&);

ReplyTask create_multipart_upload(Call&);
ReplyTask upload_part(Call&);
ReplyTask complete_multipart_upload(Call&);
ReplyTask abort_multipart_upload(Call&);
ReplyTask list_parts(Call&);
ReplyTask list_multipart_uploads(Call&);

ReplyTask get_object_tagging(Call&);
ReplyTask put_object_tagging(Call&);
ReplyTask delete_object_tagging(Call&);

ReplyTask get_bucket_setting(Call&);
ReplyTask put_bucket_setting(Call&);
ReplyTask delete_bucket_setting(Call&);
ReplyTask get_bucket_policy(Call&);
ReplyTask put_bucket_policy(Call&);
ReplyTask delete_bucket_policy(Call&);
ReplyTask get_bucket_policy_status(Call&);
ReplyTask get_object_acl(Call&);
ReplyTask put_object_acl(Call&);
ReplyTask get_bucket_acl(Call&);
ReplyTask put_bucket_acl(Call&);
ReplyTask get_object_retention(Call&);
ReplyTask put_object_retention(Call&);
ReplyTask get_object_legal_hold(Call&);
ReplyTask put_object_legal_hold(Call&);
ReplyTask preflight(Call&);

ReplyTask get_bucket_notification(Call&);
ReplyTask put_bucket_notification(Call&);
ReplyTask listen_to_events(Call&);

ReplyTask get_bucket_replication(Call&);
ReplyTask put_bucket_replication(Call&);
ReplyTask delete_bucket_replication(Call&);
ReplyTask replicate_objects(Call&);

}  // namespace covey
