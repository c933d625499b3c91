#include "store/meta/journal_archive.h"

#include <string>

#include "tests/unit/store/meta/helpers.h"

using namespace covey;

TEST_CASE("a large journal file is archived byte for byte, and not at all if it is damaged") {
  const JournalHeader header{.generation = 1, .first_sequence = 1, .salt = 7};
  std::string records = encode_journal_header(header);
  uint64_t sequence = header.first_sequence;
  for (const size_t size : {100, 700'000, 700'000, 3000, 2'500'000, 600, 1'900'000, 40}) {
    std::string record(size, static_cast<char>('a' + sequence));
    finish_record(record, header, sequence++, 1);
    records += record;
  }
  uint64_t used = records.size();
  bool damaged = false;
  SUBCASE("its length is known") {}
  SUBCASE("its length is unknown") { used = 0; }
  SUBCASE("a late record is damaged") {
    damaged = true;
    records[5'000'000] = '!';
  }
  SimKv t(1);
  Disk& disk = t.host.disk;
  JournalArchive archive(disk, "/journals/archive");
  REQUIRE(t.loop.run(archive.open()));
  const auto file = t.loop.run(disk.open("/journals/1", Disk::Open::kCreate));
  REQUIRE(file);
  REQUIRE(t.loop.run((*file)->write_sync(0, {Blob::own(records + std::string(3'000'000, 'x'))})));

  const Status added = t.loop.run(archive.add(**file, "1", header, used));
  EXPECT(archive.has(1) != damaged);
  if (damaged) {
    EXPECT(added.is(ErrorCode::kCorrupt));
    EXPECT(t.loop.run(disk.list("/journals/archive"))->empty());
    return;
  }
  const auto copy =
      t.loop.run(disk.open("/journals/archive/" + archive_name(1), Disk::Open::kRead));
  REQUIRE(copy);
  const bool same = t.loop.run((*copy)->read(0, (*copy)->size()))->view() == records;
  EXPECT(same);
}
