#include "box/folders.h"

#include "tests/unit/test.h"

using namespace covey;

namespace {

Config with(const std::string& text) {
  auto config = parse_config(text, "/etc/covey/covey.toml");
  REQUIRE(config);
  return *config;
}

constexpr const char* kHead =
    "# Written by `covey prepare`: gives the service access to the paths in "
    "/etc/covey/covey.toml.\n";
const std::string kUsual =
    "meta_dir = \"/var/lib/covey/meta\"\nsecret_file = \"/etc/covey/secret\"\n";

}  // namespace

TEST_CASE("the usual folders need nothing of the unit") {
  EXPECT(unit_drop_in(with(kUsual + "data_dirs = [\"/var/lib/covey/data\"]")) == "");
  EXPECT(unit_drop_in(with(kUsual + "data_dirs = [\"/var/lib/covey/a\", \"/var/lib/covey/b\"]\n"
                                    "tls_certificate = \"cert.pem\"\ntls_key = \"key.pem\"")) ==
         "");
}

TEST_CASE("for folders on other disks the unit waits, and may write there") {
  EXPECT(unit_drop_in(with(
             kUsual + "data_dirs = [\"/mnt/b/covey\", \"/mnt/a\", \"/var/lib/covey/data\"]")) ==
         kHead + std::string("[Unit]\nWants=mnt-a.mount mnt-b-covey.mount mnt-b.mount mnt.mount\n"
                             "After=mnt-a.mount mnt-b-covey.mount mnt-b.mount mnt.mount\n"
                             "[Service]\nReadWritePaths=\"/mnt/a\" \"/mnt/b/covey\"\n"));
  // A name that only begins like one of its own.
  EXPECT(unit_drop_in(with(kUsual + "data_dirs = [\"/var/lib/covey2\"]"))
             .find("ReadWritePaths=\"/var/lib/covey2\"") != std::string::npos);
  EXPECT(unit_drop_in(with(kUsual + "data_dirs = [\"/var/lib/covey/data\"]\naccess_log = \"all\"\n"
                                    "access_log_file = \"/var/log/covey/access.log\"")) ==
         kHead + std::string("[Service]\nReadWritePaths=\"/var/log/covey\"\n"));
}

TEST_CASE("folders and files under /home, which the unit hides, are shown to it alone") {
  EXPECT(unit_drop_in(with(
             kUsual + "data_dirs = [\"/home/pi/covey\"]\n"
                      "tls_certificate = \"/home/pi/cert.pem\"\ntls_key = \"/home/pi/key.pem\"")) ==
         kHead + std::string("[Unit]\nWants=home-pi-covey.mount home-pi.mount home.mount\n"
                             "After=home-pi-covey.mount home-pi.mount home.mount\n"
                             "[Service]\nProtectHome=tmpfs\nBindPaths=\"/home/pi/covey\"\n"
                             "BindReadOnlyPaths=\"/home/pi/cert.pem\" \"/home/pi/key.pem\"\n"));
}

TEST_CASE("a path stands in the unit as systemd reads it") {
  const std::string text = unit_drop_in(with(kUsual + "data_dirs = [\"/mnt/my disk/100%\"]"));
  EXPECT(text.find("ReadWritePaths=\"/mnt/my disk/100%%\"\n") != std::string::npos);
  EXPECT(text.find("After=mnt-my\\x20disk-100\\x25.mount ") != std::string::npos);
  EXPECT(unit_drop_in(with(kUsual + "data_dirs = [\"/home/a:b\"]"))
             .find("BindPaths=\"/home/a\\\\:b\"\n") != std::string::npos);
}

TEST_CASE(
    "the folders of a log and a secret under /home are writable, unless they are another user's") {
  EXPECT(unit_drop_in(with("secret_file = \"/home/no-one/key/secret\"\n"
                           "access_log_file = \"/home/no-one/logs/access.log\"")) ==
         kHead + std::string("[Service]\nProtectHome=tmpfs\n"
                             "BindPaths=\"/home/no-one/key\" \"/home/no-one/logs\"\n"));
  EXPECT(unit_drop_in(with("secret_file = \"/root/secret\"")) ==
         kHead + std::string("[Service]\nProtectHome=tmpfs\nBindReadOnlyPaths=\"/root/secret\"\n"));
}

TEST_CASE("a disk that returns restarts the service, but only when all disks are present") {
  EXPECT(units_for_returning({}).empty());
  const UnitFiles files = units_for_returning(
      {{"/mnt/usb-1", "/dev/disk/by-uuid/1-a"}, {"/mnt/b", "/dev/disk/by-uuid/2"}});
  const std::string units = "/etc/systemd/system/";
  EXPECT(files.at(units + "dev-disk-by\\x2duuid-1\\x2da.device.d/covey-disk.conf")
             .ends_with("Wants=covey-disk-return.service\n"));
  EXPECT(files.contains(units + "mnt-usb\\x2d1.mount.d/covey-disk.conf"));
  for (const char* line :
       {"ConditionPathExists=/dev/disk/by-uuid/1-a\n", "ConditionPathExists=/dev/disk/by-uuid/2\n",
        "ConditionPathIsMountPoint=|!/mnt/b\n", "After=mnt-b.mount\n"})
    EXPECT(files.at(units + "covey-disk-return.service").find(line) != std::string::npos);
}
