#include "config/disk_set.h"

#include "tests/unit/test.h"

namespace covey {
namespace {

Result<Config> disk_settings(const std::string& text, uint32_t number, size_t disks = 4) {
  DiskLabel label{.set = {.zone = "attic", .first_port = 12000}, .number = number};
  label.set.disks.resize(disks, {.is_listed = true});
  TRY(Config config, parse_config(text, "/d/covey.toml"));
  TRY_STATUS(apply_disk_label(label, config));
  return config;
}

}  // namespace

TEST_CASE("ranges in paths are expanded") {
  using Paths = std::vector<std::string>;
  EXPECT(expand_ranges({"/d{1...3}", "/e"}).value() == Paths{"/d1", "/d2", "/d3", "/e"});
  EXPECT(expand_ranges({"/d{09...10}/c"}).value() == Paths{"/d09/c", "/d10/c"});
  EXPECT(expand_ranges({"{1...2}/{3...4}"}).value() == Paths{"1/3", "1/4", "2/3", "2/4"});
  EXPECT(expand_ranges({"/a...b/{c}"}).value() == Paths{"/a...b/{c}"});
  EXPECT(expand_ranges({"/d{1...16}"}).value().size() == 16);
  for (const char* wrong : {"/d{4...1}", "/d{1...4", "/d{a...c}", "/d{...}", "/d{1...17}",
                            "/d{0...4294967295}", "{1...9}{1...9}"})
    EXPECT(expand_ranges({wrong}).is(ErrorCode::kInvalid));
}

TEST_CASE("each disk gets its own name and ports, and a share of the memory") {
  const Config config =
      disk_settings("memory_cap = \"1GiB\"\nadmin_listen = \"127.0.0.1:3909\"", 2, 3).value();
  EXPECT((config.name == "disk2" && config.zone == "attic" && !config.broadcast));
  EXPECT((config.listen_gossip == "127.0.0.1:12001" && config.listen_rpc == "127.0.0.1:12017"));
  EXPECT(config.listen_admin == "127.0.0.1:3910");
  EXPECT(config.seeds == std::vector<std::string>{"127.0.0.1:12000", "127.0.0.1:12002"});
  EXPECT(config.memory_cap_bytes == (uint64_t{1} << 30) / 3);
  EXPECT(disk_settings("memory_cap = \"64MiB\"", 1).value().memory_cap_bytes == 64 << 20);
}

TEST_CASE("settings that disks cannot share are rejected") {
  for (const char* text :
       {"meta_dir = \"/ssd\"", "data_dirs = [\"data\", \"/more\"]", "secret_file = \"/etc/secret\"",
        "role = \"arbiter\"", "gossip_listen = \"0.0.0.0:4000\"\nrpc_listen = \"0.0.0.0:4003\"",
        "admin_listen = \"127.0.0.1:65535\""})
    EXPECT(disk_settings(text, 1).is(ErrorCode::kInvalid));
}

}  // namespace covey
