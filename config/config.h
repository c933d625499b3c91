// covey.toml: the settings and their defaults. settings.cpp has one row for each setting, with its
// allowed values.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/async/day_hours.h"
#include "base/async/net.h"
#include "base/core/result.h"
#include "gossip/swim/node_role.h"
#include "peer/identity/secret_place.h"

namespace covey {

inline constexpr size_t kConfigBytesMax = 256 * 1024;
inline constexpr size_t kDataDirsMax = 16;
inline constexpr size_t kSeedsMax = 64;
inline constexpr uint64_t kCacheBytesMin = 16ull << 20;

inline constexpr const char* kServiceConfig = "/etc/covey/covey.toml";  // as in covey.service
inline constexpr const char* kDamageNote = "damaged";                   // a file of meta_dir

// A wrong value that a node can run with.
struct SettingWarning {
  std::string setting;
  std::string message;  // "covey.toml:7: ..."
};

// By the number of cores. A small box gets none: the changes of thread would only cost it time.
uint64_t usual_gateway_loops();

struct Config {
  std::string file;  // the path of the settings file
  std::vector<SettingWarning> warnings;
  bool is_disk_of_set = false;  // load_config() has applied the label (disk_set.h)

  std::string name;  // default: the host's name
  std::string zone = "default";
  NodeRole role = NodeRole::kData;
  std::string cache_dir;  // of a gateway; empty: no cache
  uint64_t cache_bytes = 0;
  uint64_t capacity_bytes = 0;  // 0: the size of the file systems of data_dirs
  std::string meta_dir = "meta";
  std::vector<std::string> data_dirs = {"data"};
  std::set<size_t> slow_dirs;  // those of data_dirs that say tier = "slow", by their places
  // "data": the journal is in the first of data_dirs, "meta": in meta_dir.
  std::string journal = "data";
  std::string secret_file = "secret";
  std::string secret_file_key;     // SecretPlace::key_from
  std::vector<std::string> seeds;  // gossip addresses, host:port
  bool tls_for_blocks = false;     // also for those that are encrypted at rest
  bool broadcast = true;           // looks for other nodes on its networks if it hears too few
  bool auto_layout = true;
  uint64_t repair_bandwidth = 0;  // bytes a second; 0: no limit
  DayHours repair_bandwidth_hours;

  std::string listen_s3 = "0.0.0.0:3900";
  std::string listen_gossip = "0.0.0.0:3901";
  std::string listen_rpc = "0.0.0.0:3902";
  std::string listen_admin;            // empty: only the Unix socket
  std::string listen_console;          // "off"; empty: see console_address.h
  std::vector<std::string> advertise;  // names and addresses for other nodes; empty: detected

  std::string region = "us-east-1";
  bool any_region = false;
  bool ignore_acls = false;
  bool any_role = false;
  std::vector<std::string> cors_origins;
  std::string s3_domain;             // empty: path style only
  std::string new_buckets = "open";  // "closed": without ACLs, all public access blocked
  bool encrypt_folders = false;      // meta_dir and data_dirs, by the kernel (box/folder_keys.h)
  std::string encryption = "auto";   // of bodies: "auto", a cipher, or "off"
  std::string tls_certificate, tls_key;
  // Where external encryption keys are opened (remote/kms/kms_client.h); empty: nowhere.
  std::string kms_url, kms_token_file, kms_certificate, kms_key, kms_ca;
  std::chrono::seconds kms_cache = std::chrono::minutes(5);  // how long an opened key is used

  uint64_t memory_cap_bytes = 256ull << 20;
  uint64_t gateway_loops = usual_gateway_loops();
  uint64_t disk_warning_percent = 90;
  std::string log_level = "info";
  std::string access_log = "off";  // "off", "errors", "writes", "all"
  std::string access_log_file;     // empty: in log_dir(); "stderr": standard error
  uint64_t access_log_size_bytes = 64ull << 20, access_log_old_files = 4;
  bool audit_log = true;
  std::chrono::seconds bucket_log_interval = std::chrono::minutes(5);
  std::string gossip_profile = "edge";
  std::chrono::seconds upload_expiry = std::chrono::hours(24 * 7);
  std::chrono::seconds reclaim_delay = std::chrono::minutes(10);
  uint64_t event_backlog_bytes = uint64_t{1} << 30;  // of changes that wait for subscribers
  std::chrono::seconds lifecycle_day = std::chrono::hours(24);  // the length of a day for rules
  std::chrono::seconds scrub_interval{0};                       // 0: by the amount of data
  DayHours scrub_hours;
  std::chrono::seconds metadata_check_interval{0};  // 0: by the size of the file
  std::chrono::seconds snapshot_interval = std::chrono::hours(24);

  SecretPlace secrets() const { return {secret_file, secret_file_key}; }
  std::string log_dir() const { return data_dirs.front() + "/logs"; }
  std::string member_file() const { return meta_dir + "/members"; }
  std::string admin_socket() const { return meta_dir + "/admin.sock"; }
  // A file that says why this node did not start with its metadata, for `covey status`.
  std::string damage_note() const { return meta_dir + "/" + kDamageNote; }
  std::string identity_file() const { return meta_dir + "/identity.key"; }
};

// Relative paths in the file are relative to the file's folder. Errors: kNotFound, kInvalid with
// one line per wrong setting ("covey.toml:7: ...") that says what is allowed.
Result<Config> load_config(const std::string& path);
// The same for the text of an existing file. A wrong value that an earlier release ran with is kept
// and listed in `warnings`.
Result<Config> parse_existing_config(std::string_view text, const std::string& path);
// The same for new input: a warning is an error.
Result<Config> parse_config(std::string_view text, const std::string& path);
// Errors: kInvalid (`after` has a warning for a setting that differs from `before`).
Status refuse_new_mistakes(const Config& before, const Config& after);
// Returns the file's text in UTF-8, unparsed. Errors: kNotFound, kInvalid (too large).
Result<std::string> read_settings(const std::string& path);

// Whether a `kms_url` names the transit engine of Vault or OpenBao; else it names KES.
bool is_vault(std::string_view kms_url);

// The names of the settings that differ.
std::vector<std::string_view> changed_settings(const Config& before, const Config& after);

// The file a command uses: `given` unless empty, else $COVEY_CONFIG, ./covey.toml,
// /etc/covey/covey.toml. Any path or link that leads to the last is returned as kServiceConfig. A
// folder stands for the covey.toml in it.
std::string find_config(const std::string& given);

// The text of a fresh covey.toml: every setting with a comment, and none active.
std::string config_template();
// The same as tables in Markdown, for deploy/reference.
std::string settings_reference();

// The text of a settings file with these settings changed to TOML values ("\"pi2\""). All other
// lines stay as they are. Errors: kInvalid.
using SettingValue = std::pair<std::string, std::string>;
Result<std::string> with_settings(std::string text, const std::string& path,
                                  const std::vector<SettingValue>& values);
// The same with the file itself, which keeps its mode. Errors: kInvalid, kDenied, kIo.
Status change_settings(const std::string& path, const std::vector<SettingValue>& values);
// Those of `values` that the text of a settings file does not set.
std::vector<SettingValue> unset_in(const std::string& text, std::vector<SettingValue> values);
// The settings that clients expect to be the same on every node, unless they have their defaults.
// A node that joins inherits them.
std::vector<SettingValue> inherited_settings(const Config& config);
// The same from lines of TOML. It skips all other lines, such as settings of a later release.
std::vector<SettingValue> read_inherited_settings(std::string_view lines);
// Format a string, or a list of strings, as a TOML value.
std::string toml_text(const std::string& text);
std::string toml_list(const std::vector<std::string>& texts);
// One text as a string, which earlier releases read, too; several as a list.
std::string toml_text_or_list(const std::vector<std::string>& texts);

// "64MiB", "1.5TB", "1024". nullopt when malformed or beyond 2^63.
std::optional<uint64_t> parse_size(std::string_view text);
// "90s", "10m", "12h", "7d".
std::optional<std::chrono::seconds> parse_duration(std::string_view text);
// The same to the millisecond: also "250ms", "1.5s".
std::optional<std::chrono::milliseconds> parse_milliseconds(std::string_view text);
// "20Mbit", "2MB", "1.5MiB/s", in bytes a second; "unlimited" is 0. A number needs its unit, since
// lines are sold in bits and files are counted in bytes.
std::optional<uint64_t> parse_bandwidth(std::string_view text);
// "22:00-06:00", "all".
std::optional<DayHours> parse_hours(std::string_view text);
// "192.0.2.7:3901", "[::]:3901". Numeric hosts only.
std::optional<Address> parse_listen(std::string_view text);

}  // namespace covey
