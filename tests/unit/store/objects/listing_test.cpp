// Listings of objects and of uploads: any page size gives the same, and waits for one round trip.
#include <algorithm>
#include <set>

#include "tests/unit/store/objects/fixture.h"
#include "tests/unit/test.h"

using namespace covey;

namespace {

struct ListingFixture : ObjectsFixture {
  SimRng rng{11};

  std::string random_text(size_t length_max) {
    static constexpr std::string_view kLetters = "ab/-";
    std::string text;
    for (uint64_t length = rng.below(length_max + 1); text.size() < length;)
      text.push_back(kLetters[rng.below(kLetters.size())]);
    return text;
  }

  // Everything that a listing shows, in pages of `limit`.
  std::vector<std::string> objects(const std::string& prefix, const std::string& delimiter,
                                   size_t limit) {
    ListRequest request;
    request.bucket = b, request.prefix = prefix, request.delimiter = delimiter;
    request.limit = limit;
    std::vector<std::string> seen;
    while (true) {
      ListResult page = loop.run(store->list(request, later())).value();
      std::vector<std::string> shown = page.common_prefixes;
      for (const ListedObject& object : page.objects) shown.push_back(object.key);
      std::sort(shown.begin(), shown.end());
      REQUIRE(shown.size() <= limit);
      seen.insert(seen.end(), shown.begin(), shown.end());
      if (!page.truncated) return seen;
      REQUIRE(page.next > request.after);
      request.after = page.next;
    }
  }
  std::vector<std::string> uploads(const std::string& prefix, const std::string& delimiter,
                                   size_t limit) {
    ListUploadsRequest request;
    request.bucket = b, request.prefix = prefix, request.delimiter = delimiter;
    request.limit = limit;
    std::vector<std::string> seen;
    while (true) {
      ListUploadsResult page = loop.run(store->uploads().list(request, later())).value();
      std::vector<std::string> shown = page.common_prefixes;
      for (const UploadInfo& upload : page.uploads)
        shown.push_back(upload.key + " " + upload.id.hex());
      REQUIRE(shown.size() <= limit);
      seen.insert(seen.end(), shown.begin(), shown.end());
      if (!page.truncated) {
        std::sort(seen.begin(), seen.end());
        return seen;
      }
      REQUIRE(std::pair(page.next_key, page.next_upload) !=
              std::pair(request.key_marker, request.upload_marker));
      request.key_marker = page.next_key, request.upload_marker = page.next_upload;
    }
  }
  UploadId start(std::string key) {
    CreateUploadRequest request;
    request.bucket = b, request.key = std::move(key);
    return loop.run(store->uploads().create(std::move(request), later())).value().id;
  }
};

// What a listing is to show of `key`: itself or a common prefix.
std::string folded(const std::string& key, const std::string& prefix,
                   const std::string& delimiter) {
  size_t cut = delimiter.empty() ? std::string::npos : key.find(delimiter, prefix.size());
  return cut == std::string::npos ? key : key.substr(0, cut + delimiter.size());
}

}  // namespace

TEST_CASE_FIXTURE(ListingFixture, "a listing in pages of any size shows what one page shows") {
  std::set<std::string> keys;
  std::vector<std::pair<std::string, std::string>> started;  // key, id
  for (int i = 0; i < 120; ++i) {
    std::string key = "k" + random_text(7);
    keys.insert(key);
    REQUIRE(put(key, "x").has_value());
    std::string other = "k" + random_text(4);
    started.emplace_back(other, start(other).hex());
  }
  for (int i = 0; i < 60; ++i) {
    std::string prefix = rng.chance(0.3) ? "" : "k" + random_text(2);
    std::string delimiter = rng.chance(0.2) ? "" : rng.chance(0.7) ? "/" : random_text(2);
    std::set<std::string> some;
    for (const std::string& key : keys)
      if (key.starts_with(prefix)) some.insert(folded(key, prefix, delimiter));
    std::set<std::string> others;
    for (const auto& [key, id] : started) {
      if (!key.starts_with(prefix)) continue;
      std::string shown = folded(key, prefix, delimiter);
      bool alone = delimiter.empty() || key.find(delimiter, prefix.size()) == std::string::npos;
      others.insert(alone ? key + " " + id : shown);
    }
    CAPTURE(prefix);
    CAPTURE(delimiter);
    for (size_t limit : {size_t{1}, size_t{2}, size_t{3 + rng.below(20)}, size_t{1000}}) {
      CAPTURE(limit);
      EXPECT(objects(prefix, delimiter, limit) ==
             std::vector<std::string>(some.begin(), some.end()));
      EXPECT(uploads(prefix, delimiter, limit) ==
             std::vector<std::string>(others.begin(), others.end()));
    }
  }
}

// Forms of earlier releases could store one.
TEST_CASE_FIXTURE(ListingFixture, "an empty key hides no other") {
  for (int i = 0; i < 100; ++i) REQUIRE(put(std::string(i, 'k'), "x").has_value());
  EXPECT(objects("", "", 1000).size() == 100);
}

TEST_CASE_FIXTURE(ListingFixture, "index shards are asked at once") {
  constexpr Duration kTrip = std::chrono::milliseconds(20);
  for (int i = 0; i < 1100; ++i) REQUIRE(put("k" + std::to_string(i), "x").has_value());
  for (int i = 0; i < 100; ++i) start("k" + std::to_string(i));
  registers.round_trip = kTrip;
  auto took = [this](auto task) {
    TimePoint began = loop.now();
    (void)loop.run(std::move(task));
    return loop.now() - began;
  };
  ListRequest list;
  list.bucket = b;
  EXPECT(took(store->list(list, later())) == kTrip);
  ListUploadsRequest uploads;
  uploads.bucket = b;
  EXPECT(took(store->uploads().list(uploads, later())) == kTrip);
  // The bucket's row, then the keys.
  EXPECT(took(store->buckets().remove("b", later())) == 2 * kTrip);
  // The row, its change, the fence.
  EXPECT(took(store->buckets().set("b", "tagging", "x", later())) == 3 * kTrip);
}

TEST_CASE_FIXTURE(ListingFixture, "common prefixes that every shard has take few round trips") {
  constexpr Duration kTrip = std::chrono::milliseconds(20);
  for (int i = 0; i < 4000; ++i)
    REQUIRE(put("d" + std::to_string(i % 500) + "/" + std::to_string(i), "x").has_value());
  registers.round_trip = kTrip;
  ListRequest list;
  list.bucket = b, list.delimiter = "/";
  TimePoint began = loop.now();
  EXPECT(loop.run(store->list(list, later())).value().common_prefixes.size() == 500);
  EXPECT(loop.now() - began <= 3 * kTrip);
}
