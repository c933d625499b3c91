// Sorting the rows of a snapshot in bounded memory.
#include "store/meta/row_sorter.h"

#include <map>

#include "tests/unit/store/meta/helpers.h"

using namespace covey;

namespace {

using SortedRows = std::vector<std::pair<std::string, std::string>>;

struct SorterFixture {
  explicit SorterFixture(uint64_t memory_bytes, uint32_t torn_writes = 0)
      : rng(1), host(loop, rng, "node"), sorter(host.disk, "/runs", memory_bytes) {
    host.disk.faults.tear_writes = torn_writes;
    while (rows.size() < 3000) {
      const std::string key = std::to_string(rng.below(1'000'000));
      const std::string value(rng.chance(0.002) ? 200'000 : rng.below(300), key.back());
      if (!rows.emplace(key, value).second) continue;
      sorter.add(key, value);
      if (!sorter.is_full()) continue;
      sorter.sort();
      REQUIRE(loop.run(sorter.spill()).has_value());
    }
    sorter.sort();
  }

  Result<SortedRows> merge() {
    TRY_STATUS(loop.run(sorter.begin_merge()));
    for (SortedRows sorted;;) {
      TRY(const RowSorter::Rows next, loop.run(sorter.next(10'000)));
      if (next.count == 0) return sorted;
      std::string_view payload = next.payload;
      for (uint32_t i = 0; i < next.count; ++i) {
        const SnapshotRow row = take_row(payload).value_or(SnapshotRow{});
        sorted.emplace_back(row.key, row.value);
      }
    }
  }

  SimLoop loop;
  SimRng rng;
  SimHost host;
  RowSorter sorter;
  std::map<std::string, std::string> rows;
};

}  // namespace

TEST_CASE("rows come back sorted with any amount of memory, and no file stays") {
  for (const uint64_t memory_bytes : {uint64_t{1}, uint64_t{50'000}, uint64_t{50'000'000}}) {
    SorterFixture t(memory_bytes);
    EXPECT(t.loop.run(t.host.disk.open("/runs", Disk::Open::kRead)).is(ErrorCode::kNotFound));
    const Result<SortedRows> sorted = t.merge();
    REQUIRE(sorted.has_value());
    EXPECT((*sorted == SortedRows(t.rows.begin(), t.rows.end())));
  }
}

TEST_CASE("a run that reads back differently fails the sort") {
  SorterFixture t(50'000, 1);
  EXPECT(t.merge().is(ErrorCode::kCorrupt));
}
