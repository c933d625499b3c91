#include "features/apply/admin/apply_at_start.h"

#include <unistd.h>

#include "base/async/scope.h"
#include "base/core/log.h"
#include "features/apply/file/load_file.h"
#include "features/apply/file/schema.h"
#include "peer/identity/private_file.h"

namespace covey {
namespace {

constexpr Duration kApplyAgainAfter = std::chrono::seconds(15);

Task<Status> apply_path(std::string path, const AdminRegistry& admin, Pool& cpu, Scope& scope) {
  const std::function<Result<api::ClusterFile>()> load = [path] { return load_cluster_file(path); };
  CO_TRY(const api::ClusterFile file, co_await cpu.run(load));
  api::FileSteps taken;
  do {
    CO_TRY(taken, co_await admin.ask(api::kApplyFile, file));
    for (const api::FileStep& step : taken.steps)
      log_info("{}: {} {}", path, step.action, entry_title(step.kind, step.name));
    if (!taken.failure.empty())
      co_return fail(ErrorCode::kUnavailable, path + ": " + taken.failure);
  } while (taken.left > 0 && !scope.stop_requested());
  for (const std::string& note : taken.notes) log_info("{}: {}", path, note);
  if (taken.left == 0) log_info("the cluster matches {}", path);
  co_return Status();
}

Task<Status> apply_again(Task<Status> attempt, std::shared_ptr<bool> done) {
  const Status applied = co_await std::move(attempt);
  *done = applied.has_value();
  co_return applied;
}

}  // namespace

Task<Status> apply_at_start(std::string path, std::string meta_dir, bool has_founded,
                            const AdminRegistry& admin, Pool& cpu, Jobs& jobs, Scope& scope) {
  const Status applied = co_await apply_path(path, admin, cpu, scope);
  const std::string refusal_note = meta_dir + "/first-start-refused";
  const bool is_new = ::unlink(refusal_note.c_str()) == 0 || has_founded;
  if (applied) co_return applied;
  if (is_new && (applied.is(ErrorCode::kInvalidArgument) || applied.is(ErrorCode::kInvalid))) {
    const auto buckets = co_await admin.ask(api::kListBuckets, api::Empty());
    auto is_empty = [](const api::Bucket& one) {
      return one.usage && one.usage->exact && one.usage->objects == 0;
    };
    if (buckets && std::ranges::all_of(*buckets, is_empty)) {
      (void)write_private(refusal_note, "");  // without it, the next start only warns
      co_return applied;
    }
  }
  log_warn("{}; the node is serving requests and will retry", applied.error().message);
  const auto done = std::make_shared<bool>(false);
  auto pass = [path, &admin, &cpu, done](Scope& of_job) {
    return apply_again(apply_path(path, admin, cpu, of_job), done);
  };
  jobs.start(scope, {.name = "apply",
                     .pass = pass,
                     .pause = every(kApplyAgainAfter),
                     .due = [done] { return !*done; },
                     .first_after = kApplyAgainAfter / 5,
                     .warns = true});
  co_return Status();
}

}  // namespace covey
