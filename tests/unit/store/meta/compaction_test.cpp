// The size of LMDB's file: it shrinks beside writes, and long readers hurry when they let it grow.
#include <fcntl.h>

#include <cstdio>
#include <filesystem>
#include <fstream>
#include <map>
#include <string>

#include "base/core/codec.h"
#include "store/meta/compactor.h"
#include "store/meta/lmdb_check.h"
#include "store/meta/lmdb_compaction.h"
#include "tests/unit/store/meta/helpers.h"
#include "tests/unit/store/meta/temp_dir.h"

using namespace covey;

static enum class RenameFault : uint8_t { kNone, kBefore, kAfter } rename_fault;

// Replaces the C library's function, so that a compaction's last step can fail as on a bad disk.
extern "C" int rename(const char* from, const char* to) noexcept {
  const bool fails =
      std::string_view(from).ends_with(".compact") && rename_fault != RenameFault::kNone;
  if (!fails) return ::renameat(AT_FDCWD, from, AT_FDCWD, to);
  if (rename_fault == RenameFault::kAfter) (void)::renameat(AT_FDCWD, from, AT_FDCWD, to);
  return errno = EIO, -1;
}

namespace {

constexpr uint64_t kSparseKeys = 6000;

// A file of about 25 MiB, of which a fifth is used. Every seventh key is too long for LMDB.
struct SparseFile {
  SparseFile() : rng(1), host(loop, rng, "node") {
    open();
    MemTable all, most;
    for (uint64_t n = 0; n < kSparseKeys; ++n) {
      set(all, n, std::string(3000, 'a'));
      if (n % 5 != 0) set(most, n, std::nullopt);
    }
    REQUIRE(loop.run(fold(std::move(all))).has_value());
    REQUIRE(loop.run(fold(std::move(most))).has_value());
  }
  void open() {
    lmdb.reset();
    auto opened = Lmdb::open(file, {.map_bytes = kMiB}, host.pool);
    REQUIRE(opened.has_value());
    lmdb = std::move(*opened);
  }
  void set(MemTable& table, uint64_t n, std::optional<std::string> value) {
    const std::string key = std::to_string(10000 + n) + std::string(n % 7 == 0 ? 1100 : 0, 'k');
    value ? void(model[key] = *value) : void(model.erase(key));
    table.set(key, std::move(value), 0);
  }
  Task<Status> fold(MemTable rows) {
    return lmdb->fold(std::make_shared<const MemTable>(std::move(rows)), {++sequence, 1});
  }
  Task<Status> change_some() {
    MemTable rows;
    for (int i = 0; i < 20; ++i) {
      const std::string value = std::to_string(rng.next());
      set(rows, rng.below(kSparseKeys), rng.chance(0.5) ? std::optional(value) : std::nullopt);
    }
    return fold(std::move(rows));
  }
  Task<void> keep_changing(const bool& stop) {
    while (!stop) EXPECT((co_await change_some()).has_value());
  }
  Status compact(LmdbCompaction::AfterStep after_step) {
    return loop.run(LmdbCompaction(*lmdb).run(std::move(after_step)));
  }
  void expect_whole() {
    std::map<std::string, std::string> found;
    auto cursor = lmdb->cursor();
    for (cursor->seek({}); cursor->valid(); cursor->next())
      found.emplace(cursor->key(), cursor->value());
    EXPECT(found == model);
    EXPECT((*lmdb->position())->sequence == sequence);
    EXPECT(check_lmdb_file(file).has_value());
    EXPECT(std::distance(std::filesystem::directory_iterator(dir.path()), {}) == 2);
  }
  uint64_t size() const { return std::filesystem::file_size(file); }

  SimLoop loop;
  SimRng rng;
  SimHost host;
  TempDir dir;
  const std::string file = dir.path() + "/meta.mdb";
  std::unique_ptr<Lmdb> lmdb;
  std::map<std::string, std::string> model;
  uint64_t sequence = 0;
};

Task<Status> step_ends_with(Status status) { co_return status; }
Task<Status> take_next_step(uint64_t /*bytes*/) { return step_ends_with({}); }

}  // namespace

TEST_CASE("a compaction shrinks the file, and keeps what is folded meanwhile") {
  SparseFile t;
  const uint64_t before = t.size(), folds = t.sequence;
  bool stop = false;
  Scope scope;
  scope.spawn(t.keep_changing(stop));
  EXPECT(t.compact(take_next_step).has_value());
  stop = true;
  t.loop.run(scope.join());
  EXPECT(t.sequence > folds + 4);
  EXPECT(t.size() < before / 3);
  t.expect_whole();
  REQUIRE(t.loop.run(t.change_some()).has_value());
  t.open();
  t.expect_whole();
}

TEST_CASE("the copy's pages are full, also if later rows are written meanwhile") {
  SparseFile t;
  MemTable small;
  for (uint64_t n = 0; n < 60000; ++n)
    if (n % 7 != 0) t.set(small, n, std::string(100, 's'));
  REQUIRE(t.loop.run(t.fold(std::move(small))).has_value());
  REQUIRE(t.compact(take_next_step).has_value());
  const uint64_t undisturbed = t.size();
  auto write_last_row = [&t](uint64_t) {
    MemTable last;
    t.set(last, 89998, "the last row");
    return t.fold(std::move(last));
  };
  REQUIRE(t.compact(write_last_row).has_value());
  EXPECT(t.size() < undisturbed / 20 * 21);
  t.expect_whole();
}

TEST_CASE("a compaction waits for a snapshot, and lets folds pass meanwhile") {
  SparseFile t;
  const uint64_t before = t.size();
  auto snapshot = t.lmdb->long_cursor();
  LmdbCompaction compaction(*t.lmdb);
  auto compact = [](LmdbCompaction& it) -> Task<void> {
    EXPECT((co_await it.run(take_next_step)).has_value());
  };
  Scope scope;
  scope.spawn(compact(compaction));
  t.loop.run_until_idle();
  EXPECT_FALSE(t.lmdb->wants_cursors_back());
  REQUIRE(t.loop.run(t.change_some()).has_value());
  EXPECT(t.size() >= before);
  snapshot.reset();
  t.loop.run(scope.join());
  EXPECT(t.size() < before / 3);
  t.expect_whole();
}

TEST_CASE("a file that is a link is not replaced") {
  SparseFile t;
  const TempDir other;
  t.lmdb.reset();
  std::filesystem::rename(t.file, other.path() + "/rows");
  std::filesystem::create_symlink(other.path() + "/rows", t.file);
  t.open();
  EXPECT(t.compact(take_next_step).is(ErrorCode::kInvalid));
  EXPECT(std::filesystem::is_symlink(t.file));
}

TEST_CASE("a compaction that is given up leaves the file as it was, and no copy") {
  SparseFile t;
  const uint64_t before = t.size();
  auto give_up = [](uint64_t) { return step_ends_with(fail(ErrorCode::kNoSpace)); };
  EXPECT(t.compact(give_up).is(ErrorCode::kNoSpace));
  EXPECT(t.size() == before);
  t.expect_whole();
  std::ofstream(t.file + ".compact") << "what a power cut has left";
  t.open();
  t.expect_whole();
}

TEST_CASE("a copy that lacks rows does not take the place of the file") {
  SparseFile t;
  const uint64_t before = t.size(), page_bytes = (*LmdbFile::open(t.file, {}))->state().page_bytes;
  std::fstream pages(t.file, std::ios::in | std::ios::out | std::ios::binary);
  for (uint64_t at = 2 * page_bytes; at < before; at += page_bytes) {
    char header[kLmdbPageHeaderBytes];
    pages.seekg(static_cast<std::streamoff>(at)).read(header, sizeof header);
    const bool is_leaf = load_native<uint16_t>(header + 10) == 2;
    if (!is_leaf || lmdb_node_count(header) < 8) continue;
    std::string one_less;
    Writer(one_less).u16(static_cast<uint16_t>(load_native<uint16_t>(header + 12) - 2));
    pages.seekp(static_cast<std::streamoff>(at + 12)).write(one_less.data(), 2);
  }
  pages.close();
  bool asks_for_check = false;
  Compactor compactor(t.host.runtime(), *t.lmdb, "/", {[&] { asks_for_check = true; }, nullptr});
  Scope scope;
  const Status done = t.loop.run(compactor.job().pass(scope));
  REQUIRE(done.is(ErrorCode::kCorrupt));
  EXPECT(asks_for_check);
  EXPECT(check_lmdb_file(t.file).is(ErrorCode::kCorrupt));
  EXPECT(done.error().message.find("but the scan found") != std::string::npos);
  EXPECT(t.size() == before);
}

TEST_CASE("a compaction that ends in doubt stops the node, and either file has all rows") {
  for (const RenameFault fault : {RenameFault::kBefore, RenameFault::kAfter}) {
    SparseFile t;
    const uint64_t before = t.size();
    bool stops = false;
    Compactor compactor(t.host.runtime(), *t.lmdb, "/",
                        {nullptr, [&](const Error&) { stops = true; }});
    Scope scope;
    rename_fault = fault;
    EXPECT(t.loop.run(compactor.job().pass(scope)).is(ErrorCode::kIo));
    rename_fault = RenameFault::kNone;
    EXPECT(stops);
    EXPECT((t.size() < before) == (fault == RenameFault::kAfter));
    // A fold would let the journal drop rows that the next start might not find.
    EXPECT_FALSE(t.loop.run(t.fold({})).has_value());
    --t.sequence;
    t.open();
    t.expect_whole();
  }
}

TEST_CASE("a file is compacted when half of it is unused, unless that is little") {
  EXPECT(is_worth_compacting({.used_bytes = 6 * kGiB, .reusable_bytes = 10 * kGiB}));
  EXPECT(is_worth_compacting({.used_bytes = kMiB, .reusable_bytes = 128 * kMiB}));
  EXPECT_FALSE(is_worth_compacting({.used_bytes = 6 * kGiB, .reusable_bytes = 5 * kGiB}));
  EXPECT_FALSE(is_worth_compacting({.used_bytes = kMiB, .reusable_bytes = 100 * kMiB}));
}

TEST_CASE("a long reader hurries only while the file grows because of it") {
  SparseFile t;
  REQUIRE(t.compact(take_next_step).has_value());
  const auto cursor = t.lmdb->long_cursor();
  EXPECT_FALSE(t.lmdb->wants_haste(0));
  for (int i = 0; i < 10; ++i) REQUIRE(t.loop.run(t.change_some()).has_value());
  EXPECT(t.lmdb->wants_haste(kMiB));
  EXPECT_FALSE(t.lmdb->wants_haste(kGiB));
}
