#include "s3gw/ops/minio_admin.h"

#include <algorithm>
#include <cstring>

namespace covey {
namespace {

struct Deed {
  std::string_view asked;  // stands in the path
  std::string_view instead;
};

// The first that fits counts.
constexpr Deed kDeeds[] = {
    {"kms/", "`covey kms list`, `create` or `rotate`"},
    {"site-replication", "`covey link accept` and `covey link add --mirror --users`"},
    {"remote-target", "`covey link add NAME URL --bucket BUCKET` or `covey link set`"},
    {"replication/", "`covey link status` or `covey link check`"},
    {"quota", "`covey bucket quota BUCKET --bytes 10G`"},
    {"idp", "`aws iam create-open-id-connect-provider` and a role"},
    {"trace", "`covey trace`"},
    {"log", "`journalctl -u covey`"},
    {"heal", "`covey repair status` or `covey repair start`"},
    {"service", "`systemctl restart covey`"},
    // The body, which names the setting, is encrypted.
    {"config",
     "covey.toml (see `man covey.toml`), or `covey event target add` for notify_* settings"},
    {"decommission", "`covey node drain NODE`"},
    {"rebalance", "`covey layout plan` and `covey layout apply`"},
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

constexpr std::string_view kRefusal = "Covey does not implement this part of the MinIO admin API.";

bool is_for_minio(const Call& call) {
  return call.bucket_name == "minio" &&
         (call.key.starts_with("admin/") || call.key.starts_with("kms/"));
}

std::unexpected<Error> refusal_with(std::string_view command) {
  const std::string instead = command.empty() ? "run `covey --help` to list the available commands"
                                              : "use " + std::string(command);
  return s3_error(S3Code::kNotImplemented,
                  std::string(kRefusal) + " As root on a Covey node, " + instead + ".");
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
  if (auto* api = call.gateway.settings().minio_admin; api && call.key.starts_with("admin/v")) {
    std::string operation = call.key.substr(call.key.find('/', strlen("admin/")) + 1);
    CO_TRY(std::optional<HttpResponse> served, co_await api->serve(call, std::move(operation)));
    if (served) co_return std::move(served);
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
