// LMDB alone: damage in its file, snapshots.
#include <cstdio>
#include <fstream>
#include <iterator>
#include <map>
#include <string>

#include "store/meta/lmdb_check.h"
#include "store/meta/lmdb_target.h"
#include "store/meta/snapshot_file.h"
#include "tests/unit/store/meta/helpers.h"
#include "tests/unit/store/meta/temp_dir.h"

using namespace covey;

namespace {

struct LmdbFixture {
  LmdbFixture() : rng(1), host(loop, rng, "node") {}
  std::unique_ptr<Lmdb> open(const std::string& file) {
    auto lmdb = Lmdb::open(file, LmdbOptions{}, host.pool);
    REQUIRE(lmdb.has_value());
    return std::move(*lmdb);
  }
  void fold(Lmdb& lmdb, MemTable rows) {
    auto table = std::make_shared<const MemTable>(std::move(rows));
    REQUIRE(loop.run(lmdb.fold(table, FoldPosition{7, 3})).has_value());
  }
  SimLoop loop;
  SimRng rng;
  SimHost host;
  TempDir dir;
};

// Flips a bit in every copy of `text` in the file.
int damage(const std::string& file, const std::string& text, size_t at) {
  std::fstream f(file, std::ios::in | std::ios::out | std::ios::binary);
  std::string bytes((std::istreambuf_iterator<char>(f)), {});
  f.clear();
  int found = 0;
  for (size_t p = bytes.find(text); p != std::string::npos; p = bytes.find(text, p + 1), ++found) {
    f.seekp(static_cast<std::streamoff>(p + at));
    f.put(static_cast<char>(bytes[p + at] ^ 1));
  }
  return found;
}

MemTable thousand_rows() {
  MemTable rows;
  for (int n = 0; n < 1000; ++n)
    rows.set("key-" + std::to_string(10000 + n), "value-" + std::to_string(n) + "-end", 1);
  return rows;
}

}  // namespace

TEST_CASE("a look-up that is repeated sees each fold") {
  LmdbFixture t;
  auto lmdb = t.open(t.dir.path() + "/meta.mdb");
  using Value = std::optional<std::string>;
  for (const Value& value : {Value(), Value("first"), Value(""), Value("second"), Value()}) {
    MemTable rows = thousand_rows();
    rows.set("fence", value, 2);
    t.fold(*lmdb, std::move(rows));
    for (int n = 0; n < 1000; ++n) {
      EXPECT(*lmdb->get("fence") == value);
      EXPECT(*lmdb->get("key-" + std::to_string(10000 + n)) ==
             "value-" + std::to_string(n) + "-end");
    }
  }
}

TEST_CASE("the position survives, erased rows go, a format of the future is refused") {
  LmdbFixture t;
  std::string file = t.dir.path() + "/meta.mdb";
  {
    auto lmdb = t.open(file);
    EXPECT_FALSE(lmdb->position()->has_value());
    t.fold(*lmdb, thousand_rows());
    MemTable erased;
    for (int n = 0; n < 1000; ++n) erased.set("key-" + std::to_string(10000 + n), std::nullopt, 2);
    t.fold(*lmdb, std::move(erased));
  }
  auto lmdb = t.open(file);
  EXPECT((*lmdb->position())->sequence == 7);
  EXPECT((*lmdb->position())->generation == 3);
  EXPECT_FALSE(lmdb->get("key-10005")->has_value());
  auto cursor = lmdb->cursor();
  cursor->seek("");
  EXPECT_FALSE(cursor->valid());
}

TEST_CASE("a damaged value is corrupt, for get and scan") {
  LmdbFixture t;
  std::string file = t.dir.path() + "/meta.mdb";
  t.fold(*t.open(file), thousand_rows());
  REQUIRE(damage(file, "value-500-end", 3) > 0);
  auto lmdb = t.open(file);
  EXPECT(lmdb->get("key-10500").is(ErrorCode::kCorrupt));
  EXPECT(lmdb->get("key-10502")->has_value());
  EXPECT(lmdb->verify().is(ErrorCode::kCorrupt));
  auto cursor = lmdb->cursor();
  size_t rows = 0;
  for (cursor->seek("key-"); cursor->valid(); cursor->next()) ++rows;
  EXPECT(rows == 500);
  EXPECT(cursor->status().is(ErrorCode::kCorrupt));
}

TEST_CASE("a damaged key is corrupt, never missing") {
  for (size_t at : {0, 3, 4, 6, 8}) {
    LmdbFixture t;
    std::string file = t.dir.path() + "/meta.mdb";
    t.fold(*t.open(file), thousand_rows());
    REQUIRE(damage(file, "key-10500", at) > 0);
    auto lmdb = t.open(file);
    CAPTURE(at);
    EXPECT(lmdb->get("key-10500").is(ErrorCode::kCorrupt));
  }
}

TEST_CASE("a miss between intact neighbours is a miss") {
  LmdbFixture t;
  auto lmdb = t.open(t.dir.path() + "/meta.mdb");
  EXPECT_FALSE(lmdb->get("a")->has_value());
  t.fold(*lmdb, thousand_rows());
  for (const char* key : {"a", "key-10000a", "key-10999a", "z"})
    EXPECT_FALSE(lmdb->get(key)->has_value());
}

TEST_CASE("a snapshot shows one moment, whatever is folded while it is written, and restores it") {
  LmdbFixture t;
  uint64_t sort_bytes = 0;
  SUBCASE("sorted in memory") { sort_bytes = kMiB; }
  SUBCASE("sorted on the disk") { sort_bytes = kKiB; }
  REQUIRE(t.loop.run(t.host.disk.make_dir("/s")).has_value());
  KvSnapshot covers{.sequence = 7, .generation = 3, .rows = 0, .bytes = 0, .made_ms = 5};
  {
    auto lmdb = t.open(t.dir.path() + "/meta.mdb");
    MemTable rows = thousand_rows();
    rows.set(std::string(1100, 'k'), std::string(300'000, 'v'),
             1);  // long key, longer than a piece
    t.fold(*lmdb, std::move(rows));
    bool cancelled = false;
    SnapshotSource source{*lmdb, cancelled, sort_bytes};
    Scope scope;
    auto write = [](LmdbFixture& f, SnapshotSource from, KvSnapshot what) -> Task<void> {
      auto made = co_await write_snapshot(f.host.disk, f.loop, from, what, "/s/one", 64 * kKiB);
      REQUIRE(made.has_value());
      EXPECT(made->rows == 1001);
    };
    scope.spawn(write(t, source, covers));
    MemTable later;
    for (int n = 0; n < 1000; n += 2) later.set("key-" + std::to_string(10000 + n), {}, 2);
    later.set("later", "x", 2);
    t.fold(*lmdb, std::move(later));
    t.loop.run(scope.join());
    EXPECT(**lmdb->get("later") == "x");
    EXPECT(*t.loop.run(t.host.disk.list("/s")) == std::vector<std::string>{"one"});
  }
  auto lmdb = t.open(t.dir.path() + "/copy.mdb");
  auto found = t.loop.run(restore_snapshot(t.host.disk, "/s/one", *lmdb));
  REQUIRE(found.has_value());
  EXPECT(found->made_ms == 5);
  const MemTable rows = thousand_rows();
  for (auto& [key, row] : rows.rows()) EXPECT(**lmdb->get(key) == *row.value);
  EXPECT(**lmdb->get(std::string(1100, 'k')) == std::string(300'000, 'v'));
  EXPECT_FALSE(lmdb->get("later")->has_value());
  EXPECT((*lmdb->position())->sequence == 7);
  EXPECT((*lmdb->position())->generation == 3);
  EXPECT(lmdb->verify().has_value());
}

TEST_CASE("the check finds every flip that could change an answer, and nothing in a sound file") {
  LmdbFixture t;
  std::string file = t.dir.path() + "/meta.mdb";
  {
    auto lmdb = t.open(file);
    MemTable rows = thousand_rows();
    rows.set(std::string(1100, 'k'), std::string(20'000, 'v'), 1);
    t.fold(*lmdb, std::move(rows));
    MemTable later;
    for (int n = 0; n < 1000; n += 2) later.set("key-" + std::to_string(10000 + n), {}, 2);
    t.fold(*lmdb, std::move(later));
  }
  auto found = check_lmdb_file(file);
  REQUIRE(found.has_value());
  // A long key has three levels; "meta" holds three rows.
  EXPECT(found->rows == 500 + 3 + 3);
  std::ifstream in(file, std::ios::binary);
  const std::string sound((std::istreambuf_iterator<char>(in)), {});
  SimRng rng(7);
  int caught = 0;
  for (int n = 0; n < 3000; ++n) {
    std::string bytes = sound;
    size_t at = rng.below(bytes.size());
    bytes[at] = static_cast<char>(bytes[at] ^ (1 << rng.below(8)));
    std::ofstream(file, std::ios::binary | std::ios::trunc) << bytes;
    if (!check_lmdb_file(file)) {
      ++caught;
      continue;
    }
    // Whatever it lets through, LMDB answers as before.
    auto lmdb = t.open(file);
    EXPECT(lmdb->verify().has_value());
    for (int k = 1; k < 1000; k += 200)
      EXPECT(lmdb->get("key-" + std::to_string(10000 + k))->has_value());
  }
  EXPECT(caught > 300);
}

namespace {

using RowMap = std::map<std::string, std::string>;

// Three levels of pages, with long keys, long values and free pages.
RowMap write_mixed_rows(LmdbFixture& t, const std::string& file) {
  auto lmdb = t.open(file);
  RowMap all;
  for (int round = 0; round < 3; ++round) {
    MemTable rows;
    for (int n = 0; n < 150; ++n) {
      std::string key = std::to_string(1000 + t.rng.below(9000));
      key.append(n % 30 == 0 ? 600 : 250, 'k');
      all[key] = key.substr(0, 4) + std::string(n % 25 == 1 ? 3000 : 20, 'v');
      rows.set(key, all[key], 1);
    }
    t.fold(*lmdb, std::move(rows));
  }
  return all;
}

// Each of these is false when it meets damage, and fails the test on a wrong answer.
bool gets_right(Lmdb& lmdb, const RowMap& all, const std::string& key) {
  const auto found = lmdb.get(key);
  if (found.is(ErrorCode::kCorrupt)) return false;
  REQUIRE(found.has_value());
  REQUIRE(*found == (all.contains(key) ? std::optional(all.at(key)) : std::nullopt));
  return true;
}

bool scans_right(Lmdb& lmdb, const RowMap& all, const std::string& from, int rows) {
  auto cursor = lmdb.cursor();
  auto wanted = all.lower_bound(from);
  for (cursor->seek(from); cursor->valid() && rows-- > 0; cursor->next(), ++wanted) {
    REQUIRE(wanted != all.end());
    REQUIRE((cursor->key() == wanted->first && cursor->value() == wanted->second));
  }
  if (cursor->status().is(ErrorCode::kCorrupt)) return false;
  REQUIRE((cursor->valid() || wanted == all.end()));
  return true;
}

bool reads_right(Lmdb& lmdb, const RowMap& all, SimRng& rng) {
  std::vector<std::string> keys;
  for (const auto& [key, value] : all) keys.push_back(key), keys.push_back(key + "-not");
  for (size_t left = keys.size(); left > 0; --left) {
    std::swap(keys[left - 1], keys[rng.below(left)]);
    const std::string& key = keys[left - 1];
    if (!(rng.chance(0.1) ? scans_right(lmdb, all, key, 40) : gets_right(lmdb, all, key)))
      return false;
  }
  return scans_right(lmdb, all, "", 1000);
}

}  // namespace

namespace {

Result<bool> check_in_sweeps(const std::string& file, uint64_t sweep_bytes) {
  TRY(std::shared_ptr<const LmdbFile> opened, LmdbFile::open(file, std::nullopt));
  return LmdbCheck(opened, sweep_bytes).step(kGiB);
}

}  // namespace

TEST_CASE("a scan has each row once, and none from a free page") {
  LmdbFixture t;
  const std::string file = t.dir.path() + "/meta.mdb";
  RowMap all = write_mixed_rows(t, file);
  auto lmdb = t.open(file);
  MemTable changes;
  for (auto row = all.begin(); row != all.end(); ++row) {
    if (t.rng.chance(0.3)) changes.set(row->first, {}, 2);
  }
  for (const auto& [key, row] : changes.rows()) all.erase(key);
  for (int n = 0; n < 50; ++n) {  // these share one entry of the first level
    const std::string key = std::string(n % 2 == 0 ? 511 : 1100, 'p') + std::to_string(n);
    changes.set(key, all[key] = std::string(500, 'v'), 2);
  }
  changes.set(std::string(511, 'p'), all[std::string(511, 'p')] = "the prefix itself", 2);
  t.fold(*lmdb, std::move(changes));
  RowMap seen;
  auto scan = lmdb->scan([&seen](std::string_view key, std::string_view value) {
    EXPECT(seen.emplace(key, value).second);
  });
  REQUIRE(scan.has_value());
  Result<bool> done = false;
  while (done && !*done) done = (*scan)->step(4 * kKiB);
  EXPECT(done.has_value());
  EXPECT((seen == all));
}

TEST_CASE("the check reads the leaves in the order of the file") {
  LmdbFixture t;
  const std::string file = t.dir.path() + "/meta.mdb";
  {
    auto lmdb = t.open(file);
    t.fold(*lmdb, thousand_rows());
    // Each fold moves one leaf to the end of the file, since the cursor prevents any reuse.
    const auto cursor = lmdb->long_cursor();
    for (int n = 900; n >= 0; n -= 300) {
      MemTable one;
      one.set("key-" + std::to_string(10000 + n), "moved", 2);
      t.fold(*lmdb, std::move(one));
    }
  }
  auto check = LmdbCheck::open(file, std::nullopt);
  REQUIRE(check.has_value());
  std::vector<std::string> moved;
  (*check)->on_row = [&moved](std::string_view key, std::string_view value) {
    if (value == "moved") moved.emplace_back(key);
  };
  REQUIRE((*check)->step(kGiB).value_or(false));
  EXPECT(moved == std::vector<std::string>{"key-10900", "key-10600", "key-10300", "key-10000"});
}

TEST_CASE("the check finds an intact page in another page's place, with any amount of memory") {
  constexpr size_t kPage = 4096;
  LmdbFixture t;
  const std::string file = t.dir.path() + "/meta.mdb";
  write_mixed_rows(t, file);
  EXPECT(check_in_sweeps(file, 1).value_or(false));
  std::ifstream in(file, std::ios::binary);
  const std::string sound((std::istreambuf_iterator<char>(in)), {});
  int caught = 0;
  for (int n = 0; n < 300; ++n) {
    // The pages keep their numbers and all counts stay right, so only the keys can tell.
    const size_t a = kPage * (2 + t.rng.below(sound.size() / kPage - 2));
    const size_t b = kPage * (2 + t.rng.below(sound.size() / kPage - 2));
    std::string bytes = sound;
    bytes.replace(a + 8, kPage - 8, sound, b + 8, kPage - 8);
    bytes.replace(b + 8, kPage - 8, sound, a + 8, kPage - 8);
    std::ofstream(file, std::ios::binary | std::ios::trunc) << bytes;
    const bool passed = check_lmdb_file(file).has_value();
    EXPECT(check_in_sweeps(file, 1).has_value() == passed);
    caught += !passed;
    if (passed) EXPECT(t.open(file)->verify().has_value());
  }
  EXPECT(caught > 150);
}

TEST_CASE("pages that are checked as they are read give no wrong answer after any flip") {
  LmdbFixture t;
  const std::string file = t.dir.path() + "/meta.mdb";
  const RowMap all = write_mixed_rows(t, file);
  std::ifstream in(file, std::ios::binary);
  const std::string sound((std::istreambuf_iterator<char>(in)), {});
  int caught = 0;
  for (int n = 0; n < 1200; ++n) {
    std::string bytes = sound;
    size_t at = t.rng.below(bytes.size());
    if (n % 2 == 0) at = at / 4096 * 4096 + t.rng.below(40);  // headers steer LMDB
    bytes[at] = static_cast<char>(bytes[at] ^ (1 << t.rng.below(8)));
    std::ofstream(file, std::ios::binary | std::ios::trunc) << bytes;
    CAPTURE(at);
    auto lmdb = Lmdb::open(file, LmdbOptions{.check_as_read = true}, t.host.pool);
    if (lmdb && reads_right(**lmdb, all, t.rng)) continue;
    ++caught;
    REQUIRE(!check_lmdb_file(file));
  }
  EXPECT(caught > 300);
}

TEST_CASE("a file that is checked as it is read takes writes, before and after the whole check") {
  LmdbFixture t;
  const std::string file = t.dir.path() + "/meta.mdb";
  RowMap all = write_mixed_rows(t, file);
  auto lmdb = Lmdb::open(file, LmdbOptions{.check_as_read = true}, t.host.pool).value();
  for (int round = 0; round < 12; ++round) {
    MemTable rows;
    auto erased = all.lower_bound(std::to_string(1000 + t.rng.below(9000)));
    for (int n = 0; n < 40 && erased != all.end(); ++n)
      rows.set(erased->first, std::nullopt, 2), erased = all.erase(erased);
    for (int n = 0; n < 30; ++n) {
      const std::string key = std::to_string(1000 + t.rng.below(9000)) + std::string(300, 'n');
      rows.set(key, all[key] = std::string(t.rng.below(5000), 'w'), 2);
    }
    t.fold(*lmdb, std::move(rows));
    REQUIRE(reads_right(*lmdb, all, t.rng));
    if (round == 6) REQUIRE(lmdb->check().value()->step(kGiB).value());
  }
  EXPECT(check_lmdb_file(file).has_value());
}

TEST_CASE("a fold does not write into a damaged page of a file that is checked as it is read") {
  LmdbFixture t;
  const std::string file = t.dir.path() + "/meta.mdb";
  t.fold(*t.open(file), thousand_rows());
  REQUIRE(damage(file, "value-500-end", 3) > 0);
  auto lmdb = Lmdb::open(file, LmdbOptions{.check_as_read = true}, t.host.pool).value();
  EXPECT(lmdb->get("key-10000")->has_value());
  auto rows = std::make_shared<MemTable>();
  rows->set("key-10500a", "new", 2);
  EXPECT(t.loop.run(lmdb->fold(rows, FoldPosition{8, 3})).is(ErrorCode::kCorrupt));
  EXPECT((*lmdb->position())->sequence == 7);
}
