// The table of settings: name, what is allowed, how it is stored.
#include <algorithm>
#include <thread>
#include <utility>

#include "base/core/private_url.h"
#include "config/meant.h"
#include "config/setting.h"

namespace covey {
namespace {

template <class T>
Field field_of(T Config::*member, std::function<std::optional<T>(const toml::node&)> parse) {
  return {[=](const toml::node& node, Config& config) {
            std::optional<T> value = parse(node);
            if (value) config.*member = std::move(*value);
            return value.has_value();
          },
          [=](const Config& a, const Config& b) { return a.*member == b.*member; }};
}

bool valid_name(std::string_view text) {
  return !text.empty() && text.size() <= 63 &&
         std::all_of(text.begin(), text.end(), [](unsigned char c) {
           return std::isalnum(c) || c == '-' || c == '_' || c == '.';
         });
}

Field text(std::string Config::*member, std::function<bool(const std::string&)> valid) {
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
Field one_of(std::string Config::*member, std::vector<std::string> values) {
  return text(member, [values](const std::string& s) {
    return std::find(values.begin(), values.end(), s) != values.end();
  });
}
Field size(uint64_t Config::*member, uint64_t min) {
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
Field count(uint64_t Config::*member, uint64_t min, uint64_t max) {
  return field_of<uint64_t>(member, [=](const toml::node& node) -> std::optional<uint64_t> {
    auto number = node.as_integer();
    if (!number || number->get() < 0) return std::nullopt;
    const auto value = static_cast<uint64_t>(number->get());
    if (value < min || value > max) return std::nullopt;
    return value;
  });
}
Field duration(std::chrono::seconds Config::*member, std::chrono::seconds min,
               std::chrono::seconds max = std::chrono::seconds::max()) {
  using Seconds = std::chrono::seconds;
  return field_of<Seconds>(member, [=](const toml::node& node) -> std::optional<Seconds> {
    auto string = node.as_string();
    auto value = string ? parse_duration(string->get()) : std::nullopt;
    if (value && (*value < min || *value > max)) return std::nullopt;
    return value;
  });
}
Field boolean(bool Config::*member) {
  return field_of<bool>(member, [](const toml::node& node) -> std::optional<bool> {
    auto value = node.as_boolean();
    if (!value) return std::nullopt;
    return value->get();
  });
}
Field texts(std::vector<std::string> Config::*member, size_t min, size_t max,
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

std::vector<Setting> with_log_settings(std::vector<Setting> all) {
  using namespace std::chrono_literals;
  const std::vector<Setting> logs = {
      {"log_level", "\"debug\", \"info\", \"warn\", \"error\" or \"off\"",
       one_of(&Config::log_level, {"debug", "info", "warn", "error", "off"})},
      {"access_log", "\"off\", \"errors\", \"writes\" or \"all\"",
       one_of(&Config::access_log, {"off", "errors", "writes", "all"})},
      {"access_log_file", "a file, or \"stderr\" for the journal",
       text(&Config::access_log_file, any_path)},
      {"access_log_size", "a size of at least 1MiB, like \"64MiB\"",
       size(&Config::access_log_size_bytes, 1ull << 20)},
      {"access_log_old_files", "how many old files are kept, 0 to 1000",
       count(&Config::access_log_old_files, 0, 1000)},
      {"audit_log", "true or false", boolean(&Config::audit_log)},
      {"bucket_log_interval", "a time of at least a second, like \"5m\"",
       duration(&Config::bucket_log_interval, 1s)},
  };
  all.insert(all.end(), logs.begin(), logs.end());
  return all;
}

}  // namespace

const std::vector<Setting>& settings() {
  using namespace std::chrono_literals;
  static const std::vector<Setting> all = with_log_settings({
      {"name", "a name of up to 63 letters, digits, '-', '_', '.', unique in the cluster",
       text(&Config::name, valid_name)},
      {"zone", "a name of up to 63 letters, digits, '-', '_', '.': copies are spread over zones",
       text(&Config::zone, valid_name)},
      {"capacity", "a size of at least 100MB like \"200GB\" or \"1.5TiB\"",
       size(&Config::capacity_bytes, 100'000'000)},
      {"meta_dir", "a folder", text(&Config::meta_dir, any_path)},
      {"data_dirs",
       "a list of 1 to 16 folders, [\"/mnt/disk1\"]; any but the first may be "
       "{ path = \"/mnt/usb\", tier = \"slow\" }",
       {take_data_dirs, same_data_dirs}},
      {"journal", "\"data\" (in the first of data_dirs) or \"meta\" (in meta_dir)",
       one_of(&Config::journal, {"data", "meta"})},
      {"secret_file", "a file that holds the cluster secret", text(&Config::secret_file, any_path)},
      {"secret_file_key",
       "where the key comes from that secret_file is sealed with: \"credential:NAME\" (of "
       "systemd) or \"fd:3\"",
       text(&Config::secret_file_key, valid_key_source)},
      {"seeds", "a list of up to 64 gossip addresses, [\"192.168.1.7:3901\"]",
       texts(&Config::seeds, 0, kSeedsMax, [](const std::string& s) { return may_resolve(s); }),
       texts(&Config::seeds, 0, kSeedsMax, tolerated_seed)},
      {"broadcast", "true or false", boolean(&Config::broadcast)},
      {"auto_layout", "true or false", boolean(&Config::auto_layout)},
      {"advertise", "the numeric address at which other nodes reach this one, \"192.168.1.7\"",
       text(&Config::advertise,
            [](const std::string& s) {
              return parse_listen(s.find(':') == s.npos ? s + ":1" : "[" + s + "]:1").has_value();
            })},
      {"s3_listen", "address:port, like \"0.0.0.0:3900\" or \"[::]:3900\"",
       text(&Config::listen_s3, listen_address)},
      {"gossip_listen", "address:port, like \"0.0.0.0:3901\"",
       text(&Config::listen_gossip, listen_address)},
      {"rpc_listen", "address:port, like \"0.0.0.0:3902\"",
       text(&Config::listen_rpc, listen_address)},
      {"admin_listen", "address:port, like \"127.0.0.1:3909\"; serves /metrics and /health",
       text(&Config::listen_admin, listen_address)},
      {"console_listen", "address:port, like \"0.0.0.0:3903\", or \"off\"",
       text(&Config::listen_console, listen_address_or_off)},
      {"region", "a region's name, like \"us-east-1\"", text(&Config::region, valid_name)},
      {"s3_domain", "a domain, like \"s3.example.net\", for bucket.s3.example.net",
       text(&Config::s3_domain, valid_name)},
      {"new_buckets",
       "\"open\" (ACLs can be used) or \"closed\" (no ACL counts, all public access is blocked)",
       one_of(&Config::new_buckets, {"open", "closed"})},
      {"encrypt_folders", "true or false", boolean(&Config::encrypt_folders)},
      {"encryption",
       "\"auto\", \"aes-256-gcm\", \"xchacha20-poly1305\", or \"off\" (only where a client or a "
       "bucket "
       "asks for it)",
       one_of(&Config::encryption, {"auto", "aes-256-gcm", "xchacha20-poly1305", "off"})},
      {"tls_certificate", "a PEM file", text(&Config::tls_certificate, any_path)},
      {"tls_key", "a PEM file", text(&Config::tls_key, any_path)},
      {"kms_url",
       "\"https://host:8200/v1/transit\" for the transit engine of Vault or OpenBao, or "
       "\"https://host:7373\" for KES; http:// only where it runs on this box",
       text(&Config::kms_url,
            [](const std::string& s) { return kms_address(s) && impossible_address(s).empty(); }),
       text(&Config::kms_url, kms_address)},
      {"kms_token_file", "a file that holds a token of Vault or OpenBao",
       text(&Config::kms_token_file, any_path)},
      {"kms_certificate", "a PEM file", text(&Config::kms_certificate, any_path)},
      {"kms_key", "a PEM file", text(&Config::kms_key, any_path)},
      {"kms_ca", "a PEM file", text(&Config::kms_ca, any_path)},
      {"kms_cache", "a time of at least a second and at most a day, like \"5m\"",
       duration(&Config::kms_cache, 1s, 24h)},
      {"upload_expiry", "a time of at least an hour, like \"7d\"",
       duration(&Config::upload_expiry, 1h)},
      {"memory_cap", "a size of at least 64MiB, like \"256MiB\"",
       size(&Config::memory_cap_bytes, 64ull << 20)},
      {"gateway_loops", "a number from 0 to 64, like 4", count(&Config::gateway_loops, 0, 64)},
      {"disk_warning", "a number of percent from 10 to 100, like 90",
       count(&Config::disk_warning_percent, 10, 100)},
      {"reclaim_delay", "a time of at least one second, like \"10m\"",
       duration(&Config::reclaim_delay, 1s)},
      {"event_backlog", "a size of at least 1MiB, like \"1GiB\"",
       size(&Config::event_backlog_bytes, 1ull << 20)},
      {"lifecycle_day", "a time of at least a second and at most a day, like \"10s\"",
       duration(&Config::lifecycle_day, 1s, 24h)},
      {"scrub_interval", "a time of at least an hour, like \"7d\"",
       duration(&Config::scrub_interval, 1h)},
      {"metadata_check_interval", "a time of at least ten seconds, like \"1h\"",
       duration(&Config::metadata_check_interval, 10s)},
      {"snapshot_interval", "a time of at least a minute, like \"24h\"",
       duration(&Config::snapshot_interval, 1min)},
      {"gossip_profile", "\"lan\", \"wan\" or \"edge\"",
       one_of(&Config::gossip_profile, {"lan", "wan", "edge"})},
  });
  return all;
}

const Setting* find_setting(std::string_view name) {
  auto found = std::find_if(settings().begin(), settings().end(),
                            [name](const Setting& one) { return one.name == name; });
  return found == settings().end() ? nullptr : &*found;
}

uint64_t usual_gateway_loops() {
  const uint64_t cores = std::thread::hardware_concurrency();
  return cores < 8 ? 0 : std::min<uint64_t>(cores / 4, 8);
}

std::vector<std::string_view> changed_settings(const Config& before, const Config& after) {
  std::vector<std::string_view> names;
  for (const Setting& setting : settings())
    if (!setting.field.same(before, after)) names.push_back(setting.name);
  return names;
}

}  // namespace covey
