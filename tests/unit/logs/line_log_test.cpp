#include "logs/line_log.h"

#include <unistd.h>

#include "base/os/uv_loop.h"
#include "logs/request_log.h"
#include "tests/unit/logs/folder.h"

using namespace covey;

TEST_CASE("a log's file is put aside when it is full, and so many old ones are kept") {
  Folder folder;
  UvLoop clock("log");
  for (int i = 1; i <= 5; ++i) {  // each is written when its log ends
    LineLog log("log", {folder.file("a.log"), 30, 2}, clock);
    log.add("line " + std::to_string(i) + " 345");
    log.add("more 678901");
  }
  LineLog("log", {folder.file("a.log"), 30, 2}, clock).add("last");
  EXPECT(folder.text("a.log") == "line 5 345\nmore 678901\nlast\n");
  EXPECT(folder.text("a.log.1") == "line 4 345\nmore 678901\n");
  EXPECT(folder.text("a.log.2") == "line 3 345\nmore 678901\n");
  EXPECT_FALSE(std::filesystem::exists(folder.file("a.log.3")));
}

TEST_CASE("lines that cannot be written are counted, and the log says so") {
  Folder folder;
  UvLoop clock("log");
  std::string in_the_way = folder.path + "/logs";
  std::ofstream(in_the_way) << "a file";
  LineLog log("log", {folder.file("a.log"), 1000, 2}, clock);
  log.add("one");
  log.add("two");
  while (log.dropped() < 2) ::usleep(1000);
  std::filesystem::remove(in_the_way);
  log.add("three");
  while (folder.text("a.log").find("dropped_lines\":2}\n") == std::string::npos) ::usleep(1000);
  EXPECT(folder.text("a.log").starts_with("three\n{\"time\":\""));
}

TEST_CASE("each level of the access log has what the one before it has") {
  const RequestOutcome read{false, false, 200}, write{true, false, 200}, missing{false, false, 404};
  auto logged = [](const char* name, const RequestOutcome& outcome) {
    return is_logged(access_level(name), outcome);
  };
  for (const RequestOutcome& one : {read, write, missing}) {
    EXPECT_FALSE(logged("off", one));
    EXPECT(logged("all", one));
  }
  EXPECT(logged("errors", missing));
  EXPECT(logged("writes", missing));
  EXPECT(logged("writes", write));
  EXPECT_FALSE(logged("errors", write));
  EXPECT_FALSE(logged("writes", read));
}
