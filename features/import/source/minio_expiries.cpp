#include "features/import/source/minio_expiries.h"

#include <fmt/format.h>

#include <set>

#include "features/import/source/minio_cipher.h"
#include "features/import/source/minio_json.h"

namespace covey {
namespace {

constexpr Duration kExpiriesAskedFor = std::chrono::seconds(2);
constexpr Duration kExpiriesKeptFor = std::chrono::minutes(15);

}  // namespace

Task<Result<nlohmann::json>> MinioExpiries::ask(std::string question, std::string field,
                                                std::string value) {
  S3Call call;
  call.bucket = "minio";
  call.key = "admin/v3/" + question;
  call.query.emplace_back(std::move(field), std::move(value));
  CO_TRY(S3Reply reply, co_await client_.call(std::move(call)));
  auto read = [secret = secret_, answer = std::move(reply.body)] {
    return parse_foreign(decrypt_minio_message(secret, answer).value_or(""));
  };
  co_return co_await runtime_.cpu.run(std::move(read));
}

Task<bool> MinioExpiries::ask_user(const MinioExport& minio, std::string user) {
  const Result<nlohmann::json> list = co_await ask("list-service-accounts", "user", user);
  if (!list) co_return false;
  bool has_dates = false;
  for (const nlohmann::json& listed : foreign_field(*list, "accounts")) {
    const auto account = minio.service_accounts.find(json_text(listed, "accessKey"));
    const nlohmann::json& date = foreign_field(listed, "expiration");
    if (account == minio.service_accounts.end() || date.is_null()) continue;
    answers_[account->first] = {account->second.secret, minio_expiry(date), runtime_.clock.now()};
    has_dates = true;
  }
  co_return has_dates;
}

Task<Status> MinioExpiries::ask_account(std::string name, MinioExport::ServiceAccount account) {
  const Result<nlohmann::json> info = co_await ask("info-service-account", "accessKey", name);
  if (info.is(ErrorCode::kCancelled)) co_return std::unexpected(info.error());
  if (!info || json_text(*info, "parentUser") != account.parent)
    co_return fail(
        ErrorCode::kInvalid,
        fmt::format(
            "cannot get the expiration time of service account {0} from MinIO ({1}). Try again, "
            "check `mc admin user svcacct info ALIAS {0}`, or import with --no-users",
            foreign_name(name), info ? "invalid response" : info.error().message));
  // This answer has the field only if the account expires.
  const nlohmann::json& date = foreign_field(*info, "expiration");
  answers_[name] = {account.secret, date.is_null() ? WallTime{} : minio_expiry(date),
                    runtime_.clock.now()};
  co_return Status();
}

Task<Status> MinioExpiries::fill(MinioExport& minio, Extent extent) {
  const TimePoint began = runtime_.clock.now();
  std::erase_if(answers_, [&](const auto& known) {
    const auto account = minio.service_accounts.find(known.first);
    return account == minio.service_accounts.end() ||
           account->second.secret != known.second.secret ||
           known.second.at + kExpiriesKeptFor < began;
  });
  std::set<std::string> asked_users;
  bool lists_have_dates = true;
  for (auto& [name, account] : minio.service_accounts) {
    if (!account.lacks_expiry || !account.enabled) continue;
    if (account.parent != root_ && !minio.users.contains(account.parent)) continue;
    const bool has_time = runtime_.clock.now() < began + kExpiriesAskedFor;
    auto is_due = [&, &name = name] {
      const auto known = answers_.find(name);
      if (known == answers_.end()) return has_time || extent == Extent::kAll;
      return has_time && known->second.at < began;
    };
    if (is_due() && lists_have_dates && asked_users.insert(account.parent).second) {
      lists_have_dates = co_await ask_user(minio, account.parent);
    }
    if (is_due()) {
      CO_TRY_STATUS(co_await ask_account(name, account));
    }
    if (const auto known = answers_.find(name); known != answers_.end())
      account.ends = known->second.ends, account.lacks_expiry = false;
  }
  co_return Status();
}

}  // namespace covey
