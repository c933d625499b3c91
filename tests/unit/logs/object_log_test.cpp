#include "logs/object_log.h"

#include "base/os/uv_loop.h"
#include "report/json.h"
#include "tests/unit/logs/folder.h"

using namespace covey;

namespace {

struct LogFixture {
  Folder folder;
  UvLoop loop{"log"};
  std::unique_ptr<ObjectLog> log;

  LogFixture() {
    std::filesystem::create_directory(folder.path + "/logs");
    start();
  }
  void start() { log = std::make_unique<ObjectLog>(folder.file("objects"), loop); }

  void add(const std::string& operation, const std::string& key, const std::string& user,
           int64_t at_ms = 1000, int status = 200, const std::string& method = {}) {
    RequestRecord record;
    record.began = {at_ms};
    record.operation = operation, record.bucket = "photos", record.key = key, record.user = user;
    record.remote = "192.0.2.7:4711";
    record.outcome.status = status;
    record.outcome.writes = operation != "GetObject" && operation != "WebsiteGet";
    record.method = method;
    if (log->wants(record.outcome)) log->add(record);
  }
  Json find(const std::string& key, bool below = false, size_t most = 100) {
    return parse_json(run_task(loop, log->find({"photos", key, below, most})));
  }
};

}  // namespace

TEST_CASE_FIXTURE(LogFixture, "an object's deeds are found at once, in their order, and later") {
  add("PutObject", "a \"b\"\n", "alice", 1000);
  add("DeleteObject", "a \"b\"\n", "bob", 3000);
  add("PutObject", "a \"b\"\n2", "alice", 2000);
  for (int i = 0; i < 3; ++i) add("GetObject", "a \"b\"\n", "carol", 1500 + i);
  for (int again = 0; again < 2; ++again) {
    const Json found = find("a \"b\"\n");
    const Json& records = found["records"];
    REQUIRE(records.size() == 3);
    EXPECT(text_of(records[0], "user") == "alice");
    EXPECT(text_of(records[0], "time") == "1970-01-01T00:00:01.000Z");
    EXPECT(text_of(records[0], "remote") == "192.0.2.7");
    EXPECT(number_of(records[1], "times") == 3);
    EXPECT(text_of(records[1], "until") == "1970-01-01T00:00:01.502Z");
    EXPECT(text_of(records[2], "operation") == "DeleteObject");
    EXPECT(flag_of(found, "on"));
    start();  // as after a restart
  }
  EXPECT(find("a", true)["records"].size() == 4);
  EXPECT(find("a")["records"].empty());
  const Json last = find("a", true, 1);
  EXPECT(last["records"].size() == 2);  // of changes and of reads
  EXPECT(flag_of(last, "more"));
}

TEST_CASE_FIXTURE(LogFixture, "what failed is not logged, nor what does not touch the object") {
  add("GetObject", "k", "alice", 1000, 403);
  add("GetObject", "k", "alice", 1000, 304);
  add("HeadObject", "k", "alice");
  add("UploadPart", "k", "alice");
  EXPECT(find("k")["records"].empty());
  log->switch_on(false);
  add("DeleteObject", "k", "alice");
  EXPECT(find("k")["records"].empty());
  EXPECT_FALSE(flag_of(find("k"), "on"));
}

TEST_CASE_FIXTURE(LogFixture, "what cannot be written is counted") {
  std::filesystem::remove(folder.path + "/logs");
  std::ofstream(folder.path + "/logs") << "a file";
  add("PutObject", "k", "alice");
  add("GetObject", "k", "alice");
  EXPECT(find("k")["records"].empty());
  EXPECT(log->dropped() == 2);
}

TEST_CASE_FIXTURE(LogFixture, "website downloads and form uploads with a redirect are logged") {
  add("PostObject", "k", "alice", 1000, 303, "POST");
  add("WebsiteGet", "k", "", 2000, 200, "GET");
  add("WebsiteGet", "other", "", 3000, 200, "HEAD");
  add("WebsiteGet", "other", "", 4000, 303, "GET");
  EXPECT(find("k")["records"].size() == 2);
  EXPECT(find("other")["records"].empty());
}

TEST_CASE_FIXTURE(LogFixture, "old files expire although nothing is logged") {
  namespace fs = std::filesystem;
  add("PutObject", "k", "alice");
  add("GetObject", "k", "alice");
  REQUIRE(find("k")["records"].size() == 2);
  for (const int days : {29, 31}) {
    const auto written = fs::file_time_type::clock::now() - std::chrono::hours(24 * days);
    for (const auto& file : fs::directory_iterator(folder.file("objects")))
      fs::last_write_time(file.path(), written);
    start();
    log->switch_on(false);
    const Job job = log->job();
    Scope scope;
    REQUIRE(job.due());
    EXPECT(run_task(loop, job.pass(scope)).has_value());
    EXPECT_FALSE(job.due());
    EXPECT(find("k")["records"].size() == (days < 30 ? 2u : 0u));
  }
}
