#include "logs/log_archive.h"

#include <sys/mount.h>

#include <cerrno>
#include <fstream>

#include "base/os/os_rng.h"
#include "tests/unit/logs/folder.h"

using namespace covey;

namespace {

constexpr WallTime kArchiveNow{1'790'000'000'000};
constexpr int64_t kDayMs = 24 * 3600 * 1000;
constexpr ArchiveLimits kRoomy{64 << 20, 30 * kDayMs, 0};

std::string unpacked(std::string_view packed) {
  std::string text;
  gunzip(packed, [&text](std::string_view piece) { text += piece; });
  return text;
}

// What cannot be compressed to less than half.
std::string noise(size_t bytes) {
  OsRng rng;
  std::string text;
  while (text.size() < bytes) text += std::to_string(rng.next());
  return text;
}

uint64_t bytes_in(const Folder& folder) {
  uint64_t bytes = 0;
  for (const auto& file : std::filesystem::directory_iterator(folder.file("objects")))
    bytes += file.file_size();
  return bytes;
}

}  // namespace

TEST_CASE("gzip takes any text, and members that follow each other are one") {
  const std::string large = noise(700'000), even(3'000'000, 'a');
  EXPECT(gzip(even).size() < even.size() / 50);
  for (const std::string& text : {std::string(), std::string("x"), large, even})
    EXPECT(unpacked(gzip(text)) == text);
  const std::string both = gzip("one\n") + gzip(large);
  EXPECT(unpacked(both) == "one\n" + large);
  EXPECT(unpacked(both.substr(0, both.size() - 5)).starts_with("one\n"));
  EXPECT(unpacked("no gzip").empty());
}

TEST_CASE("gunzip returns members that end near the end of its buffer, and reports a cut") {
  const auto ignore = [](std::string_view) {};
  for (const size_t buffer : {128 * 1024, 256 * 1024}) {
    for (size_t bytes = buffer - 2; bytes <= buffer + 2; ++bytes) {
      const std::string text = noise(bytes), packed = gzip(text) + gzip("last\n");
      EXPECT(unpacked(packed) == text + "last\n");
      EXPECT(gunzip(packed, ignore));
      EXPECT_FALSE(gunzip(packed.substr(0, packed.size() - 1), ignore));
    }
  }
}

TEST_CASE("an archive finds lines, the latest of them, also behind a file that was cut short") {
  Folder folder;
  std::filesystem::create_directory(folder.path + "/logs");
  LogArchive archive(folder.file("objects"), "changes");
  EXPECT(archive.find("a", 9).lines.empty());
  REQUIRE(archive.append("first a\nfirst b\n", kRoomy, kArchiveNow));
  REQUIRE(archive.append("second a\n", kRoomy, {kArchiveNow.ms + 1}));
  for (const auto& file : std::filesystem::directory_iterator(folder.file("objects")))
    std::filesystem::resize_file(file.path(), file.file_size() - 3);
  LogArchive later(folder.file("objects"), "changes");
  REQUIRE(later.append("third a\nthird b\n", kRoomy, {kArchiveNow.ms + 2}));
  const LogArchive::Found all = later.find("a", 9);
  EXPECT(all.lines.front() == "first a");
  EXPECT(all.lines.back() == "third a");
  EXPECT_FALSE(all.more);
  EXPECT(all.since_ms == kArchiveNow.ms);
  const LogArchive::Found last = later.find("first", 1);
  EXPECT(last.lines == std::vector<std::string>{"first b"});
  EXPECT(last.more);
}

TEST_CASE("an archive keeps to its size, its age, and to what it may write in an hour") {
  Folder folder;
  std::filesystem::create_directory(folder.path + "/logs");
  LogArchive archive(folder.file("objects"), "changes");
  const ArchiveLimits small{400'000, 30 * kDayMs, 0};
  for (int i = 0; i < 60; ++i) {
    const std::string line = std::to_string(i) + " line " + noise(20'000) + "\n";
    REQUIRE(archive.append(line, small, {kArchiveNow.ms + i}));
  }
  EXPECT(bytes_in(folder) <= small.bytes_max);
  EXPECT(bytes_in(folder) > small.bytes_max / 2);
  EXPECT(archive.find("59 line", 1).lines.size() == 1);
  EXPECT(archive.find("10 line", 1).lines.empty());

  // It does not look at the folder before its own files are old, so it misses this one.
  const std::string stranger = folder.file("objects") + "/changes-000000000000001.gz";
  std::ofstream(stranger) << "old";
  const auto written = std::filesystem::last_write_time(stranger);
  std::filesystem::last_write_time(stranger, written - std::chrono::years(20));
  archive.remove_expired(small, kArchiveNow);
  EXPECT(std::filesystem::exists(stranger));
  archive.remove_expired({small.bytes_max, 1000, 0}, {kArchiveNow.ms * 2});
  EXPECT(bytes_in(folder) == 0);

  LogArchive reads(folder.file("objects"), "reads");
  const ArchiveLimits slow{400'000, 30 * kDayMs, 5000};
  REQUIRE(reads.append("a\n", slow, kArchiveNow));
  EXPECT(reads.append(noise(20'000), slow, kArchiveNow).is(ErrorCode::kOverloaded));
  EXPECT(reads.append("b\n", slow, kArchiveNow).has_value());
  EXPECT(reads.find("b", 9).lines.size() == 1);
}

TEST_CASE("on a full disk what is new takes the place of what is old") {
  Folder folder;
  std::filesystem::create_directory(folder.path + "/logs");
  if (::mount("covey-test", (folder.path + "/logs").c_str(), "tmpfs", 0, "size=256k") != 0) {
    DOCTEST_MESSAGE("no file system can be mounted here: " << std::strerror(errno));
    return;
  }
  {
    LogArchive archive(folder.file("objects"), "changes");
    for (int i = 0; i < 100; ++i) {
      const std::string line = std::to_string(i) + " line " + noise(10'000) + "\n";
      REQUIRE(archive.append(line, {320'000, kDayMs, 0}, {kArchiveNow.ms + i}));
    }
    EXPECT(archive.find("99 line", 1).lines.size() == 1);
  }
  REQUIRE(::umount((folder.path + "/logs").c_str()) == 0);
}
