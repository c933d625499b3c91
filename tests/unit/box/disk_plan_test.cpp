#include "box/disk_plan.h"

#include "tests/unit/test.h"

namespace covey {
namespace {

// A store on the disks /d1, /d2 and /d3.
struct ThreeDisks {
  DiskSet set{.id = "store", .generation = 5, .is_created = true, .settings = "old"};
  std::vector<DiskAssignment> assigned;

  ThreeDisks() {
    for (const char* path : {"/d1", "/d2", "/d3"}) set.disks.push_back({{path, path, "/"}, true});
  }
  static DiskSurvey empty(const std::string& path) { return {.place = {path, path, "/"}}; }
  static DiskSurvey unmounted(const std::string& path) { return {.place = {path, "/", path}}; }
  DiskSurvey disk(const std::string& path, uint32_t number) const {
    return {.place = empty(path).place,
            .label = DiskLabel{set, number},
            .settings = set.settings,
            .has_node = true};
  }
  // The numbers, with "!" after those that must be left alone.
  std::string assign(const std::vector<DiskSurvey>& surveys) {
    assigned = assign_disks(surveys, set);
    std::string text;
    for (const DiskAssignment& one : assigned)
      text += std::to_string(one.number) + (one.error.empty() ? "" : "!");
    return text;
  }
};

}  // namespace

TEST_CASE_FIXTURE(ThreeDisks, "disks keep their numbers in any order, and gaps are filled") {
  EXPECT(assign({disk("/d1", 3), empty("/d2"), disk("/d3", 2)}) == "312");
  EXPECT(set.disks[0].place.path == "/d2");
  EXPECT(assign({disk("/d1", 3), disk("/d3", 2)}) == "32");
  EXPECT((set.listed_disks() == 2 && set.disks.size() == 3));
}

TEST_CASE_FIXTURE(ThreeDisks, "an additional disk does not replace an unreadable one") {
  DiskSurvey failed = empty("/d2");
  failed.error = "Input/output error";
  EXPECT(assign({empty("/d4"), disk("/d1", 1), failed, disk("/d3", 3)}) == "412!3");
}

TEST_CASE_FIXTURE(ThreeDisks, "an unmounted disk is not initialized") {
  DiskSurvey third = unmounted("/d3");
  SUBCASE("on the machine") {}
  SUBCASE("in a container") { third.place = {"/d3", "/d3", "/mnt/usb3"}; }
  SUBCASE("at another path") { third = unmounted("/media/three"); }
  SUBCASE("if it was a Btrfs subvolume") {
    set.disks[2].place.path_in_file_system = "/@data";
    third.place = {"/d3", "/d3", "/mnt/usb3"};
  }
  const DiskSet before = set;
  EXPECT(assign({disk("/d1", 1), disk("/d2", 2), third}) == "123!");
  EXPECT(set == before);
  third.allows_init = true;
  EXPECT(assign({disk("/d1", 1), disk("/d2", 2), third}) == "123");
}

TEST_CASE_FIXTURE(ThreeDisks, "other stores and outdated copies are left alone") {
  DiskSurvey other = disk("/d2", 2), node = empty("/d3"), outdated = disk("/d4", 1);
  other.label->set.id = "other", other.label->set.generation = 9;
  node.has_node = node.allows_init = true;
  outdated.label->set.generation = 4;
  const std::vector surveys = {outdated, disk("/d1", 1), other, node};
  EXPECT(find_disk_set(surveys).value() == set);
  EXPECT(assign(surveys) == "0!12!3!");
  EXPECT(find_disk_set({disk("/d1", 1), other}).is(ErrorCode::kInvalid));
  EXPECT(!find_disk_set({empty("/d1"), node}).value());
}

TEST_CASE_FIXTURE(ThreeDisks, "an edit is shared unless it is invalid or would undo another") {
  std::vector surveys = {disk("/d1", 1), disk("/d2", 2), disk("/d3", 3)};
  const auto shared = [&] {
    const auto check = [](const std::string& text) {
      return text == "invalid" ? Status(fail(ErrorCode::kInvalid, "syntax error")) : Status();
    };
    assign(surveys);
    std::string text = take_edited_settings(surveys, set, check, assigned) + " ";
    for (const DiskAssignment& one : assigned) text += one.error.empty() ? '.' : '!';
    return text;
  };
  surveys[0].settings = surveys[0].label->set.settings = "older";
  EXPECT(shared() == "old ...");
  surveys[0].settings = "older, edited", surveys[1].settings = "invalid";
  EXPECT(shared() == "old !!.");
  surveys[1].settings = surveys[2].settings = "new";
  EXPECT(shared() == "new !..");
  surveys[2].settings = "different";
  EXPECT(shared() == "new !.!");
}

}  // namespace covey
