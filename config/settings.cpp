// The table of settings. The parser, a reload, the file of `covey init` and the manual read it.
#include <algorithm>
#include <utility>

#include "base/core/private_url.h"
#include "base/core/text.h"
#include "base/os/resources.h"
#include "config/meant.h"
#include "config/memory_cap.h"
#include "config/own_addresses.h"
#include "config/setting.h"
#include "gossip/swim/member.h"

namespace covey {
namespace {

template <class T>
Field field_of(T Config::* member, std::function<std::optional<T>(const toml::node&)> parse) {
  return {[=](const toml::node& node, Config& config) {
            std::optional<T> value = parse(node);
            if (value) config.*member = std::move(*value);
            return value.has_value();
          },
          [=](const Config& a, const Config& b) { return a.*member == b.*member; },
          [=](const Config& from, Config& to) { to.*member = from.*member; }};
}

constexpr const char* kHoursAllowed =
    "a range between two different times of day, such as \"08:00-22:00\", or \"all\"";

bool valid_name(std::string_view text) { return is_word(text, "-_.", 63); }

Field text(std::string Config::* member, std::function<bool(const std::string&)> valid) {
  return field_of<std::string>(member, [=](const toml::node& node) -> std::optional<std::string> {
    auto string = node.as_string();
    if (!string || !valid(string->get())) return std::nullopt;
    return string->get();
  });
}
bool any_path(const std::string& s) { return !s.empty() && s.size() < 1024; }
bool listen_address(const std::string& s) { return parse_listen(s).has_value(); }
bool listen_address_or_off(const std::string& s) { return s == "off" || listen_address(s); }
// A wrong seed stays in the list, and the lookup skips it: a node without seeds founds a cluster.
bool tolerated_seed(const std::string& s) { return s.find(':') != s.npos; }
// A path tells Vault from KES: Vault's is that of an engine.
bool kms_address(const std::string& s) {
  const size_t path = s.find('/', s.find("://") + 3);
  return is_private_url(s) && s.size() < 256 && s.find_first_of("?#@ ") == s.npos &&
         (path == s.npos || (s.compare(path, 4, "/v1/") == 0 && s.back() != '/'));
}
Field one_of(std::string Config::* member, std::vector<std::string> values) {
  return text(member, [values](const std::string& s) {
    return std::find(values.begin(), values.end(), s) != values.end();
  });
}
Field size(uint64_t Config::* member, uint64_t min) {
  return field_of<uint64_t>(member, [=](const toml::node& node) -> std::optional<uint64_t> {
    std::optional<uint64_t> value;
    if (auto number = node.as_integer(); number && number->get() >= 0)
      value = static_cast<uint64_t>(number->get());
    else if (auto string = node.as_string())
      value = parse_size(string->get());
    if (value && *value < min) return std::nullopt;
    return value;
  });
}
Field count(uint64_t Config::* member, uint64_t min, uint64_t max) {
  return field_of<uint64_t>(member, [=](const toml::node& node) -> std::optional<uint64_t> {
    auto number = node.as_integer();
    if (!number || number->get() < 0) return std::nullopt;
    const auto value = static_cast<uint64_t>(number->get());
    if (value < min || value > max) return std::nullopt;
    return value;
  });
}
Field duration(std::chrono::seconds Config::* member, std::chrono::seconds min,
               std::chrono::seconds max = std::chrono::seconds::max()) {
  using Seconds = std::chrono::seconds;
  return field_of<Seconds>(member, [=](const toml::node& node) -> std::optional<Seconds> {
    auto string = node.as_string();
    auto value = string ? parse_duration(string->get()) : std::nullopt;
    if (value && (*value < min || *value > max)) return std::nullopt;
    return value;
  });
}
template <class T>
Field parsed(T Config::* member, std::optional<T> (*parse)(std::string_view)) {
  return field_of<T>(member, [=](const toml::node& node) -> std::optional<T> {
    auto string = node.as_string();
    return string ? parse(string->get()) : std::nullopt;
  });
}
// With less, a block would take minutes.
std::optional<uint64_t> parse_repair_bandwidth(std::string_view text) {
  const std::optional<uint64_t> rate = parse_bandwidth(text);
  return rate && *rate > 0 && *rate < 256'000 / 8 ? std::nullopt : rate;
}
Field boolean(bool Config::* member) {
  return field_of<bool>(member, [](const toml::node& node) -> std::optional<bool> {
    auto value = node.as_boolean();
    if (!value) return std::nullopt;
    return value->get();
  });
}
Field texts(std::vector<std::string> Config::* member, size_t min, size_t max,
            std::function<bool(const std::string&)> valid) {
  using Texts = std::vector<std::string>;
  return field_of<Texts>(member, [=](const toml::node& node) -> std::optional<Texts> {
    auto array = node.as_array();
    if (!array || array->size() < min || array->size() > max) return std::nullopt;
    Texts values;
    for (const toml::node& item : *array) {
      auto string = item.as_string();
      if (!string || !valid(string->get())) return std::nullopt;
      values.push_back(string->get());
    }
    return values;
  });
}

bool advertised_host(const std::string& s) {
  if (is_ipv6(s)) return parse_listen("[" + s + "]:1").has_value();
  // The resolver would read "192.168.1" as an address, too.
  if (s.find_first_not_of("0123456789.") == s.npos) return parse_listen(s + ":1").has_value();
  return is_word(s, "-_.", kMemberHostBytesMax) && may_resolve(s + ":1");
}
// One host, or a list.
Field hosts(std::vector<std::string> Config::* member) {
  Field field = texts(member, 1, kAdvertisedMax, advertised_host);
  field.take = [member, list = field.take](const toml::node& node, Config& config) {
    const auto* one = node.as_string();
    if (!one || !advertised_host(one->get())) return list(node, config);
    config.*member = {one->get()};
    return true;
  };
  return field;
}

// Each is a path, or a table with a path and a tier. The first holds the journal, so it is fast.
bool take_data_dirs(const toml::node& node, Config& config) {
  const toml::array* array = node.as_array();
  if (!array || array->empty() || array->size() > kDataDirsMax) return false;
  std::vector<std::string> dirs;
  std::set<size_t> slow;
  for (const toml::node& item : *array) {
    const toml::table* table = item.as_table();
    const toml::node* path = table ? table->get("path") : &item;
    if (!path || !path->is_string() || !any_path(path->as_string()->get())) return false;
    if (table && table->size() > 1) {
      const std::string tier = (*table)["tier"].value_or(std::string());
      if (table->size() > 2 || (tier != "fast" && (tier != "slow" || dirs.empty()))) return false;
      if (tier == "slow") slow.insert(dirs.size());
    }
    dirs.push_back(path->as_string()->get());
  }
  config.data_dirs = std::move(dirs), config.slow_dirs = std::move(slow);
  return true;
}
bool same_data_dirs(const Config& a, const Config& b) {
  return a.data_dirs == b.data_dirs && a.slow_dirs == b.slow_dirs;
}

using namespace std::chrono_literals;
using enum Setting::Needs;

Setting::Value by_default(std::string_view toml) { return {toml, true}; }
Setting::Value for_example(std::string_view toml) { return {toml, false}; }

std::vector<Setting> node_settings() {
  return {
      {"name", for_example(R"("node1")"), kRestart, "The node name. Defaults to the host name.",
       "a name that is unique in the cluster, with up to 63 letters, digits, '-', '_' or '.'",
       text(&Config::name, valid_name)},
      {"zone", by_default(R"("default")"), kRestart,
       "The node's location. Copies are spread across zones, so give each site, or each machine, "
       "its own zone.",
       "a name with up to 63 letters, digits, '-', '_' or '.'", text(&Config::zone, valid_name)},
      {"role", by_default(R"("data")"), kRestart,
       "The node's role. An arbiter takes part in quorums but stores objects only while a data "
       "node is down. A gateway only serves S3 requests. See docs/operate/roles.md.",
       "\"data\", \"arbiter\" or \"gateway\"", parsed(&Config::role, parse_role)},
      {"secret_file", by_default(R"("secret")"), kRestart,
       "The secret shared by all nodes. Anyone who has it can join the cluster.",
       "the path of the cluster secret file", text(&Config::secret_file, any_path)},
      {"secret_file_key", for_example(R"("credential:covey")"), kRestart,
       "Encrypts secret_file with a key that is not stored on this disk. See "
       "docs/operate/security.md.",
       "the source of the key that encrypts secret_file: \"credential:NAME\" (a systemd "
       "credential) or \"fd:3\"",
       text(&Config::secret_file_key, valid_key_source)},
      {"memory_cap", by_default(R"("256MiB")"), kReload,
       "New requests are throttled when memory use exceeds this limit. If unset, the limit is at "
       "most half the memory of the machine or cgroup.",
       "a size of at least 64MiB, such as \"256MiB\"",
       size(&Config::memory_cap_bytes, kMemoryCapBytesMin)},
      {"gateway_loops", for_example("0"), kRestart,
       "The number of additional threads that serve S3 connections. Defaults to 0 on machines with "
       "fewer than 8 cores, otherwise to one per 4 cores, up to 8.",
       "a number from 0 to 64, such as 4", count(&Config::gateway_loops, 0, 64)},
  };
}

std::vector<Setting> disk_settings() {
  return {
      {"meta_dir", by_default(R"("meta")"), kRestart,
       "The metadata directory. Put it on the fastest, most durable disk.", "a directory",
       text(&Config::meta_dir, any_path)},
      {"data_dirs",
       by_default(R"(["data"])"),
       kRestart,
       "The directories for object data. Specify a slow disk as { path = \"/mnt/usb\", tier = "
       "\"slow\" }; it cannot be the first entry.",
       "a list of 1 to 16 directories, such as [\"/mnt/disk1\"]; any entry except the first may be "
       "{ path = \"/mnt/usb\", tier = \"slow\" }",
       {take_data_dirs, same_data_dirs}},
      {"journal", by_default(R"("data")"), kRestart,
       "The location of the journal of acknowledged writes. With \"data\", everything can be "
       "recovered from data_dirs alone. Use \"meta\" if only meta_dir is on a fast disk.",
       "\"data\" (in the first data directory) or \"meta\" (in meta_dir)",
       one_of(&Config::journal, {"data", "meta"})},
      {"capacity", for_example(R"("200GB")"), kRestart,
       "How much disk space to use. Defaults to the total size of the file systems that contain "
       "data_dirs.",
       "a size of at least 100MB, such as \"200GB\" or \"1.5TiB\"",
       size(&Config::capacity_bytes, 100'000'000)},
      {"cache_dir", for_example(R"("/mnt/nvme/covey-cache")"), kRestart,
       "The directory for a gateway's read cache. If unset, there is no disk cache.", "a directory",
       text(&Config::cache_dir, any_path)},
      {"cache_size", for_example(R"("200GB")"), kRestart, "The maximum size of cache_dir.",
       "a size of at least 16MiB, such as \"200GB\" or \"1.5TiB\"",
       size(&Config::cache_bytes, kCacheBytesMin)},
      {"disk_warning", by_default("90"), kRestart,
       "Warn when disk usage reaches this percentage. With 100, warn only when a disk is full.",
       "a percentage from 10 to 100, such as 90", count(&Config::disk_warning_percent, 10, 100)},
      {"reclaim_delay", by_default(R"("10m")"), kRestart,
       "How long replaced data is kept for reads in progress.",
       "a duration of at least one second, such as \"10m\"", duration(&Config::reclaim_delay, 1s)},
      {"scrub_interval", for_example(R"("7d")"), kRestart,
       "How often every block is read and verified. Defaults to between 7 and 90 days, so that the "
       "scrub reads about 100 TB a year from the fullest disk.",
       "a duration of at least one hour, such as \"7d\"", duration(&Config::scrub_interval, 1h)},
      {"scrub_hours", by_default(R"("all")"), kReload,
       "The hours during which the scrub may run, in the node's time zone. An unfinished pass "
       "continues the next day.",
       kHoursAllowed, parsed(&Config::scrub_hours, parse_hours)},
      {"metadata_check_interval", for_example(R"("1h")"), kRestart,
       "How often all metadata is read and verified. Defaults to one hour for each GiB of the "
       "metadata file, between 1 and 24 hours.",
       "a duration of at least ten seconds, such as \"1h\"",
       duration(&Config::metadata_check_interval, 10s)},
      {"snapshot_interval", by_default(R"("24h")"), kRestart,
       "How often the metadata is copied to the first data directory, if it has changed.",
       "a duration of at least one minute, such as \"24h\"",
       duration(&Config::snapshot_interval, 1min)},
  };
}

std::vector<Setting> network_settings() {
  return {
      {"seeds", for_example(R"(["192.168.1.7:3901"])"), kReload,
       "The gossip addresses of one or more other nodes. Host names are re-resolved. The first "
       "node of a cluster has no seeds.",
       "a list of up to 64 gossip addresses, such as [\"192.168.1.7:3901\"]",
       texts(&Config::seeds, 0, kSeedsMax, [](const std::string& s) { return may_resolve(s); }),
       texts(&Config::seeds, 0, kSeedsMax, tolerated_seed)},
      {"broadcast", by_default("true"), kReload,
       "Search the local networks by UDP broadcast when too few other nodes are reachable.",
       "true or false", boolean(&Config::broadcast)},
      {"tls_for_blocks", by_default("false"), kRestart,
       "Use TLS to and from this node even for blocks that are already encrypted at rest. This "
       "adds forward secrecy at the cost of CPU time.",
       "true or false", boolean(&Config::tls_for_blocks)},
      {"advertise", for_example(R"("192.168.1.8")"), kRestart,
       "The host names or addresses at which other nodes can reach this node. If unset, they are "
       "detected automatically.",
       "an address or host name of up to 58 characters without a port, or a list of up to 4, such "
       "as [\"covey.example.net\", \"192.168.1.7\"]",
       hosts(&Config::advertise)},
      {"auto_layout", by_default("true"), kRestart,
       "Expand the cluster automatically when a node joins. If false, an operator must apply the "
       "change.",
       "true or false", boolean(&Config::auto_layout)},
      {"gossip_profile", by_default(R"("edge")"), kRestart,
       "How much network delay the failure detector tolerates.", "\"lan\", \"wan\" or \"edge\"",
       one_of(&Config::gossip_profile, {"lan", "wan", "edge"})},
      {"repair_bandwidth", by_default(R"("unlimited")"), kReload,
       "The maximum transfer rate, in each direction, for repairs and background replication on "
       "this node. See docs/operate/multi-site.md.",
       "a rate of at least 256kbit in bits or bytes per second, such as \"5Mbit\" or \"2MB\", or "
       "\"unlimited\"",
       parsed(&Config::repair_bandwidth, parse_repair_bandwidth)},
      {"repair_bandwidth_hours", by_default(R"("all")"), kReload,
       "The hours during which repair_bandwidth applies, in the node's time zone. At other times "
       "there is no limit.",
       kHoursAllowed, parsed(&Config::repair_bandwidth_hours, parse_hours)},
      {"s3_listen", by_default(R"("0.0.0.0:3900")"), kRestart,
       "The listen address for S3. 0.0.0.0 also accepts IPv6 connections.",
       "an address and port, such as \"0.0.0.0:3900\" or \"[::]:3900\"",
       text(&Config::listen_s3, listen_address)},
      {"gossip_listen", by_default(R"("0.0.0.0:3901")"), kRestart,
       "The listen address for gossip (UDP) and for connections from nodes behind NAT (TCP).",
       "an address and port, such as \"0.0.0.0:3901\"",
       text(&Config::listen_gossip, listen_address)},
      {"rpc_listen", by_default(R"("0.0.0.0:3902")"), kRestart,
       "The listen address for RPCs from other nodes (TCP).",
       "an address and port, such as \"0.0.0.0:3902\"", text(&Config::listen_rpc, listen_address)},
      {"console_listen", for_example(R"("0.0.0.0:3903")"), kRestart,
       "The listen address for the console. Defaults to port 3903 on the address of s3_listen.",
       "an address and port, such as \"0.0.0.0:3903\", or \"off\"",
       text(&Config::listen_console, listen_address_or_off)},
      {"admin_listen", for_example(R"("127.0.0.1:3909")"), kRestart,
       "The listen address for /metrics and /health. Commands use a Unix socket in meta_dir "
       "instead.",
       "an address and port for /metrics and /health, such as \"127.0.0.1:3909\"",
       text(&Config::listen_admin, listen_address)},
  };
}

std::vector<Setting> s3_settings() {
  return {
      {"region", by_default(R"("us-east-1")"), kRestart,
       "The region that clients sign requests for.", "a region name, such as \"us-east-1\"",
       text(&Config::region, valid_name)},
      {"any_region", by_default("false"), kRestart,
       "Accept requests for any region, as MinIO does. `covey serve DIR` sets this for a new "
       "store.",
       "true or false", boolean(&Config::any_region)},
      {"ignore_acls", by_default("false"), kRestart,
       "As with MinIO, ACL headers on new objects and buckets are ignored, and only a private ACL "
       "can be set. Existing ACLs still apply. `covey server` sets this for a new store.",
       "true or false", boolean(&Config::ignore_acls)},
      {"any_role", by_default("false"), kRestart,
       "As with MinIO, AssumeRole for a role that does not exist returns a session with the "
       "caller's own permissions. `covey server` sets this for a new store.",
       "true or false", boolean(&Config::any_role)},
      {"cors_origins", by_default("[]"), kRestart,
       "The web origins allowed to access buckets that have no CORS rules. Each may contain one "
       "`*`. `covey server` allows all origins for a new store.",
       "a list of up to 256 origins, such as [\"https://app.example.net\"]",
       texts(&Config::cors_origins, 0, 256, any_path)},
      {"s3_domain", for_example(R"("s3.example.net")"), kRestart,
       "The domain for virtual-hosted-style requests. If unset, only path-style requests are "
       "supported.",
       "a domain, such as \"s3.example.net\" for bucket.s3.example.net",
       text(&Config::s3_domain, valid_name)},
      {"tls_certificate", for_example(R"("cert.pem")"), kReload,
       "The certificate for HTTPS. Enabling or disabling HTTPS requires a restart.", "a PEM file",
       text(&Config::tls_certificate, any_path)},
      {"tls_key", for_example(R"("key.pem")"), kReload, "The private key for tls_certificate.",
       "a PEM file", text(&Config::tls_key, any_path)},
      {"new_buckets", by_default(R"("open")"), kRestart,
       "The initial access settings of new buckets. With \"closed\", as on AWS, public access is "
       "blocked until the owner allows it.",
       "\"open\" (ACLs can be used) or \"closed\" (ACLs are ignored and all public access is "
       "blocked)",
       one_of(&Config::new_buckets, {"open", "closed"})},
      {"upload_expiry", by_default(R"("7d")"), kRestart,
       "Incomplete multipart uploads are aborted after this time.",
       "a duration of at least one hour, such as \"7d\"", duration(&Config::upload_expiry, 1h)},
      {"event_backlog", by_default(R"("1GiB")"), kReload,
       "The maximum size of the backlog of undelivered events. Above this limit, the oldest events "
       "are dropped.",
       "a size of at least 1MiB, such as \"1GiB\"", size(&Config::event_backlog_bytes, 1ull << 20)},
      {"lifecycle_day", by_default(R"("24h")"), kRestart,
       "The length of a day in lifecycle rules. Intended for tests.",
       "a duration between one second and one day, such as \"10s\"",
       duration(&Config::lifecycle_day, 1s, 24h)},
  };
}

std::vector<Setting> encryption_settings() {
  return {
      {"encryption", by_default(R"("auto")"), kRestart,
       "The cipher for objects at rest. \"auto\" uses AES unless a node in the cluster lacks "
       "hardware support for it.",
       "\"auto\", \"aes-256-gcm\", \"xchacha20-poly1305\" or \"off\" (encrypt only if a client or "
       "bucket requests it)",
       one_of(&Config::encryption, {"auto", "aes-256-gcm", "xchacha20-poly1305", "off"})},
      {"encrypt_folders", by_default("false"), kRestart,
       "Use file system encryption for meta_dir and data_dirs, including file names. Set this "
       "before the first start.",
       "true or false", boolean(&Config::encrypt_folders)},
      {"kms_url", for_example(R"("https://vault.example.net:8200/v1/transit")"), kRestart,
       "The key management service that decrypts keys created with `covey kms create --external`. "
       "See docs/guide/encryption.md.",
       "a URL such as \"https://host:8200/v1/transit\" for the transit engine of Vault or OpenBao, "
       "or \"https://host:7373\" for KES; http:// is allowed only for a service on this machine",
       text(&Config::kms_url,
            [](const std::string& s) { return kms_address(s) && impossible_address(s).empty(); }),
       text(&Config::kms_url, kms_address)},
      {"kms_token_file", for_example(R"("kms-token")"), kRestart, "The token for Vault or OpenBao.",
       "a file containing a Vault or OpenBao token", text(&Config::kms_token_file, any_path)},
      {"kms_certificate", for_example(R"("kms.crt")"), kRestart, "The client certificate for KES.",
       "a PEM file", text(&Config::kms_certificate, any_path)},
      {"kms_key", for_example(R"("kms.key")"), kRestart, "The private key for kms_certificate.",
       "a PEM file", text(&Config::kms_key, any_path)},
      {"kms_ca", for_example(R"("kms-ca.crt")"), kRestart,
       "The CA certificate for the key management service, if the system does not already trust "
       "its issuer.",
       "a PEM file", text(&Config::kms_ca, any_path)},
      {"kms_cache", by_default(R"("5m")"), kRestart,
       "How long a decrypted key remains usable while the key management service is unreachable.",
       "a duration between one second and one day, such as \"5m\"",
       duration(&Config::kms_cache, 1s, 24h)},
  };
}

std::vector<Setting> log_settings() {
  return {
      {"log_level", by_default(R"("info")"), kReload, "How much the node logs to standard error.",
       "\"debug\", \"info\", \"warn\", \"error\" or \"off\"",
       one_of(&Config::log_level, {"debug", "info", "warn", "error", "off"})},
      {"access_log", by_default(R"("off")"), kReload,
       "Which S3 requests are logged. \"writes\" includes errors. See docs/operate/logs.md.",
       "\"off\", \"errors\", \"writes\" or \"all\"",
       one_of(&Config::access_log, {"off", "errors", "writes", "all"})},
      {"access_log_file", for_example(R"("stderr")"), kReload,
       "The destination of the access log. Defaults to logs/access.log in the first data "
       "directory.",
       "a file path, or \"stderr\" for the systemd journal",
       text(&Config::access_log_file, any_path)},
      {"access_log_size", by_default(R"("64MiB")"), kReload,
       "The size at which the access log is rotated.", "a size of at least 1MiB, such as \"64MiB\"",
       size(&Config::access_log_size_bytes, 1ull << 20)},
      {"access_log_old_files", by_default("4"), kReload,
       "The number of rotated access log files to keep.", "a number from 0 to 1000",
       count(&Config::access_log_old_files, 0, 1000)},
      {"audit_log", by_default("true"), kReload,
       "Record administrative actions in logs/audit.log and object access in logs/objects, both in "
       "the first data directory. `covey who` reads the object log.",
       "true or false", boolean(&Config::audit_log)},
      {"bucket_log_interval", by_default(R"("5m")"), kRestart,
       "How often new log records are delivered for buckets with server access logging (?logging).",
       "a duration of at least one second, such as \"5m\"",
       duration(&Config::bucket_log_interval, 1s)},
  };
}

}  // namespace

const std::vector<SettingGroup>& setting_groups() {
  static const std::vector<SettingGroup> all = {
      {"This node", node_settings()},        {"Disks", disk_settings()},
      {"Network", network_settings()},       {"S3", s3_settings()},
      {"Encryption", encryption_settings()}, {"Logs", log_settings()},
  };
  return all;
}

const std::vector<Setting>& settings() {
  static const std::vector<Setting> all = [] {
    std::vector<Setting> rows;
    for (const SettingGroup& group : setting_groups())
      rows.insert(rows.end(), group.settings.begin(), group.settings.end());
    return rows;
  }();
  return all;
}

const Setting* find_setting(std::string_view name) {
  auto found = std::find_if(settings().begin(), settings().end(),
                            [name](const Setting& one) { return one.name == name; });
  return found == settings().end() ? nullptr : &*found;
}

uint64_t usual_gateway_loops() {
  const uint64_t cores = own_resources().processors;
  return cores < 8 ? 0 : std::min<uint64_t>(cores / 4, 8);
}

std::vector<std::string_view> changed_settings(const Config& before, const Config& after) {
  std::vector<std::string_view> names;
  for (const Setting& setting : settings())
    if (!setting.field.same(before, after)) names.push_back(setting.name);
  return names;
}

}  // namespace covey
