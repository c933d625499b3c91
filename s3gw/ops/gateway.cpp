#include "s3gw/ops/gateway.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/async/cohort.h"
#include "base/async/scope.h"
#include "base/core/human.h"
#include "base/core/log.h"
#include "s3gw/http/response.h"
#include "s3gw/ops/browser.h"
#include "s3gw/ops/bucket_log.h"
#include "s3gw/ops/call.h"
#include "s3gw/ops/cors.h"
#include "s3gw/ops/error_document.h"
#include "s3gw/ops/fields.h"
#include "s3gw/ops/minio_admin.h"
#include "s3gw/ops/minio_health.h"
#include "s3gw/ops/reply.h"
#include "s3gw/ops/text.h"
#include "s3gw/ops/website.h"
#include "store/objects/users/key_terms.h"
#include "store/objects/versions/version_name.h"

namespace covey {
namespace {

constexpr Duration kFailureLogEvery = std::chrono::seconds(1);

}  // namespace

const std::string* Call::param(std::string_view name) const { return find_param(query, name); }

std::string Call::header_or_empty(std::string_view name) const {
  return std::string(http.header(name).value_or(std::string_view()));
}

std::unexpected<Error> Call::bad_argument(std::string message, std::string name,
                                          std::string value) {
  error_elements.emplace_back("ArgumentName", std::move(name));
  error_elements.emplace_back("ArgumentValue", std::move(value));
  return s3_error(S3Code::kInvalidArgument, std::move(message));
}

// The bucket that a Host header names in virtual-host style: "b.s3.example.org:3900" -> "b".
static std::string bucket_of_host(std::string_view host, const GatewaySettings& settings) {
  size_t colon = host.rfind(':');
  if (colon != std::string_view::npos && host.find(']', colon) == std::string_view::npos)
    host = host.substr(0, colon);
  std::string name = lower(host);
  for (const std::string& domain : settings.domains) {
    std::string suffix = "." + lower(domain);
    if (name.size() > suffix.size() && name.ends_with(suffix))
      return name.substr(0, name.size() - suffix.size());
  }
  return {};
}

// Splits the target into bucket, key and query. The key is the rest of the path as it stands, with
// %XX decoded once: "//", "." and ".." are plain.
static Status read_address(Call& call) {
  std::string_view target = call.http.target;
  size_t mark = target.find('?');
  call.path = target.substr(0, mark);
  if (!call.path.starts_with("/")) return s3_error(S3Code::kInvalidURI);
  if (mark != std::string_view::npos) {
    auto query = parse_query(target.substr(mark + 1));
    if (!query) return s3_error(S3Code::kInvalidURI);
    call.query = std::move(*query);
  }
  std::string_view path = std::string_view(call.path).substr(1);
  std::string virtual_bucket =
      bucket_of_host(call.http.header("host").value_or(""), call.gateway.settings());
  std::string_view key_part = path;
  if (virtual_bucket.empty()) {
    size_t slash = path.find('/');
    auto name = percent_decode(path.substr(0, slash));
    if (!name) return s3_error(S3Code::kInvalidURI);
    call.bucket_name = std::move(*name);
    key_part = slash == std::string_view::npos ? std::string_view() : path.substr(slash + 1);
  } else {
    call.bucket_name = virtual_bucket;
  }
  auto key = percent_decode(key_part);
  if (!key) return s3_error(S3Code::kInvalidURI);
  call.key = std::move(*key);
  if (call.bucket_name.empty() && !call.key.empty()) return s3_error(S3Code::kInvalidBucketName);
  return {};
}

static bool is_form(const Call& call) {
  return call.http.method == "POST" && !call.bucket_name.empty() && call.key.empty() &&
         lower(call.header_or_empty("content-type")).starts_with("multipart/form-data");
}

AuthSettings auth_settings(const Call& call) {
  const GatewaySettings& gateway = call.gateway.settings();
  AuthSettings settings;
  settings.region = call.for_minio_admin || gateway.any_region ? std::string() : gateway.region;
  settings.host_bucket = bucket_of_host(call.http.header("host").value_or(""), gateway);
  if (gateway.accounts) settings.session_keys = &gateway.accounts->session_keys();
  settings.iam = call.gateway.iam();
  return settings;
}

// A form carries its own signature in its fields; its handler checks it.
static Status identify(Call& call) {
  if (is_form(call) || call.http.method == "OPTIONS") return {};
  TRY(call.who,
      authenticate(call.http, call.gateway.users(), auth_settings(call), call.wall_now()));
  for (auto& header : call.who.query_headers) call.http.headers.push_back(std::move(header));
  return {};
}

bool rests_on_keys(const Error& error) {
  return is(error, S3Code::kInvalidAccessKeyId) || is(error, S3Code::kSignatureDoesNotMatch);
}

// Nobody is refused because of what this node knows of the keys before the others have said that
// it is all there is: it may be new, or have been away.
Task<Status> identify_surely(Call& call) {
  Status known = identify(call);
  if (known || !rests_on_keys(known.error())) co_return known;
  CO_TRY_STATUS(co_await call.gateway.users().confirm(call.runtime().clock.after(kConfirmKeys)));
  co_return identify(call);
}

// Policies ask for what their documents and forms say: they read these first, then authorize().
static bool asks_itself(const Route& route) {
  static constexpr Handler kThese[] = {
      post_object,           delete_objects,    put_object_tagging, put_object_retention,
      put_object_legal_hold, replicate_objects, put_archive};
  return std::find(std::begin(kThese), std::end(kThese), route.handler) != std::end(kThese);
}

static bool concerns_objects(const Call& call) {
  const Handler handler = call.route.handler;
  if (handler == preflight) return false;
  return !call.key.empty() || handler == list_objects || handler == list_object_versions;
}

// The addressed bucket, if the sender may do there what the route says.
static Task<Status> open_addressed(Call& call) {
  const Route& route = call.route;
  if (route.handler == preflight) co_return Status();  // the bucket need not exist
  if (route.handler == list_buckets && is_from_minio(call.who.identity.terms))
    co_return Status();  // it asks itself
  if (call.bucket_name.empty()) co_return outcome(decide_alone(*call.asker, *route.action, {}));
  if (route.handler == create_bucket) co_return Status();
  // What concerns the bucket itself must see the last change of it.
  const Freshness freshness = concerns_objects(call) ? Freshness::kCached : Freshness::kNow;
  if (const std::string* version = call.param("versionId"); version && !parse_version(*version)) {
    call.has_old_id = co_await may_have_old_id(call, call.bucket_name, *version);
  }
  if (asks_itself(route)) {
    CO_TRY(BucketRef state, co_await find_open_bucket(call, call.bucket_name, freshness));
    call.bucket = OpenBucket(std::move(state));
    co_return Status();
  }
  co_return co_await authorize(call, freshness);
}

// A queue's path is /ACCOUNT/NAME, which could be an object's. So the signature or the action
// tells.
static bool is_for_queues(const Call& call) {
  constexpr size_t kAccountDigits = 12;
  constexpr std::string_view kScope = "/sqs/aws4_request";
  const std::string& account = call.bucket_name;
  if (!account.empty() && (account.size() != kAccountDigits || !parse_number(account)))
    return false;
  return call.header("x-amz-target").value_or("").starts_with("AmazonSQS.") ||
         call.header("authorization").value_or("").find(kScope) != std::string_view::npos ||
         call.param_or_empty("X-Amz-Credential").ends_with(kScope);
}

// It is about no bucket and needs no action of S3, so it has no row in the table of routes.
static constexpr Route kUserSyncRoute = {"ReplicateUsers", "POST", "covey-home"};

static bool is_user_sync(const Call& call) {
  return call.gateway.settings().links && call.http.method == kUserSyncRoute.method &&
         call.bucket_name.empty() && call.has(kUserSyncRoute.subresource);
}

static ReplyTask serve_user_sync(Call& call) {
  call.route = kUserSyncRoute;
  CO_TRY_STATUS(co_await identify_surely(call));
  call.asker = asker_of(call);
  co_return co_await call.gateway.settings().links->receive_users(call);
}

// Null: the request is for S3.
static ServiceApi* service_for(const Call& call) {
  if (call.http.method != "POST" && !(call.http.method == "GET" && call.has("Action")))
    return nullptr;
  const GatewaySettings& settings = call.gateway.settings();
  if (settings.events && is_for_queues(call)) return settings.events;
  return call.bucket_name.empty() ? settings.services : nullptr;
}

static ReplyTask run_operation(Call& call) {
  const Route& route = call.route;
  CO_TRY_STATUS(co_await open_addressed(call));
  CO_TRY_STATUS(refuse_unsupported(call));
  if (!route.handler)
    co_return s3_error(S3Code::kNotImplemented, std::string(route.operation) +
                                                    " is not implemented by this version of "
                                                    "Covey.");
  call.store().note_client();
  co_await next_stage();
  auto done = co_await route.handler(call);
  if (!done && hides_missing(call, done.error()))
    co_return fail(ErrorCode::kDenied,
                   "the key does not exist, and the requester is not allowed to list the bucket");
  co_return done;
}

static Task<void> refresh_bucket(Call& call, Result<BucketRef>& state) {
  state = co_await find_bucket(call, call.bucket_name, Freshness::kNow);
}

// Longer writes gain little, and should survive a change of the bucket.
static bool is_short_write(const Call& call) {
  const Handler handler = call.route.handler;
  if (handler != put_object || call.header("x-amz-copy-source")) return handler == delete_object;
  if (!call.http.chunked) return std::cmp_less_equal(call.http.content_length, kBlockBytes);
  const auto bytes = parse_number(call.header("x-amz-decoded-content-length").value_or(""));
  return bytes && *bytes <= kBlockBytes;
}

// Saves a round trip after a pause (docs/internals/adr/0026-one-round-trip.md). A read is repeated
// if the bucket has changed. A write has consumed its body by then, so it first checks this site's
// replica. If that replica has missed a change, the fences stop the write.
static ReplyTask run_beside_refresh(Call& call, BucketRef expired) {
  if (!call.only_reads()) {
    bool may_assume = is_short_write(call);
    if (may_assume) may_assume = co_await call.store().buckets().is_current_at_site(expired);
    if (!may_assume) co_return co_await run_operation(call);
  }
  Result<BucketRef> now;
  Scope beside;
  beside.spawn(refresh_bucket(call, now));
  call.assumed = expired;
  auto done = co_await run_operation(call);
  co_await beside.join();
  call.assumed = nullptr;
  const bool same = now && (*now)->id == expired->id && (*now)->generation == expired->generation;
  call.judged_on_stale |= same && (*now)->stale;
  const bool tried_write = call.bucket && !call.only_reads();
  if ((same && call.bucket) || (tried_write && (done || done.is(ErrorCode::kUnknownOutcome))))
    co_return done;
  call.bucket = OpenBucket();
  call.error_elements.clear(), call.error_headers.clear();
  if (!now) co_return std::unexpected<Error>(std::move(now).error());
  if (tried_write) co_return assumption_failed();
  co_return co_await run_operation(call);
}

static ReplyTask dispatch(Call& call) {
  CO_TRY_STATUS(read_address(call));
  if (call.bucket_name.empty())
    if (auto led = lead_to_console(call.http, call.gateway.settings())) co_return std::move(*led);
  if (is_user_sync(call)) co_return co_await serve_user_sync(call);
  call.service = service_for(call);
  if (call.service) co_return co_await call.service->serve(call);
  CO_TRY(std::optional<HttpResponse> for_minio, co_await answer_minio_admin(call));
  if (for_minio) co_return std::move(*for_minio);
  // Terraform asks S3 Control for a bucket's tags first, and takes a 405 for "not here".
  if (call.header("x-amz-account-id")) co_return s3_error(S3Code::kMethodNotAllowed);
  co_await next_stage();
  CO_TRY_STATUS(co_await identify_surely(call));
  co_await next_stage();
  if (!call.key.empty()) {
    CO_TRY_STATUS(check_key(call, call.key));
  }
  CO_TRY(call.route, find_route(call));
  call.asker = asker_of(call);
  BucketRef expired =
      concerns_objects(call) ? call.store().buckets().expired(call.bucket_name) : nullptr;
  if (expired) co_return co_await run_beside_refresh(call, std::move(expired));
  co_return co_await run_operation(call);
}

static std::string new_request_id(Rng& rng) {
  static constexpr char kDigits[] = "0123456789ABCDEF";
  uint64_t word = rng.next();
  std::string id;
  for (int i = 0; i < 16; ++i, word >>= 4) id.push_back(kDigits[word & 15]);
  return id;
}

void Gateway::mark_if_stale(const Call& call, HttpResponse& reply) {
  if (!(call.judged_on_stale || call.bucket.was_stale()) || reply.status >= 500) return;
  reply.set("x-covey-stale", "true");
  ++counters_.stale_answers;
}

static void set_common_headers(HttpResponse& reply, const std::string& request_id) {
  reply.set("x-amz-request-id", request_id);
  reply.set("x-amz-id-2", request_id);
  reply.set("Server", "Covey");
}

// The client gets a code and a request id; what failed inside is for the operator.
void Gateway::log_failure(const Call& call, const Error& error) {
  TimePoint now = runtime_.clock.now();
  if (error.code != ErrorCode::kCorrupt && now < next_failure_log_) {
    ++failures_not_logged_;
    return;
  }
  next_failure_log_ = now + kFailureLogEvery;
  std::string others =
      failures_not_logged_ == 0
          ? std::string()
          : fmt::format(" ({} not logged)", human_count(failures_not_logged_, "earlier failure"));
  failures_not_logged_ = 0;
  log_at(error.code == ErrorCode::kCorrupt ? LogLevel::kError : LogLevel::kWarn,
         "{} {}, request {}: {}{}", call.http.method, call.path, call.request_id, to_string(error),
         others);
}

// A bucket's log has those, too, who were kept out of the bucket.
static Task<void> find_closed_bucket(Call& call) {
  if (call.bucket || call.bucket_name.empty()) co_return;
  auto found = co_await find_bucket(call, call.bucket_name);
  if (found) call.bucket = OpenBucket(std::move(*found));
}

static void without_body(HttpResponse& reply) {
  if (reply.content_length < 0) reply.content_length = static_cast<int64_t>(reply.body.size());
  reply.body = Blob();
  reply.stream.reset();
}

namespace {

class RequestReport final : public HttpReport {
 public:
  RequestReport(RequestWatcher& watcher, RequestRecord record, Clock& clock)
      : watcher_(watcher), record_(std::move(record)), clock_(clock) {}

  void sent(const HttpTransfer& transfer) override {
    if (transfer.status != record_.outcome.status) {
      record_.outcome.status = transfer.status;
      record_.error = describe(S3Code::kSlowDown).name;
      record_.reason = "cannot read the data; see the node's log for details";
    }
    record_.bytes_in = transfer.bytes_in, record_.bytes_out = transfer.bytes_out;
    record_.complete = transfer.complete;
    record_.total = clock_.now() - transfer.began;
    record_.first_byte = transfer.first_byte - transfer.began;
    record_.began = {clock_.wall_now().ms - record_.total / std::chrono::milliseconds(1)};
    watcher_.took(record_);
  }

 private:
  RequestWatcher& watcher_;
  RequestRecord record_;
  Clock& clock_;
};

}  // namespace

void Gateway::report_on(Call& call, const Error* error, HttpResponse& reply) {
  if (call.route.operation.empty())  // it was refused before anybody asked
    if (auto route = find_route(call)) call.route = *route;
  reply.counter = &counters_.of(call.route);
  if (!settings_.watcher) return;
  const std::string& method = call.http.method;
  RequestOutcome outcome;
  outcome.writes = method != "GET" && method != "HEAD" && method != "OPTIONS";
  outcome.administers = call.changes_iam || (!call.bucket_name.empty() && call.key.empty() &&
                                             (method == "PUT" || method == "DELETE"));
  outcome.status = reply.status;
  const BucketState* logged = logged_bucket(call);
  outcome.to_bucket = logged != nullptr;
  if (!settings_.watcher->wants(outcome)) return;
  RequestRecord record;
  if (logged) record.log = begin_log_line(call, *logged, reply);
  record.request_id = std::move(call.request_id);
  record.remote = call.http.remote;
  const Identity& who = call.who.identity;
  record.access_key = who.anonymous ? named_access_key(call.http) : who.access_key;
  record.user = who.display_name;
  record.method = call.http.method;
  record.operation = operation_name(call.route);
  record.reason = std::move(call.log_reason);
  if (auto from = call.header("x-amz-copy-source");
      from && method == "PUT" && !call.key.empty() && call.route.subresource.empty()) {
    record.operation = call.route.needs & kPartNumber ? "UploadPartCopy" : "CopyObject";
    if (auto source = parse_copy_source(*from); source && reply.status < 300)
      record.reason = "a copy of " + source->bucket + "/" + source->key;
  }
  if (const Action* action = call.route.action)
    record.action = call.has("versionId") && !action->version_name.empty() ? action->version_name
                                                                           : action->name;
  record.bucket = std::move(call.bucket_name), record.key = std::move(call.key);
  record.agent = call.header_or_empty("user-agent");
  record.outcome = outcome;
  if (error && reply.status >= 400) {
    record.error = describe(answer_of(*error, is_conditional(call))).name;
    record.reason = error->message;
  }
  reply.report =
      std::make_unique<RequestReport>(*settings_.watcher, std::move(record), runtime_.clock);
}

// What a balancer asks for: "" for /-/health, "read" for /-/health/read. The Host header may say
// anything, since a balancer need not know any name. Who signs means an object.
static std::optional<std::string_view> asked_health(const HttpRequest& request) {
  constexpr std::string_view kPath = "/-/health";
  std::string_view target = request.target;
  if (!target.starts_with(kPath) || request.header("authorization") ||
      (request.method != "GET" && request.method != "HEAD"))
    return std::nullopt;
  target.remove_prefix(kPath.size());
  if (target.empty()) return target;
  if (target.front() != '/') return std::nullopt;
  return target.substr(1);
}

Task<HttpResponse> Gateway::handle(HttpRequest& request) {
  if (auto what = settings_.health ? asked_health(request) : std::nullopt) {
    HttpResponse health = co_await settings_.health(std::string(*what));
    if (request.method == "HEAD") without_body(health);
    co_return health;
  }
  if (request.target.starts_with(kMinioHealthPath) &&
      bucket_of_host(request.header("host").value_or(""), settings_).empty() &&
      website_of_host(request.header("host").value_or(""), settings_).empty()) {
    auto health = co_await answer_minio_health(request, settings_);
    if (health) co_return std::move(*health);
  }
  Call call{*this, request, new_request_id(runtime_.rng)};
  if (!settings_.domains.empty()) {
    call.bucket_name = website_of_host(request.header("host").value_or(""), settings_);
    if (!call.bucket_name.empty()) {
      call.store().note_client();
      HttpResponse page = co_await serve_website(call);
      set_common_headers(page, call.request_id);
      mark_if_stale(call, page);
      if (request.method == "HEAD") without_body(page);
      report_on(call, nullptr, page);
      co_return page;
    }
  }
  auto result = co_await dispatch(call);
  if (result && !has_large_body(*result)) co_await next_stage();
  HttpResponse reply = result         ? std::move(*result)
                       : call.service ? call.service->refuse(call, result.error())
                                      : error_reply(call, result.error());
  if (!result)
    if (auto other = minio_admin_reply(call, result.error())) reply = std::move(*other);
  if (!result && reply.status >= 500 && reply.status != 501) log_failure(call, result.error());
  // An error instead of "100 Continue" ends the connection, as AWS does: botocore cannot use one
  // again after it (it waits for ever, even when the body it held back was empty).
  if (reply.status >= 400 && request.header("expect")) reply.close = true;
  set_common_headers(reply, call.request_id);
  mark_if_stale(call, reply);
  // Otherwise a browser would reuse the cached answer to an <img> for a script's request.
  if (!settings_.cors_origins.empty() && !request.header("origin")) reply.set("Vary", "Origin");
  if (request.header("origin")) co_await add_cors_headers(call, reply);
  if (request.method == "HEAD") without_body(reply);
  if (reply.status == 403 && settings_.watcher) co_await find_closed_bucket(call);
  report_on(call, result ? nullptr : &result.error(), reply);
  co_return reply;
}

static S3Code refusal_code(int status) {
  switch (status) {
    case 408: return S3Code::kRequestTimeout;
    case 411: return S3Code::kMissingContentLength;
    case 413: return S3Code::kEntityTooLarge;
    case 414: return S3Code::kInvalidURI;
    case 431: return S3Code::kRequestHeaderSectionTooLarge;
    case 501:
    case 505: return S3Code::kNotImplemented;
    case 503: return S3Code::kSlowDown;
    default: return S3Code::kBadRequest;
  }
}

HttpResponse Gateway::refuse(HttpRequest& request, int status, std::string_view why) {
  std::string request_id = new_request_id(runtime_.rng);
  ErrorDocument document(refusal_code(status), why);
  HttpResponse reply = xml_reply(document.take(request_id));
  reply.status = status;
  reply.close = true;
  set_common_headers(reply, request_id);
  Call call{*this, request, std::move(request_id)};
  (void)read_address(call);  // there may be none
  Error error = s3_error(refusal_code(status), std::string(why)).error();
  report_on(call, &error, reply);
  return reply;
}

}  // namespace covey
