#include "config/config.h"

#include <algorithm>
#include <sstream>
#include <utility>

#include "config/times.h"
#include "config/waiting.h"
#include "tests/unit/test.h"

using namespace covey;

TEST_CASE("the template is a valid configuration, also with everything in it active") {
  auto plain = parse_config(config_template(), "/etc/covey/covey.toml");
  REQUIRE(plain.has_value());
  EXPECT(plain->meta_dir == "/etc/covey/meta");
  EXPECT(plain->listen_s3 == "0.0.0.0:3900");

  std::string text = config_template();
  std::string active;
  for (size_t at = 0; at < text.size();) {
    size_t end = text.find('\n', at);
    std::string line = text.substr(at, end - at);
    if (line.size() > 1 && line[0] == '#' && line[1] != ' ') line.erase(0, 1);
    if (line.starts_with("role =")) line = "role = \"gateway\"";  // only that has a cache
    active += line + "\n";
    at = end + 1;
  }
  auto all = parse_config(active, "covey.toml");
  INFO((all ? std::string() : all.error().message));
  REQUIRE(all.has_value());
  EXPECT(all->capacity_bytes == 200'000'000'000ull);
  EXPECT(all->upload_expiry == std::chrono::hours(168));

  const auto chosen =
      with_settings(text, "covey.toml",
                    {{"name", toml_text("n2")}, {"seeds", toml_list({"127.0.0.1:1", "[::1]:2"})}});
  auto some = parse_config(chosen.value_or("?"), "covey.toml");
  REQUIRE(some.has_value());
  EXPECT(some->name == "n2");
  EXPECT(some->seeds.size() == 2);
}

TEST_CASE("what the template shows as a default is the default") {
  const Config unset = *parse_config("", "covey.toml");
  std::istringstream lines(config_template());
  size_t defaults = 0;
  for (std::string line, before; std::getline(lines, line); before = line) {
    if (line.size() < 2 || line[1] == ' ' || before.ends_with("example:")) continue;
    CAPTURE(line);
    const auto set = parse_config(line.substr(1), "covey.toml");
    REQUIRE(set);
    EXPECT(changed_settings(unset, *set).empty());
    ++defaults;
  }
  EXPECT(defaults > 20);
}

TEST_CASE("a reload takes over what needs no restart, and nothing else") {
  Config in_use = *parse_config("", "c");
  const Config file = *parse_config(
      "log_level = \"debug\"\nseeds = [\"a:1\"]\nregion = \"eu\"\ntls_certificate = \"c\"\n"
      "tls_key = \"k\"",
      "c");
  reload_settings(in_use, file);
  EXPECT((in_use.log_level == "debug" && in_use.seeds == file.seeds));
  const std::vector<std::string_view> left{"region", "tls_certificate", "tls_key"};
  EXPECT(changed_settings(in_use, file) == left);
}

TEST_CASE("a wrong setting is named with its line and what is allowed") {
  auto result = parse_config("zone = \"a\"\nnaem = \"x\"\n\ns3_listen = 3900\n", "covey.toml");
  REQUIRE(result.is(ErrorCode::kInvalid));
  const std::string& message = result.error().message;
  EXPECT(message.find("covey.toml:2: unknown setting `naem`; did you mean `name`?") !=
         std::string::npos);
  EXPECT(message.find("covey.toml:4: `s3_listen` must be an address and port") !=
         std::string::npos);
  EXPECT(parse_config("zone = ", "c").is(ErrorCode::kInvalid));
  EXPECT(parse_config("capacity = \"10 bananas\"", "c").is(ErrorCode::kInvalid));
  EXPECT(parse_config("tls_key = \"k\"", "c").is(ErrorCode::kInvalid));
  EXPECT(parse_config("data_dirs = []", "c").is(ErrorCode::kInvalid));
}

namespace {

std::string wrong(const std::string& text) {
  auto config = parse_config(text, "c");
  return config ? "" : config.error().message;
}
bool says(const std::string& message, const std::string& part) {
  INFO(message);
  EXPECT(message.find(part) != std::string::npos);
  return message.find(part) != std::string::npos;
}

}  // namespace

TEST_CASE("what people write in place of a value leads to the line that they meant") {
  // Each in the second line, and behind it what is to be written.
  const std::pair<const char*, const char*> kMistakes[] = {
      {"name = pi2", "name = \"pi2\""},
      {"name = \"pi2", "name = \"pi2\""},
      {"name = pi2\"   # the attic", "name = \"pi2\""},
      {"name = “pi2”", "name = \"pi2\""},
      {"name = \"pi2\",", "name = \"pi2\""},
      {"name: \"pi2\"", "name = \"pi2\""},
      {"name pi2", "name = \"pi2\""},
      {"name = \"my box\"", "name = \"my-box\""},
      {"zone = \"attic   # under the roof", "zone = \"attic\""},
      {"auto_layout = no", "auto_layout = false"},
      {"auto_layout = \"yes\"", "auto_layout = true"},
      {"audit_log = Off", "audit_log = false"},
      {"encrypt_folders = 1", "encrypt_folders = true"},
      {"data_dirs = /mnt/disk1", "data_dirs = [\"/mnt/disk1\"]"},
      {"data_dirs = \"/mnt/disk1\"", "data_dirs = [\"/mnt/disk1\"]"},
      {"data_dirs = /mnt/a, /mnt/b", "data_dirs = [\"/mnt/a\", \"/mnt/b\"]"},
      {"data_dirs = [/mnt/a /mnt/b]", "data_dirs = [\"/mnt/a\", \"/mnt/b\"]"},
      {"data_dirs = [\"/mnt/a, \"/mnt/b\"]", "data_dirs = [\"/mnt/a\", \"/mnt/b\"]"},
      {"meta_dir = /mnt/ssd", "meta_dir = \"/mnt/ssd\""},
      {"seeds = \"192.168.1.7:3901\"", "seeds = [\"192.168.1.7:3901\"]"},
      {"seeds = [\"192.168.1.7\"]", "seeds = [\"192.168.1.7:3901\"]"},
      {"seeds = 192.168.1.7, pi3", "seeds = [\"192.168.1.7:3901\", \"pi3:3901\"]"},
      {"seeds = [\"pi1:3901\", \"pi2:3901\"", "seeds = [\"pi1:3901\", \"pi2:3901\"]"},
      {"seeds = [\"http://pi1:3901/\"]", "seeds = [\"pi1:3901\"]"},
      {"seeds = [\"fd00::7\"]", "seeds = [\"[fd00::7]:3901\"]"},
      {"advertise = \"192.168.1.7:3901\"", "advertise = \"192.168.1.7\""},
      {"advertise = 192.168.1.7", "advertise = \"192.168.1.7\""},
      {"s3_listen = 3900", "s3_listen = \"0.0.0.0:3900\""},
      {"s3_listen = \":8080\"", "s3_listen = \"0.0.0.0:8080\""},
      {"gossip_listen = \"192.168.1.7\"", "gossip_listen = \"192.168.1.7:3901\""},
      {"rpc_listen = \"::\"", "rpc_listen = \"[::]:3902\""},
      {"admin_listen = \"localhost:3903\"", "admin_listen = \"127.0.0.1:3903\""},
      {"region = us-east-1", "region = \"us-east-1\""},
      {"s3_domain = \"https://s3.example.net\"", "s3_domain = \"s3.example.net\""},
      {"new_buckets = close", "new_buckets = \"closed\""},
      {"encryption = false", "encryption = \"off\""},
      {"secret_file = /etc/covey/secret", "secret_file = \"/etc/covey/secret\""},
      {"upload_expiry = 7", "upload_expiry = \"7d\""},
      {"kms_cache = 300", "kms_cache = \"300s\""},
      {"reclaim_delay = \"10 minutes\"", "reclaim_delay = \"10m\""},
      {"scrub_interval = 7 days", "scrub_interval = \"7d\""},
      {"memory_cap = 512", "memory_cap = \"512MiB\""},
      {"memory_cap = 512 mb", "memory_cap = \"512MB\""},
      {"access_log_size = \"64mib\"", "access_log_size = \"64MiB\""},
      {"disk_warning = \"90%\"", "disk_warning = 90"},
      {"disk_warning = 85%", "disk_warning = 85"},
      {"log_level = warning", "log_level = \"warn\""},
      {"log_level = \"INFO\"", "log_level = \"info\""},
      {"access_log = error", "access_log = \"errors\""},
      {"gossip_profile = LAN", "gossip_profile = \"lan\""},
      {"journal = data", "journal = \"data\""},
  };
  for (const auto& [mistake, meant] : kMistakes) {
    const std::string message =
        wrong("region = \"eu\"\n" + std::string(mistake) + "\n\nzone = 'a'\n");
    if (std::string(mistake).starts_with("region") || std::string(mistake).starts_with("zone"))
      continue;  // twice in that file; below
    INFO(mistake);
    says(message, "c:2: ");
    says(message, "write `" + std::string(meant) + "`");
    EXPECT(message.find('\n') == std::string::npos);  // the other lines are right
    EXPECT(wrong(meant).empty());
  }
  says(wrong("region = us-east-1"),
       "c:1: `region`: strings must be enclosed in double quotes; write `region = \"us-east-1\"`");
  says(wrong("\nzone = \"attic   # under the roof"),
       "c:2: `zone`: strings must be enclosed in double quotes; write `zone = \"attic\"`");
}

TEST_CASE("every mistake is told at once, each with its line") {
  const std::string message = wrong(
      "name = pi2\nseeds = [\n  \"pi1:3901\"  # first\n  \"pi3:3901\"\n]\nauto_layout = no\nnaem = "
      "1\n"
      "zone = \"a\"\nzone = \"b\"\n[s3]\n");
  says(message, "c:1: `name`");
  says(message, "\nc:2: `seeds`");
  says(message, "\nc:6: `auto_layout` must be true or false; write `auto_layout = false`");
  says(message, "\nc:7: unknown setting `naem`; did you mean `name`?");
  says(message, "\nc:9: `zone` is already set on line 8");
  says(message, "\nc:10: sections are not supported");
  EXPECT(std::count(message.begin(), message.end(), '\n') == 5);
  says(wrong("[s3]\nlisten = \"0.0.0.0:3900\"\n"),
       "c:1: sections are not supported; remove `[s3]`");
  // Something else was named with --config.
  std::string other;
  for (int i = 0; i < 1000; ++i) other += "<p>covey</p>\n";
  const std::string told = wrong(other);
  says(told, "c:1: syntax error: expected `name = value`");
  EXPECT(std::count(told.begin(), told.end(), '\n') < 30);
}

TEST_CASE("an address that cannot be is refused wherever one stands") {
  says(wrong("zone = \"a\"\nseeds = [\"pi1:3901\", \"192.168.1.300:3901\"]"),
       "c:2: `seeds` must be a list of up to 64 gossip addresses, such as [\"192.168.1.7:3901\"]; "
       "192.168.1.300 is not a valid address: each number must be between 0 and 255");
  for (const char* line :
       {"advertise = \"192.168.1.300\"", "s3_listen = \"192.168.1.300:3900\"",
        "kms_url = \"https://192.168.1.300:7373\"\nkms_certificate = \"c\"\nkms_key = \"k\""})
    says(wrong(line), "192.168.1.300 is not a valid address");
  for (const char* seed : {"pi1:", "pi1:70000", "pi1:port", "fd00::7:3901"})
    EXPECT_FALSE(wrong("seeds = [\"" + std::string(seed) + "\"]").empty());
  for (const char* seed : {"pi1:3901", "pi_1.local:3901", "10.0.0.5.example.net:3901",
                           "[fd00::7]:3901", "300.example:3901", "box-192.168.1.300:3901"})
    EXPECT(wrong("seeds = [\"" + std::string(seed) + "\"]") == "");
}

TEST_CASE(
    "a wrong value that a node can run with is a warning in a file, and refused as new input") {
  for (const std::string line :
       {"seeds = [\"pi1:3901\", \"192.168.1.300:3901\"]", "seeds = [\"pi1:\"]",
        "access_log_file = \"~/access.log\"",
        "kms_token_file = \"$HOME/token\"\nkms_url = \"https://vault:8200/v1/transit\"",
        "kms_url = \"https://192.168.1.300:7373\"\nkms_certificate = \"c\"\nkms_key = \"k\""}) {
    auto config = parse_existing_config("\n" + line, "c");
    REQUIRE(config);
    REQUIRE(config->warnings.size() == 1);
    EXPECT(config->warnings[0].message.starts_with("c:2: "));
    EXPECT(config->seeds.empty() != line.starts_with("seeds"));  // or it would found a cluster
    EXPECT_FALSE(wrong(line).empty());
    EXPECT(with_settings(line, "c", {{"zone", "\"b\""}}).has_value());
    EXPECT_FALSE(with_settings(line, "c", {{"seeds", "[\"pi2:\"]"}}).has_value());
  }
  EXPECT(wrong("s3_listen = \"0.0.0.0:3900\"\nadmin_listen = \"[::1]:3900\"") == "");
}

TEST_CASE("what does not go together is told in the line of what is there") {
  const std::string head = "zone = \"a\"\n\n";
  says(wrong(head + "tls_certificate = \"c\""),
       "c:3: `tls_certificate` and `tls_key` must be set together, but `tls_key` is missing");
  says(wrong(head + "tls_key = \"c\""),
       "c:3: `tls_certificate` and `tls_key` must be set together, but `tls_certificate` is "
       "missing");
  says(wrong(head + "kms_key = \"c\""),
       "c:3: `kms_certificate` and `kms_key` must be set together");
  says(wrong(head + "kms_token_file = \"c\""), "c:3: ");
  says(wrong(head + "kms_url = \"https://kes:7373\""), "c:3: ");
  says(wrong(head + "s3_listen = \"0.0.0.0:3902\""),
       "c:3: `s3_listen` and `rpc_listen` both use port 3902");
  EXPECT(wrong("s3_listen = \"127.0.0.1:1\"\nrpc_listen = \"127.0.0.2:1\"") == "");
  says(wrong(head + "data_dirs = [\"/mnt/a\", \"~/covey\"]"),
       "c:3: `data_dirs`: `~/covey` is not expanded in this file");
  says(wrong(head + "meta_dir = \"$HOME/meta\""), "c:3: `meta_dir`");
}

TEST_CASE("any data folder but the first may be slow") {
  auto config =
      parse_config(R"(data_dirs = ["/a", {path = "/b", tier = "slow"}, {path = "/c"}])", "c");
  REQUIRE(config);
  EXPECT(config->data_dirs == std::vector<std::string>{"/a", "/b", "/c"});
  EXPECT(config->slow_dirs == std::set<size_t>{1});
  // As Ansible writes it.
  EXPECT(wrong("data_dirs = [\n  { path = \"/a\", tier = \"fast\" },\n  { path = \"/b\", tier = "
               "\"slow\" },\n]\nzone = \"z\"") == "");
  for (const char* list :
       {R"([{path = "/a", tier = "slow"}])", R"(["/a", {tier = "slow"}])",
        R"(["/a", {path = "/b", tier = "usb"}])", R"(["/a", {path = "/b", teir = "slow"}])"})
    says(wrong(std::string("data_dirs = ") + list), "any entry except the first may be");
}

TEST_CASE("a text of a user stands in the file as it is") {
  for (const char* text : {"C:\\new", "say \"a\"", "tab\there", "Jürgens Platte"}) {
    auto config = parse_config("meta_dir = " + toml_text("/" + std::string(text)), "c");
    REQUIRE(config);
    EXPECT(config->meta_dir == "/" + std::string(text));
  }
}

TEST_CASE("a key management service is named with what it knows us by") {
  auto wrong = [](const std::string& text) {
    auto config = parse_config(text, "covey.toml");
    return config ? std::string() : config.error().message;
  };
  const std::string vault = "kms_url = \"https://vault:8200/v1/transit\"\n";
  const std::string kes = "kms_url = \"https://kes:7373\"\n";
  EXPECT(wrong(vault + "kms_token_file = \"t\"") == "");
  EXPECT(wrong(kes + "kms_certificate = \"c\"\nkms_key = \"k\"") == "");
  EXPECT(wrong(vault).find("requires `kms_token_file`") != std::string::npos);
  EXPECT(wrong(kes + "kms_token_file = \"t\"").find("treated as a KES URL") != std::string::npos);
  EXPECT(wrong(kes + "kms_certificate = \"c\"").find("must be set together") != std::string::npos);
  EXPECT(wrong("kms_token_file = \"t\"").find("require `kms_url`") != std::string::npos);
  for (const char* url : {"http://vault:8200/v1/transit", "https://", "vault:8200",
                          "https://vault:8200/transit", "https://vault:8200/v1/transit/"})
    EXPECT(wrong("kms_url = \"" + std::string(url) + "\"").find("`kms_url` must be") !=
           std::string::npos);
  EXPECT(wrong("kms_cache = \"2d\"").find("and one day") != std::string::npos);
}

TEST_CASE("sizes, durations and addresses") {
  EXPECT(parse_size("1.5KiB") == 1536u);
  EXPECT(parse_size("2 GB") == 2'000'000'000u);
  EXPECT(parse_size("10G") == 10u * (1ull << 30));
  EXPECT_FALSE(parse_size("-1"));
  EXPECT_FALSE(parse_size("1e300TB"));
  EXPECT_FALSE(parse_size("nan"));
  EXPECT(parse_duration("2h") == std::chrono::hours(2));
  EXPECT_FALSE(parse_duration("2"));
  EXPECT(parse_milliseconds("100ms") == std::chrono::milliseconds(100));
  EXPECT(parse_milliseconds("1.5s") == std::chrono::milliseconds(1500));
  EXPECT_FALSE(parse_milliseconds("100"));
  EXPECT(parse_listen("[::1]:80")->host == "::1");
  EXPECT_FALSE(parse_listen("::1:80"));
  EXPECT_FALSE(parse_listen("localhost:80"));
  EXPECT_FALSE(parse_listen("127.0.0.1:70000"));
}

TEST_CASE("a time has its own zone, or the one that is asked for") {
  constexpr int64_t kEve = 1'798'120'800'000;  // 2026-12-24 14:00 UTC
  for (const char* text :
       {"2026-12-24 14:00", "2026-12-24T14:00:00Z", "2026-12-24 15:00 +01:00",
        "2026-12-24T08:30-0530", " 2026-12-24 14:00 utc", "2026-12-24 15:00:00 CET",
        "[2026-12-24 09:00:00 EST]", "2026-12-24 15:00+01", "2026-12-24 15:00:00 +0100 CET",
        "Thu, 24 Dec 2026 14:00:00 GMT", "Thu, 24 Dec 2026 15:00:00 +0100"})
    EXPECT(parse_time(text, true) == WallTime{kEve});
  EXPECT(parse_time("2026-12-24T14:00:05.25Z") == WallTime{kEve + 5250});
  for (const char* text :
       {"", "14:00", "2026-02-30", "2026-12-24 24:00", "24.12.2026", "2026-12-24 14",
        "2026-12-24 14:00 CST", "1969-01-01", "2026-12-30-22:52", "2026-12-30-08:00",
        "2026-12-30 -22:52", "2026-12-24 2:00 PM", "2026-12-24 14:00 +01:75",
        "2026-12-24 14:00 UTC+1", "Mon, 30 Feb 2026 14:00:00 GMT"})
    EXPECT(!parse_time(text, true));
  for (const char* text :
       {"2026-12-24T14:00:00Z", "2026-12-24T14:00:00.000Z", "Thu, 24 Dec 2026 14:00:00 GMT"})
    EXPECT(parse_inclusive_time(text) == WallTime{kEve + 999});
  EXPECT(parse_inclusive_time("2026-12-24T14:00Z") == WallTime{kEve});
  EXPECT(parse_inclusive_time("2026-12-24T14:00:00.001Z") == WallTime{kEve + 1});
}

TEST_CASE("settings are changed where they stand, and every other line stays") {
  auto changed = [](std::string text, const std::vector<SettingValue>& values) {
    auto out = with_settings(std::move(text), "covey.toml", values);
    return out ? *out : out.error().message;
  };
  EXPECT(changed("zone = 'a'  # attic\nseeds = [\n  \"x:1\",  # old\n]\n",
                 {{"zone", toml_text("b")}, {"seeds", toml_list({"y:1", "z:2"})}}) ==
         "zone = \"b\"  # attic\nseeds = [\"y:1\", \"z:2\"]\n");
  EXPECT(changed("# A box.\n#name = \"node1\"\nzone = \"a\"", {{"name", toml_text("pi")}}) ==
         "# A box.\nname = \"pi\"\nzone = \"a\"");
  EXPECT(changed("zone = \"a\"\n", {{"name", toml_text("pi")}}) == "name = \"pi\"\nzone = \"a\"\n");
  EXPECT(changed("", {{"name", toml_text("not a name")}}).find("`name` must be") !=
         std::string::npos);
  auto fresh = with_settings(config_template(), "covey.toml", {{"seeds", toml_list({"y:1"})}});
  REQUIRE(fresh);
  EXPECT(fresh->size() < config_template().size());
  EXPECT(parse_config(*fresh, "covey.toml")->seeds.size() == 1);
}

TEST_CASE("a change of settings wants a reload or a restart") {
  auto waits = [](const std::string& in_use, const std::string& file) {
    WaitingSettings waiting =
        waiting_settings(*parse_config(in_use, "c"), *parse_config(file, "c"));
    std::string text;
    for (const std::string& name : waiting.reload) text += name + " ";
    text += "|";
    for (const std::string& name : waiting.restart) text += " " + name;
    return text;
  };
  const std::string one = "tls_certificate = \"1\"\ntls_key = \"k\"\n";
  EXPECT(waits("zone = \"a\"", "zone = \"a\"") == "|");
  EXPECT(waits("", "log_level = \"debug\"\nregion = \"eu-west-1\"") == "log_level | region");
  EXPECT(waits(one, "tls_certificate = \"2\"\ntls_key = \"k\"\n") == "tls_certificate |");
  EXPECT(waits("", one) == "| tls_certificate tls_key");
  EXPECT(waits(one, "") == "| tls_certificate tls_key");
}

TEST_CASE("event_backlog is a size of at least 1MiB, and a reload takes it") {
  const auto before = parse_config("", "c"), after = parse_config("event_backlog = \"1MiB\"", "c");
  REQUIRE(after);
  EXPECT(before->event_backlog_bytes == uint64_t{1} << 30);
  EXPECT(after->event_backlog_bytes == uint64_t{1} << 20);
  EXPECT(waiting_settings(*before, *after).reload == std::vector<std::string>{"event_backlog"});
  const auto small = parse_config("event_backlog = \"1000KiB\"", "c");
  REQUIRE(!small);
  EXPECT(small.error().message.find("at least 1MiB") != std::string::npos);
}

TEST_CASE("repair has a bandwidth and hours, and a reload takes them") {
  Config in_use = *parse_config("", "c");
  const auto file =
      parse_config("repair_bandwidth = \"2Mbit\"\nrepair_bandwidth_hours = \"22:00-06:30\"", "c");
  REQUIRE(file);
  reload_settings(in_use, *file);
  EXPECT(in_use.repair_bandwidth == 250'000);
  const DayHours hours = in_use.repair_bandwidth_hours;
  EXPECT((hours.contains(22 * 60) && hours.contains(389) && !hours.contains(390)));
  for (const char* wrong : {"repair_bandwidth = 2", "repair_bandwidth = \"2M\"",
                            "repair_bandwidth = \"100kbit\"", "repair_bandwidth_hours = \"8-22\""})
    EXPECT(parse_config(wrong, "c").is(ErrorCode::kInvalid));
}
