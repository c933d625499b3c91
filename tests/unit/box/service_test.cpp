#include "box/service.h"

#include "tests/unit/test.h"

using namespace covey;

namespace {

constexpr const char* kStarted = "Started covey.service - Covey S3 store.";
constexpr const char* kExited = "covey.service: Main process exited, code=exited, status=1/FAILURE";
constexpr const char* kResult = "covey.service: Failed with result 'exit-code'.";
constexpr const char* kEnded = "covey.service: Deactivated successfully.";
const std::string kInfo =
    "[2026-12-24 11:26:36.000] [info] node pi1 (0a1b2c3d), zone attic, starting";

}  // namespace

TEST_CASE("why a service does not run is what it said last, and after that what systemd said") {
  const std::string error = "[2026-12-24 11:26:36.000] [error] cannot create folder /mnt/usb";
  EXPECT(last_error_in({}) == "");
  EXPECT(last_error_in({kStarted, kInfo, error, kExited, kResult, kStarted}) ==
         "cannot create folder /mnt/usb");
  const std::string spaces =
      "covey.service: Failed to set up mount namespacing: /mnt/usb: No such file or directory";
  EXPECT(last_error_in({spaces, kExited, kResult}) == spaces);
  const std::string killed = "covey.service: Main process exited, code=killed, status=31/SYS";
  EXPECT(last_error_in({kStarted, kInfo, killed}) == killed);
  EXPECT(last_error_in({error, killed}) == killed);
  const std::string disk = "Dependency failed for covey.service - Covey S3 store.";
  EXPECT(last_error_in({kInfo, kEnded, disk}) == disk);
}

TEST_CASE("an error of an earlier run does not hide what ended the last run") {
  const std::string error = "[2026-12-24 11:26:36.000] [error] no folder";
  const char* aborted = "covey.service: Main process exited, code=dumped, status=6/ABRT";
  for (const std::string end :
       {aborted, "covey.service: Main process exited, code=killed, status=9/KILL",
        "covey.service: Failed to set up mount namespacing: /mnt/usb",
        "Dependency failed for covey.service - Covey S3 store."})
    EXPECT(last_error_in({error, kExited, kResult, kStarted, end, kResult}) == end);
  EXPECT(last_error_in({error, kExited, kResult, kStarted, kExited, kResult}) == "");
  EXPECT(last_error_in({kStarted, error, aborted, kResult}) == "no folder");
  // systemd gave up restarting.
  EXPECT(last_error_in({error, kExited, kResult, kResult, "Failed to start covey.service"}) ==
         "no folder");
}

TEST_CASE("a service that was stopped has no error, whatever it said before") {
  const std::string error = "[2026-12-24 11:26:36.000] [error] a peer lies";
  EXPECT(last_error_in({kStarted, error, "[2026-12-24 11:26:37.000] [info] stopped", kEnded}) ==
         "");
}

TEST_CASE("without a service a node is started in the terminal") {
  EXPECT(start_command("/srv/covey.toml") == "covey --config /srv/covey.toml serve");
  EXPECT(start_command("./covey.toml") == "covey serve");
  EXPECT(first_start_command("/srv/covey.toml") == "covey --config /srv/covey.toml serve");
}
