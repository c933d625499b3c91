#include "s3gw/ops/minio_admin.h"

#include <algorithm>

namespace covey {
namespace {

struct Deed {
  std::string_view asked;  // stands in the path
  std::string_view instead;
};

// The first that fits counts.
constexpr Deed kDeeds[] = {
    {"kms/", "`covey kms list`, `create`, `rotate`"},
    {"site-replication", "`covey link accept` and `covey link add --mirror --users`"},
    {"remote-target", "`covey link add NAME URL --bucket BUCKET`, `covey link set`"},
    {"replication/", "`covey link status`, `covey link check`"},
    {"quota", "`covey bucket quota BUCKET --bytes 10G`"},
    {"add-service-account", "`covey key create --name USER --user USER`"},
    {"delete-service-account", "`covey key delete ACCESS_KEY`"},
    {"update-service-account", "`covey key create`, then `covey key delete ACCESS_KEY`,"},
    {"service-account", "`covey key list`"},
    {"access-key", "`covey key list`"},
    {"policy/detach", "`covey user policy delete USER NAME`, or `aws iam detach-user-policy`,"},
    {"policy/attach", "`covey user policy put USER readonly`, or `aws iam attach-user-policy`,"},
    {"remove-canned-policy", "`covey user policy delete USER NAME`, or `aws iam delete-policy`,"},
    {"info-canned-policy", "`covey user policy get USER NAME`, or `aws iam get-policy-version`,"},
    {"policy-entities", "`covey user list`"},
    {"policy", "`covey user policy put USER NAME --file FILE`"},
    {"policies", "`covey user policy list USER`, or `aws iam list-policies`,"},
    {"update-group-members", "`aws iam add-user-to-group` or `remove-user-from-group`"},
    {"set-group-status", "`aws iam put-group-policy` with a policy that denies everything"},
    {"groups", "`aws iam list-groups`"},
    {"group", "`aws iam get-group`"},
    {"add-user", "`covey key create --name NAME`"},
    {"remove-user", "`covey key delete ACCESS_KEY`"},
    {"set-user-status", "`covey key delete ACCESS_KEY`, or `covey key import`,"},
    {"user-info", "`covey user show USER`"},
    {"user", "`covey user list`"},
    {"trace", "`covey trace`"},
    {"log", "`journalctl -u covey`"},
    {"heal", "`covey repair status`, `covey repair start`"},
    {"service", "`systemctl restart covey`"},
    // The body, which names the setting, is encrypted.
    {"config", "covey.toml (`man covey.toml`), or for notify_* `covey event target add`,"},
    {"decommission", "`covey node drain NODE`"},
    {"rebalance", "`covey layout plan`, `covey layout apply`"},
    {"speedtest", "`covey doctor`"},
    {"health", "`covey doctor`"},
    {"info", "`covey status`"},
    {"pools", "`covey layout show`"},
};

// MinIO's sub-resources of a bucket. A GET with one would be taken for a listing.
constexpr Deed kBucketDeeds[] = {
    {"replication-metrics", "`covey link status`"},
    {"replication-reset-status", "`covey link status`"},
    {"replication-reset", "`covey link resync NAME`"},
    {"replication-check", "`covey link check NAME`"},
};

constexpr std::string_view kRefusal = "This is MinIO's admin API, not S3: Covey does not have it.";

bool is_for_minio(const Call& call) {
  return call.bucket_name == "minio" &&
         (call.key.starts_with("admin/") || call.key.starts_with("kms/"));
}

tl::unexpected<Error> refusal_with(std::string_view command) {
  const std::string instead =
      command.empty() ? "`covey --help` lists what there is" : std::string(command) + " does it";
  return s3_error(S3Code::kNotImplemented,
                  std::string(kRefusal) + " On one of its boxes, as root, " + instead + ".");
}

// `mc replicate ls`, `update` and `rm` work on the rules of S3, but fail unless these two succeed.
// Covey has none of MinIO's remote targets, so there is none to list or to remove.
std::optional<HttpResponse> without_remote_targets(const Call& call) {
  HttpResponse reply;
  if (call.http.method == "DELETE" && call.key.ends_with("/remove-remote-target")) {
    reply.status = 204;
    return reply;
  }
  if (call.http.method != "GET" || !call.key.ends_with("/list-remote-targets")) return std::nullopt;
  reply.set("Content-Type", "application/json");
  reply.body = Blob::own("[]");
  return reply;
}

// The names and sizes of the nodes are not for every user.
ReplyTask answer_info(Call& call) {
  CO_TRY_STATUS(co_await identify_surely(call));
  const AskerRef asker = asker_of(call);
  if (!decide_service(*asker, "covey:GetStatus", "*").allowed() &&
      !(asker->who.terms && decide_service(*asker, "admin:ServerInfo", "*").allowed()))
    co_return s3_error(S3Code::kAccessDenied,
                       "This key needs a policy that allows covey:GetStatus. On one of the "
                       "cluster's boxes, as root, `covey status` does it without a key.");
  HttpResponse reply;
  reply.set("Content-Type", "application/json");
  reply.body = Blob::own(call.gateway.settings().minio_info());
  co_return reply;
}

}  // namespace

Task<Result<std::optional<HttpResponse>>> answer_minio_admin(Call& call) {
  if (call.key.empty())
    for (const Deed& deed : kBucketDeeds)
      if (call.has(deed.asked)) co_return refusal_with(deed.instead);
  if (!is_for_minio(call)) co_return std::optional<HttpResponse>();
  auto bucket = co_await call.store().buckets().find(call.bucket_name, call.soon());
  if (!bucket.is(ErrorCode::kNoSuchBucket)) co_return std::optional<HttpResponse>();
  if (auto reply = without_remote_targets(call)) co_return std::move(reply);
  call.for_minio_admin = true;
  if (call.http.method == "GET" && call.key.ends_with("/info") && call.key.starts_with("admin/v") &&
      std::ranges::count(call.key, '/') == 2 && call.gateway.settings().minio_info) {
    CO_TRY(HttpResponse info, co_await answer_info(call));
    co_return std::optional(std::move(info));
  }
  const auto deed = std::find_if(std::begin(kDeeds), std::end(kDeeds), [&call](const Deed& one) {
    return call.key.find(one.asked) != std::string::npos;
  });
  co_return refusal_with(deed == std::end(kDeeds) ? "" : deed->instead);
}

std::optional<HttpResponse> minio_admin_reply(const Call& call, const Error& error) {
  if (!call.for_minio_admin) return std::nullopt;
  const S3Code answer = answer_of(error, false);
  const S3CodeRow& code = describe(answer);
  std::string text = "{\"Code\":";
  append_json_string(text, code.name);
  text += ",\"Message\":";
  append_json_string(text, client_message(error, answer));
  HttpResponse reply;
  reply.status = code.status;
  reply.set("Content-Type", "application/json");
  reply.body = Blob::own(text + "}");
  return reply;
}

}  // namespace covey
