#include "tests/sim/cluster/restore_load.h"

namespace covey::sim {
namespace {

using namespace std::chrono_literals;

constexpr Duration kRestoreCall = 10s;
constexpr Duration kRestoredWithin = 5min;
constexpr size_t kRestoreKeys = 12;

}  // namespace

Task<Status> RestoreLoad::write(At at, std::string key, bool deletes) {
  const TimePoint deadline = at->clock().after(kRestoreCall);
  if (deletes) {
    DeleteRequest request{source_, key, "owner"};
    CO_TRY(const auto done, co_await at->objects().remove(std::move(request), deadline));
    now_.erase(key), versions_.insert(done.version_id);
    co_return Status();
  }
  const Chunk chunk{++last_write_, 0, rng_.below(rng_.chance(0.4) ? 40'000 : kInlineBytesMax)};
  PutRequest request;
  request.bucket = source_, request.key = key;
  ChunkSource body(chunk);
  CO_TRY(const auto done, co_await at->objects().put(std::move(request), body, deadline));
  now_[key] = chunk, versions_.insert(done.version_id);
  co_return Status();
}

Task<Status> RestoreLoad::set_up() {
  const At at = world_.pick(rng_);
  if (!at) co_return fail(ErrorCode::kUnavailable);
  NewBucket wanted{"ruined", "owner", "us-east-1"};
  if (rng_.chance(0.3)) {
    NewBucket other{"restored", "owner", "us-east-1"};
    CO_TRY(other_, co_await at->objects().buckets().create(std::move(other),
                                                           at->clock().after(kRestoreCall)));
    wish_.set_into(other_->name), wish_.set_into_id(std::string(other_->id.view()));
  }
  wanted.settings["versioning"] = versioning_name(Versioning::kEnabled);
  CO_TRY(source_, co_await at->objects().buckets().create(std::move(wanted),
                                                          at->clock().after(kRestoreCall)));
  wish_.set_bucket(source_->name), wish_.set_bucket_id(std::string(source_->id.view()));
  for (const bool ruins : {false, true}) {
    for (size_t i = 0; i < kRestoreKeys; ++i) {
      const std::string key = fmt::format("k{}", rng_.below(kRestoreKeys));
      CO_TRY_STATUS(co_await write(at, key, rng_.chance(ruins ? 0.4 : 0.15)));
    }
    co_await world_.loop.sleep(1s);
    wish_.set_began_ms(at->clock().wall_now().ms);
    if (!ruins) then_ = now_, wish_.set_to_ms(wish_.began_ms());
    co_await world_.loop.sleep(1s);
  }
  co_return Status();
}

Task<Status> RestoreLoad::start(At at) {
  Restorer& restorer = at->restorer();
  if (restorer.find(target()->name)) co_return Status();
  const Status begun = co_await restorer.start(wish_, at->clock().after(kRestoreCall));
  world_.trace.line("restore: start at n{}: {}", at->number(),
                    begun ? "ok" : to_string(begun.error()));
  co_return begun;
}

Task<void> RestoreLoad::run() {
  co_await world_.loop.sleep(std::chrono::milliseconds(rng_.below(3000)));
  if (const At at = world_.pick(rng_)) (void)co_await start(at);  // check() tries again
}

Task<Status> RestoreLoad::compare_body(At at, std::string key) {
  GetRequest request{target(), key};
  CO_TRY(const GetResult got,
         co_await at->objects().get(std::move(request), at->clock().after(kRestoreCall)));
  ChunkCheck check(std::vector<Chunk>(1, then_.at(key)));
  for (;;) {
    CO_TRY(const Blob piece, co_await got.body->next());
    if (piece.empty() && check.complete()) co_return Status();
    if (piece.empty() || !check.take(piece.view()))
      co_return fail(ErrorCode::kCorrupt, key + " has wrong bytes");
  }
}

Task<Status> RestoreLoad::compare(At at) {
  CO_TRY_STATUS(co_await start(at));
  const auto restore = at->restorer().find(target()->name);
  if (!restore || restore->is_running()) co_return fail(ErrorCode::kTimeout, "it does not end");
  const rows::RestoreProgressRow& done = restore->progress;
  if (done.lost() + done.changed() + done.failed() > 0 || !done.error().empty())
    co_return fail(ErrorCode::kCorrupt, "it has left keys out: " + done.ShortDebugString());
  ListRequest current{target()};
  CO_TRY(const ListResult listed,
         co_await at->objects().list(std::move(current), at->clock().after(kRestoreCall)));
  if (listed.objects.size() != then_.size())
    co_return fail(ErrorCode::kCorrupt,
                   fmt::format("{} keys, and {} then", listed.objects.size(), then_.size()));
  for (const auto& [key, chunk] : then_) {
    CO_TRY_STATUS(co_await compare_body(at, key));
  }
  ListVersionsRequest all{source_};
  CO_TRY(const auto history,
         co_await at->objects().list_versions(std::move(all), at->clock().after(kRestoreCall)));
  std::set<std::string> missing = versions_;
  for (const ListedVersion& version : history.versions) missing.erase(version.version_id);
  if (!missing.empty())
    co_return fail(ErrorCode::kCorrupt, "a version has gone: " + *missing.begin());
  if (history.versions.size() > versions_.size() + (other_ ? 0 : kRestoreKeys))
    co_return fail(ErrorCode::kCorrupt, "a key was restored twice");
  co_return Status();
}

void RestoreLoad::check() {
  Status same = fail(ErrorCode::kUnavailable, "no node serves");
  for (const TimePoint until = world_.loop.after(kRestoredWithin); world_.loop.now() < until;) {
    if (const At at = world_.pick(rng_)) same = world_.loop.run(compare(at));
    if (same || same.is(ErrorCode::kCorrupt)) break;
    world_.loop.run_for(2s);
  }
  if (!same) world_.complain("restore: " + to_string(same.error()));
}

}  // namespace covey::sim
