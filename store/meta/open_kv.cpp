#include "store/meta/open_kv.h"

#include <utility>

#include "base/core/human.h"
#include "base/core/log.h"
#include "store/meta/kv_store.h"
#include "store/meta/lmdb_check.h"
#include "store/meta/lmdb_target.h"
#include "store/meta/lmdb_thread.h"

namespace covey {
namespace {

// A KvStore that owns its LMDB. The bases are destroyed in reverse: store, LMDB, threads.
struct LocalParts {
  explicit LocalParts(Loop& loop) : thread(loop), loaders(loop, kColdReadsAtOnce) {}
  LmdbThread thread, loaders;
  std::unique_ptr<Lmdb> lmdb;
};

class LocalKv final : private std::unique_ptr<LocalParts>, public KvStore {
 public:
  LocalKv(KvOptions options, Runtime runtime, std::unique_ptr<LocalParts> parts)
      : std::unique_ptr<LocalParts>(std::move(parts)),
        KvStore(std::move(options), runtime, *(*this)->lmdb) {}
  Lmdb& lmdb() { return *(*this)->lmdb; }
  RowSpace space() {
    RowSpace space = lmdb().space();
    space.used_bytes += unfolded_bytes();
    return space;
  }
};

}  // namespace

RowSpace space_of(Kv& kv) { return static_cast<LocalKv&>(kv).space(); }

Lmdb& lmdb_of(Kv& kv) { return static_cast<LocalKv&>(kv).lmdb(); }

Task<Result<std::unique_ptr<Kv>>> open_kv(KvOptions options, Runtime runtime, FoldTarget& target) {
  auto store = std::make_unique<KvStore>(std::move(options), runtime, target);
  Status opened = co_await store->open();
  if (!opened) {
    co_await store->close();
    co_return std::unexpected<Error>(opened.error());
  }
  std::unique_ptr<Kv> kv = std::move(store);
  co_return std::move(kv);
}

namespace {

constexpr Duration kCheckWorthTelling = std::chrono::seconds(1);

Task<Status> check_file(std::string file, Runtime runtime, Pool& thread) {
  const TimePoint began = runtime.clock.now();
  auto work = [file] { return check_lmdb_file(file); };
  auto checked = co_await thread.run(std::move(work));
  if (checked.is(ErrorCode::kNotFound)) co_return Status();
  if (!checked) co_return std::unexpected<Error>(checked.error());
  const Duration took = runtime.clock.now() - began;
  if (took >= kCheckWorthTelling)
    log_info("metadata check passed: {}, {} MiB read in {} ms", human_count(checked->rows, "row"),
             checked->bytes / kMiB, ms_of(took));
  co_return Status();
}

}  // namespace

Task<Result<std::unique_ptr<Kv>>> open_local_kv(KvOptions options, Runtime runtime) {
  auto parts = std::make_unique<LocalParts>(runtime.loop);
  if (options.check) {
    CO_TRY_STATUS(co_await check_file(options.dir + "/meta.mdb", runtime, parts->thread));
  }
  LmdbOptions lmdb_options;
  lmdb_options.check_as_read = options.check_as_read;
  lmdb_options.begins_small = options.begins_small;
  lmdb_options.loaders = &parts->loaders;
  CO_TRY(parts->lmdb, Lmdb::open(options.dir + "/meta.mdb", lmdb_options, parts->thread));
  auto store = std::make_unique<LocalKv>(std::move(options), runtime, std::move(parts));
  Status opened = co_await store->open();
  if (!opened) {
    co_await store->close();
    co_return std::unexpected<Error>(opened.error());
  }
  std::unique_ptr<Kv> kv = std::move(store);
  co_return std::move(kv);
}

}  // namespace covey
