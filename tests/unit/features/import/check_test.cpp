#include "tests/unit/features/import/fixture.h"

namespace covey {
namespace {

constexpr auto kOpen = rows::ImportState::OPEN;
constexpr auto kAll = ImportCheck::Depth::kAll;

bool mentions(const std::string& text, const char* part) {
  return text.find(part) != std::string::npos;
}

uint64_t sum_of(const std::vector<ImportCheck>& steps, uint64_t ImportCheck::* figure) {
  uint64_t sum = 0;
  for (const ImportCheck& step : steps) sum += step.*figure;
  return sum;
}

TEST_CASE_FIXTURE(ImportFixture, "a sample counts what it leaves out, and `all` leaves none out") {
  for (int n = 0; n < 100; ++n) old->write(fmt::format("k{}", n), "v", "body", 1);
  old->write("k0", "marker", "", 2).listed.deletion = true;
  pass();
  const auto sample = check_steps(kOpen, ImportCheck::Depth::kSample);
  EXPECT(sum_of(sample, &ImportCheck::versions) == 101);
  EXPECT(sum_of(sample, &ImportCheck::details) == 16);
  EXPECT(sum_of(sample, &ImportCheck::unsampled) == 84);

  // One lies below a delete marker, and one below a version that a client has written here.
  import->set_no_way_back(true);
  REQUIRE(put("k7", "new"));
  for (const char* key : {"k0", "k7"}) old->keys[key].back().tags["late"] = "tag";
  const auto all = check_steps(kOpen, kAll);
  EXPECT(sum_of(all, &ImportCheck::details) == 100);
  EXPECT(sum_of(all, &ImportCheck::unsampled) == 0);
  EXPECT(differences(kOpen, kAll) ==
         Texts{"k0: the metadata, tags or locks differ", "k7: the metadata, tags or locks differ"});
}

TEST_CASE_FIXTURE(ImportFixture, "a slow page takes several steps, which compare a version once") {
  for (const char* key : {"a", "b", "c"})
    for (int n = 0; n < 40; ++n) old->write(key, fmt::format("v{}", n), "body", n + 1);
  old->page_keys = 2;
  pass();
  const size_t quick_steps = check_steps(kOpen, kAll).size();
  old->silent_for = std::chrono::seconds(6), old->describes = 0;
  const auto steps = check_steps(kOpen, kAll);
  EXPECT(steps.size() == quick_steps + 3);
  for (const ImportCheck& step : steps) EXPECT((step.details <= 32 && step.differences.empty()));
  EXPECT(old->describes == 120);
  for (const auto figure : {&ImportCheck::versions, &ImportCheck::details, &ImportCheck::bodies})
    EXPECT(sum_of(steps, figure) == 120);
}

TEST_CASE_FIXTURE(ImportFixture, "the other listing finds a key that the first one leaves out") {
  for (const char* key : {"a", "hidden", "z"}) old->write(key, "v", key, 1);
  old->unlisted = "hidden", old->page_keys = 2;
  pass();
  EXPECT(
      differences(kOpen) ==
      Texts{
          "hidden: missing from this cluster and omitted from one of the source store's listings"});
  EXPECT(mentions(refusal_to_finish(), "old/hidden"));

  old->write("late", "v", "late", 2);
  const Texts both = differences(kOpen);
  REQUIRE(both.size() == 2);
  EXPECT(both[0] == "late: missing from this cluster");
  EXPECT(mentions(both[1], "shows 1 more object missing from this cluster"));

  old->keys.erase("hidden");
  EXPECT(differences(kOpen) == Texts{"late: missing from this cluster"});
  old->keys.erase("late");
  EXPECT(refusal_to_finish().empty());
}

TEST_CASE_FIXTURE(ImportFixture, "a count above the listing is a difference, one below is none") {
  old->write("k", "1", "body", 1), old->write("k", "2", "body", 2);
  old->write("k", "3", "", 3).listed.deletion = true;
  pass();
  for (const OldCount count : {OldCount{0, 0}, OldCount{1, 1}, OldCount{1, 2}}) {
    old->counted = count;
    EXPECT(differences(kOpen).empty());
  }
  old->counted = {2, 0};
  EXPECT(mentions(refusal_to_finish(), "reports 2 keys in this bucket but lists only 1"));
  old->counted = {0, 3};
  EXPECT(mentions(refusal_to_finish(), "reports 3 versions in this bucket but lists only 2"));
}

TEST_CASE_FIXTURE(ImportFixture, "what only the old store lacks does not stop `finish`") {
  for (const char* key : {"lost", "written"}) old->write(key, "v", "body", 1);
  pass();
  old->keys.erase("lost");
  REQUIRE(put("written", "new"));
  EXPECT(differences(kOpen).size() == 2);
  EXPECT(refusal_to_finish().empty());
}

TEST_CASE_FIXTURE(ImportFixture, "without a way back, `finish` tells a delete from a loss") {
  import->set_no_way_back(true);
  for (const char* key : {"deleted", "kept"}) old->write(key, "v", "body", 1);
  pass();
  REQUIRE(loop.run(store->remove({b, "deleted", "root", "v"}, later())));
  EXPECT(differences(kOpen) == Texts{"deleted: missing from this cluster"});
  EXPECT(refusal_to_finish().empty());
  old->write("never came", "v", "body", 1);
  EXPECT(mentions(refusal_to_finish(), ": missing from this cluster"));
}

}  // namespace
}  // namespace covey
