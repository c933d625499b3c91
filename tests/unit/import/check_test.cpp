#include "tests/unit/import/fixture.h"

namespace covey {
namespace {

constexpr auto kOpen = rows::ImportState::OPEN;

bool mentions(const std::string& text, const char* part) {
  return text.find(part) != std::string::npos;
}

TEST_CASE_FIXTURE(ImportFixture, "the other listing finds a key that the first one leaves out") {
  for (const char* key : {"a", "hidden", "z"}) old->write(key, "v", key, 1);
  old->unlisted = "hidden", old->page_keys = 2;
  pass();
  EXPECT(differences(kOpen) ==
         Texts{"hidden: it is missing here, and one listing of the old store leaves it out"});
  EXPECT(mentions(refusal_to_finish(), "old/hidden"));

  old->write("late", "v", "late", 2);
  const Texts both = differences(kOpen);
  REQUIRE(both.size() == 2);
  EXPECT(both[0] == "late: it is missing here");
  EXPECT(mentions(both[1], "more objects that are missing here: 1"));

  old->keys.erase("hidden");
  EXPECT(differences(kOpen) == Texts{"late: it is missing here"});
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
  EXPECT(mentions(refusal_to_finish(), "counts 2 keys in this bucket, but lists only 1"));
  old->counted = {0, 3};
  EXPECT(mentions(refusal_to_finish(), "counts 3 versions in this bucket, but lists only 2"));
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
  EXPECT(differences(kOpen) == Texts{"deleted: it is missing here"});
  EXPECT(refusal_to_finish().empty());
  old->write("never came", "v", "body", 1);
  EXPECT(mentions(refusal_to_finish(), "it is missing here"));
}

}  // namespace
}  // namespace covey
