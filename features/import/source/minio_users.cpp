#include "features/import/source/minio_users.h"

#include "base/async/scope.h"
#include "base/async/together.h"
#include "features/import/source/minio_plan.h"
#include "store/objects/users/accounts.h"
#include "store/objects/users/key_terms.h"

namespace covey {
namespace {

// "TABLE/KEY" -> the id of the import that has brought that row.
constexpr char kBroughtTable[] = "from-import";
constexpr Duration kUserWriteWithin = std::chrono::seconds(10);
constexpr size_t kUserWritesAtOnce = 16;
constexpr int kUserPlansMax = 3;

std::string brought_row(const SyncedKey& key) { return key.first + "/" + key.second; }

Task<Result<MinioExport>> fetch_minio_export(Runtime runtime, S3Client& client) {
  S3Call call;
  call.bucket = "minio";
  call.key = "admin/v3/export-iam";
  call.answer_bytes_max = kMinioExportBytesMax;
  auto reply = co_await client.call(std::move(call));
  if (reply) {
    auto read = [archive = std::move(reply->body)] { return read_minio_export(archive); };
    co_return co_await runtime.cpu.run(std::move(read));
  }
  const int status = refusal_of(reply.error()).status;
  if (status == 403)
    co_return fail(ErrorCode::kDenied,
                   "MinIO denied this key access to its users. Use the MinIO root credentials "
                   "(MINIO_ROOT_USER), or import with --no-users");
  if ((status >= 400 && status < 500 && status != 429) || status == 501)
    co_return fail(ErrorCode::kInvalid,
                   "the source store cannot export its users, which requires MinIO from mid-2022 "
                   "or later. Import with --no-users, or use covey import s3");
  if (reply.error().message.find("empty actions") != std::string::npos)
    co_return fail(ErrorCode::kInvalid,
                   "this MinIO release cannot export its users because a policy uses NotAction. "
                   "Rewrite that policy with Action, or import with --no-users");
  co_return std::unexpected<Error>(std::move(reply).error());
}

Task<Result<UsersHere>> read_users_here(Runtime runtime, Accounts& accounts,
                                        std::string import_id) {
  ControlTables& tables = accounts.tables();
  CO_TRY_STATUS(co_await tables.confirm(runtime.clock.after(kUserWriteWithin)));
  UsersHere here{read_user_rows(tables, accounts.users(), {})};
  for (const auto& [row, id] : tables.list(kBroughtTable)) {
    const size_t slash = row.find('/');
    if (id == import_id) here.brought.emplace(row.substr(0, slash), row.substr(slash + 1));
  }
  co_return here;
}

// Makes the rows of one import equal to the wanted ones.
class ImportedUserWriter {
 public:
  ImportedUserWriter(Runtime runtime, Accounts& accounts, std::string import_id,
                     const UsersHere& here)
      : runtime_(runtime), accounts_(accounts), import_id_(std::move(import_id)), here_(here) {}

  // Keys go first and come last, so no key works with half of its policies. `wanted` outlives the
  // task. Errors: kConflict (a row is no longer as in `here`).
  Task<Status> write(const SyncedRows& wanted) {
    std::vector<Change> lost_keys, rights, lost_rights, keys;
    for (const SyncedKey& key : here_.brought)
      if (!wanted.contains(key))
        (key.first == kSyncedKeys ? lost_keys : lost_rights).push_back({key});
    for (const auto& [key, row] : wanted) {
      const auto known = here_.rows.find(key);
      if (known == here_.rows.end() || (known->second != row && here_.brought.contains(key)))
        (key.first == kSyncedKeys ? keys : rights).push_back({key, row.value});
    }
    CO_TRY_STATUS(co_await write_all(std::move(lost_keys)));
    CO_TRY_STATUS(co_await write_all(std::move(rights)));
    CO_TRY_STATUS(co_await write_all(std::move(lost_rights)));
    co_return co_await write_all(std::move(keys));
  }

 private:
  struct Change {
    SyncedKey key;
    std::optional<std::string> value;  // nullopt removes the row
  };

  TimePoint soon() const { return runtime_.clock.after(kUserWriteWithin); }

  // The mark is there whenever the row is, so a run that fails halfway leaves no row behind.
  Task<Status> write_one(Change change) {
    ControlTables& tables = accounts_.tables();
    const std::string mark = brought_row(change.key);
    if (change.value) {
      const bool is_new_mark = tables.get(kBroughtTable, mark) != import_id_;
      if (is_new_mark) {
        CO_TRY_STATUS(co_await tables.put(kBroughtTable, mark, import_id_, soon()));
      }
      const Status done =
          co_await write_user_row(accounts_, here_.rows, change.key, change.value, soon());
      // An operator has created the row meanwhile, so it is not the import's.
      if (done.is(ErrorCode::kConflict) && is_new_mark && !here_.rows.contains(change.key)) {
        CO_TRY_STATUS(co_await tables.remove(kBroughtTable, mark, soon()));
      }
      co_return done;
    }
    // An operator may have made a key in the place of one that was brought.
    const auto key =
        change.key.first == kSyncedKeys ? accounts_.users().find(change.key.second) : std::nullopt;
    if (!key || is_from_minio(key->terms)) {
      CO_TRY_STATUS(
          co_await write_user_row(accounts_, here_.rows, change.key, std::nullopt, soon()));
    }
    co_return co_await tables.remove(kBroughtTable, mark, soon());
  }

  Task<Status> write_all(std::vector<Change> changes) {
    auto one = [&](size_t i) { return write_one(std::move(changes[i])); };
    co_return co_await for_each_at_once(runtime_.loop, changes.size(), kUserWritesAtOnce, one);
  }

  Runtime runtime_;
  Accounts& accounts_;
  std::string import_id_;
  const UsersHere& here_;
};

}  // namespace

Task<Result<MinioExport>> MinioUsers::read_users_there(MinioExpiries::Extent extent) {
  CO_TRY(MinioExport minio, co_await fetch_minio_export(runtime_, client_));
  CO_TRY_STATUS(co_await expiries_.fill(minio, extent));
  co_return minio;
}

Task<Result<MinioUsersSurvey>> MinioUsers::survey() {
  CO_TRY(const MinioExport minio, co_await read_users_there(MinioExpiries::Extent::kQuick));
  CO_TRY(const UsersHere here, co_await read_users_here(runtime_, accounts_, import_.id()));
  CO_TRY(MinioPlan plan, plan_minio_users(minio, import_, here, runtime_.clock.wall_now()));
  co_return std::move(plan.survey);
}

Task<Result<std::string>> MinioUsers::bring(MinioExpiries::Extent extent) {
  CO_TRY(const MinioExport minio, co_await read_users_there(extent));
  for (int attempt = 1;; ++attempt) {
    CO_TRY(const UsersHere here, co_await read_users_here(runtime_, accounts_, import_.id()));
    CO_TRY(const MinioPlan plan, plan_minio_users(minio, import_, here, runtime_.clock.wall_now()));
    ImportedUserWriter writer(runtime_, accounts_, import_.id(), here);
    const Status done = co_await writer.write(plan.wanted);
    if (done) co_return plan.root;
    if (!done.is(ErrorCode::kConflict) || attempt == kUserPlansMax)
      co_return std::unexpected(done.error());
  }
}

Task<Status> remove_minio_users(Runtime runtime, Accounts& accounts, std::string import_id) {
  CO_TRY(const UsersHere here, co_await read_users_here(runtime, accounts, import_id));
  const SyncedRows none;
  ImportedUserWriter writer(runtime, accounts, std::move(import_id), here);
  co_return co_await writer.write(none);
}

}  // namespace covey
