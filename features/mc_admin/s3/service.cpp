#include "features/mc_admin/s3/service.h"

#include <fmt/format.h>

#include <algorithm>

#include "features/import/source/minio_cipher.h"
#include "features/import/source/minio_json.h"
#include "features/mc_admin/s3/mc_call.h"
#include "proto/protocol.h"
#include "s3gw/access/minio_rules.h"
#include "s3gw/ops/text.h"

namespace covey {
namespace {

constexpr size_t kMcBodyBytesMax = 64 * kKiB;
constexpr size_t kMcWaitingMax = 32;  // for the derivation of a key
constexpr Route kMcRoute = {"MinioAdmin"};

enum McEncrypted : unsigned { kMcPlain = 0, kMcRequest = 1, kMcAnswer = 2, kMcBoth = 3 };
struct McOperation {
  std::string_view method, name;
  McReply (*run)(McCall&);
  unsigned encrypted = kMcPlain;
  int status = 200;  // clients insist on theirs
};
constexpr McOperation kMcOperations[] = {
    {"PUT", "add-user", mc_add_user, kMcRequest},
    {"DELETE", "remove-user", mc_remove_user},
    {"PUT", "set-user-status", mc_set_user_status},
    {"GET", "user-info", mc_user_info},
    {"GET", "list-users", mc_list_users, kMcAnswer},
    {"PUT", "update-group-members", mc_update_group},
    {"PUT", "set-group-status", mc_set_group_status},
    {"GET", "group", mc_group_info},
    {"GET", "groups", mc_list_groups},
    {"PUT", "add-canned-policy", mc_add_policy},
    {"DELETE", "remove-canned-policy", mc_remove_policy},
    {"GET", "info-canned-policy", mc_policy_info},
    {"GET", "list-canned-policies", mc_list_policies},
    {"POST", "idp/builtin/policy/attach", mc_attach_policies, kMcBoth},
    {"POST", "idp/builtin/policy/detach", mc_detach_policies, kMcBoth},
    {"PUT", "set-user-or-group-policy", mc_set_policies},
    {"GET", "idp/builtin/policy-entities", mc_policy_entities, kMcAnswer},
    {"PUT", "add-service-account", mc_add_service_account, kMcBoth},
    {"POST", "update-service-account", mc_update_service_account, kMcRequest, 204},
    {"DELETE", "delete-service-account", mc_delete_service_account, kMcPlain, 204},
    {"GET", "info-service-account", mc_service_account_info, kMcAnswer},
    {"GET", "info-access-key", mc_service_account_info, kMcAnswer},
    {"GET", "list-service-accounts", mc_list_service_accounts, kMcAnswer},
    {"GET", "list-access-keys-bulk", mc_list_access_keys, kMcAnswer},
};

// A disconnected site can still disable users and revoke service accounts.
constexpr std::string_view kMcRevocations =
    "set-user-status set-group-status update-service-account delete-service-account";

std::string mc_text(const McJson& json) {
  return json.is_null() ? "" : json.dump(-1, ' ', false, McJson::error_handler_t::replace);
}

HttpResponse mc_response(int status, std::string body) {
  HttpResponse reply;
  reply.status = status;
  reply.set("Content-Type", "application/json");
  reply.body = Blob::own(std::move(body));
  return reply;
}

// Whom or what the request is about, for the audit log.
std::string mc_subject(const McCall& mc) {
  std::string text;
  for (const char* name : {"accessKey", "name", "group", "user", "targetUser", "userOrGroup",
                           "policyName", "policies", "members", "status"}) {
    std::vector<std::string> values = foreign_texts(foreign_field(mc.body, name));
    if (mc.call.has(name)) values = mc.params(name);
    if (const std::string all = joined(values, ","); !all.empty())
      text += fmt::format(" {}={}", name, foreign_name(all));
  }
  return text;
}

class McAdmin final : public MinioAdminApi {
 public:
  McAdmin(SizeBook& sizes, std::function<std::string()> info)
      : sizes_(sizes), info_(std::move(info)) {}

  Task<Result<std::optional<HttpResponse>>> serve(Call& call, std::string name) override {
    const auto* operation = std::ranges::find(kMcOperations, name, &McOperation::name);
    const bool of_users = operation != std::end(kMcOperations);
    const bool of_cluster = name == "info" || name == "datausageinfo";
    if ((!of_users && !of_cluster) || call.http.method != (of_users ? operation->method : "GET"))
      co_return std::optional<HttpResponse>();
    call.route = kMcRoute;
    call.changes_iam = !call.only_reads();
    CO_TRY_STATUS(co_await identify_surely(call));
    call.asker = asker_of(call);
    ReplyTask work = of_users ? run(call, *operation) : name == "info" ? info(call) : usage(call);
    Result<HttpResponse> reply = co_await std::move(work);
    if (reply) co_return std::optional(std::move(*reply));
    const Error& error = reply.error();
    if (!error.detail.starts_with(kMcCodePrefix)) co_return std::unexpected<Error>(error);
    call.log_reason += ": " + error.message;
    McJson failure;
    failure["Code"] = error.detail, failure["Message"] = error.message;
    const int status = error.code == ErrorCode::kNotFound ? 404 : 400;
    co_return std::optional(mc_response(status, mc_text(failure)));
  }

 private:
  using Crypt = std::function<std::optional<std::string>()>;

  // The names and sizes of the nodes are not for every user.
  ReplyTask info(Call& call) {
    const Asker& asker = *call.asker;
    if (!decide_service(asker, "covey:GetStatus", "*").allowed() &&
        !(asker.who.terms && decide_service(asker, "admin:ServerInfo", "*").allowed()))
      co_return s3_error(S3Code::kAccessDenied,
                         "This key needs a policy that allows covey:GetStatus. Alternatively, run "
                         "`covey status` as root on any node.");
    co_return mc_response(200, info_());
  }

  // Of the buckets that the sender may list.
  ReplyTask usage(Call& call) {
    if (call.who.identity.anonymous) co_return s3_error(S3Code::kAccessDenied);
    CO_TRY(const SizesRef sizes, co_await sizes_.fresh(call.soon()));
    McJson answer, buckets = McJson::object();
    Usage all;
    const Question lists{s3_action("s3:ListBucket")};
    for (const BucketRef& bucket : sizes->buckets) {
      if (!decide(*call.asker, lists, *bucket, nullptr).allowed()) continue;
      Usage holds = sizes->of(bucket->id);
      holds = {std::max<int64_t>(holds.objects, 0), std::max<int64_t>(holds.bytes, 0)};
      buckets[bucket->name]["size"] = holds.bytes;
      buckets[bucket->name]["objectsCount"] = holds.objects;
      all += holds;
    }
    answer["lastUpdate"] = iso8601(sizes->at), answer["bucketsCount"] = buckets.size();
    answer["objectsCount"] = all.objects, answer["objectsTotalSize"] = all.bytes;
    answer["bucketsUsageInfo"] = std::move(buckets);
    co_return mc_response(200, mc_text(answer));
  }

  static Task<Status> check_rights(Call& call) {
    const GatewaySettings& settings = call.gateway.settings();
    const char* action = call.only_reads() ? "covey:ListUsers" : "covey:ManageUsers";
    if (call.who.identity.anonymous || call.who.identity.session)
      co_return s3_error(S3Code::kAccessDenied,
                         "This operation does not accept temporary credentials. Sign the request "
                         "with an access key.");
    if (!decide_service(*call.asker, action, "*").allowed())
      co_return s3_error(S3Code::kAccessDenied,
                         fmt::format("This key needs a policy that allows {}. To grant it, run "
                                     "`covey user policy put USER covey-admin` on any node.",
                                     action));
    if (settings.level && settings.level() < kImportLevel)
      co_return s3_error(
          S3Code::kNotImplemented,
          "Some nodes are running an older release. Upgrade them, then wait 10 minutes.");
    co_return Status();
  }

  ReplyTask run(Call& call, const McOperation& operation) {
    CO_TRY_STATUS(co_await check_rights(call));
    Accounts& accounts = *call.gateway.settings().accounts;
    const std::optional<AccessKey> key = accounts.users().find(call.who.identity.access_key);
    if (!key) co_return s3_error(S3Code::kInvalidAccessKeyId);
    const std::string_view root = minio_root_of(call.who.identity);
    McCall mc{call, accounts, std::string(root.empty() ? call.user() : root), {}};
    if (!call.only_reads()) {
      CO_TRY(std::string body,
             co_await read_small_body(call.http, call.who, kMcBodyBytesMax, call.runtime().cpu));
      if (operation.encrypted & kMcRequest) {
        Crypt work = [secret = key->secret_key, body] {
          return decrypt_minio_message(secret, body);
        };
        CO_TRY(const std::optional<std::string> plain, co_await crypt(call, std::move(work)));
        if (!plain)
          co_return mc_invalid("The request body is not encrypted with the caller's secret key.");
        body = *plain;
      }
      mc.body = parse_foreign(body);
    }
    call.log_reason = std::string(operation.name) + mc_subject(mc);
    const Status current = co_await accounts.users().confirm(call.soon());
    if (!current && !has_word(kMcRevocations, operation.name))
      co_return std::unexpected(current.error());
    Result<McJson> done = co_await operation.run(mc);
    CO_TRY_STATUS(current);  // only a revocation has taken effect
    // Each operation has checked first. Clients repeat it after a conflict, and then see the
    // winner.
    const bool lost_race = done.is(ErrorCode::kAlreadyExists) || done.is(ErrorCode::kNotFound);
    if (lost_race && done.error().detail.empty()) co_return concurrent_change();
    CO_TRY(const McJson answer, std::move(done));
    std::string text = mc_text(answer);
    if (operation.encrypted & kMcAnswer) {
      std::string head(kMinioHeadBytes, '\0');
      for (char& c : head) c = static_cast<char>(call.runtime().rng.next());  // unique, not secret
      Crypt work = [secret = key->secret_key, text, head] {
        return encrypt_minio_message(secret, text, head);
      };
      CO_TRY(const std::optional<std::string> message, co_await crypt(call, std::move(work)));
      if (!message) co_return s3_error(S3Code::kSlowDown);
      text = *message;
    }
    co_return mc_response(operation.status, std::move(text));
  }

  // One at a time, since each takes 64 MiB.
  Task<Result<std::optional<std::string>>> crypt(Call& call, Crypt work) {
    if (crypt_turn_.waiting() >= kMcWaitingMax) co_return s3_error(S3Code::kSlowDown);
    co_await crypt_turn_.acquire();
    std::optional<std::string> done = co_await call.runtime().cpu.run(std::move(work));
    crypt_turn_.release();
    co_return done;
  }

  SizeBook& sizes_;
  std::function<std::string()> info_;
  Semaphore crypt_turn_{1};
};

}  // namespace

std::unique_ptr<MinioAdminApi> make_mc_admin_api(SizeBook& sizes,
                                                 std::function<std::string()> info) {
  return std::make_unique<McAdmin>(sizes, std::move(info));
}

}  // namespace covey
