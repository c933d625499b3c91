#include "features/import/admin/import_health.h"
#include "features/replication/admin/link_request.h"
#include "tests/unit/test.h"

using namespace covey;

namespace {

constexpr WallTime kImportNow{1797547007000};

struct OneImport {
  rows::ImportRow row;
  rows::ImportState state;
  std::optional<uint64_t> room_bytes = 1000;

  OneImport() {
    row.mutable_old()->set_address("http://old:9000");
    row.mutable_old()->set_secret_key("very-secret");
    state.set_phase(rows::ImportState::OPEN), state.set_counted(true);
    state.mutable_far()->set_versions(10), state.mutable_far()->set_bytes(1000);
  }
  ImportFigures figures() const {
    return {std::make_shared<const rows::ImportRow>(row), state, room_bytes, kImportNow};
  }
  std::string kinds() const {
    std::string all;
    for (const Problem& problem : import_problems(figures()))
      if (problem.kind != kImportUnfinished) all += problem.kind + " ";
    return all;
  }
};

}  // namespace

TEST_CASE("without an import there is one field, one metric and no problem") {
  EXPECT(api::write_json(describe_import({})) == R"({"phase":"none"})");
  EXPECT(import_problems({}).empty());
  MetricText out;
  tell_import(out, {});
  EXPECT(out.take().ends_with("\ncovey_import_running 0\n"));
}

TEST_CASE("the state of an import has no secret") {
  EXPECT(api::write_json(describe_import(OneImport().figures())).find("very-secret") ==
         std::string::npos);
}

TEST_CASE("the old store is needed until the import is finished") {
  OneImport import;
  auto told = [&import] { return import_problems(import.figures()).front(); };
  EXPECT(told().severity == Severity::kWarning);
  EXPECT(told().what == "1000 B of object data exists only in the source store at http://old:9000");
  import.state.clear_far();
  EXPECT((told().kind == kImportUnfinished && told().severity == Severity::kNote));
  import.state.set_counted(false);
  EXPECT(told().what.starts_with("some objects may exist only in the source store"));
  // A node that has just started knows only that the switch was asked for.
  import.state.Clear(), import.row.set_action(rows::ImportRow::SWITCH);
  EXPECT(told().severity == Severity::kWarning);
  import.state.set_id("1"), import.state.set_phase(rows::ImportState::ENDED);
  EXPECT(import_problems(import.figures()).empty());
}

TEST_CASE("an import that fails is a problem after a minute") {
  OneImport import;
  import.state.set_error("refused\x1b[2J"),
      import.state.set_failing_since_ms(kImportNow.ms - 59'000);
  EXPECT(import.kinds() == "");
  import.state.set_failing_since_ms(kImportNow.ms - 61'000);
  REQUIRE(import.kinds() == "import-failing ");
  const Problem problem = import_problems(import.figures()).back();
  EXPECT(problem.what == "the import from http://old:9000 is stalled: refused [2J");
  EXPECT(problem.means.find("503") != std::string::npos);
  EXPECT(problem.severity == Severity::kBroken);
  import.state.clear_far();
  EXPECT(import_problems(import.figures()).back().means.find("503") == std::string::npos);
}

TEST_CASE("failed keys and too little room are problems until the buckets close") {
  OneImport import;
  EXPECT(import.kinds() == "");
  import.state.set_failed_bodies(1), import.room_bytes = 999;
  EXPECT(import.kinds() == "import-keys-failed import-no-room ");
  import.room_bytes.reset();
  EXPECT(import.kinds() == "import-keys-failed ");
  import.room_bytes = 0, import.state.set_phase(rows::ImportState::CLOSED);
  EXPECT(import.kinds() == "");
}

TEST_CASE("the time that an import has left") {
  OneImport import;
  EXPECT_FALSE(import_seconds_left(import.figures()).has_value());
  import.state.set_bytes_per_second(100);
  EXPECT(import_seconds_left(import.figures()).value_or(0) == 10);
  import.row.mutable_old()->set_bytes_per_second(10);
  EXPECT(import_seconds_left(import.figures()).value_or(0) == 100);
  import.row.mutable_old()->set_paused(true);
  EXPECT_FALSE(import_seconds_left(import.figures()).has_value());
  import.state.clear_far();
  EXPECT(import_seconds_left(import.figures()).value_or(1) == 0);
}

TEST_CASE("an old store may have a password that a link may not") {
  const api::RemoteChange request{.key = "root", .secrets = {"http://old:9000", "zwei Wörter"}};
  EXPECT(changed_old_store({}, request).has_value());
  rows::LinkRow link;
  link.set_name("core");
  EXPECT(changed_link(link, {.remote = request}).is(ErrorCode::kInvalid));
}
