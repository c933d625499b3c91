#include <fmt/format.h>
#include <unistd.h>

#include <cstdlib>
#include <filesystem>

#include "config/config.h"

namespace covey {
namespace {

// "name = value", commented out when the default stands.
std::string line(std::string_view name, const std::string& value, std::string_view fallback) {
  if (value.empty()) return fmt::format("#{} = \"{}\"\n", name, fallback);
  return fmt::format("{} = {}\n", name, toml_text(value));
}

}  // namespace

std::string toml_text(const std::string& text) {
  std::string out = "\"";
  for (const char c : text) {
    if (c == '"' || c == '\\') out += '\\';
    const bool control = static_cast<unsigned char>(c) < ' ' || c == 0x7f;
    out += control ? fmt::format("\\u{:04x}", static_cast<unsigned>(c)) : std::string(1, c);
  }
  return out + "\"";
}

std::string toml_list(const std::vector<std::string>& texts) {
  std::string out;
  for (const std::string& text : texts) out += (out.empty() ? "" : ", ") + toml_text(text);
  return "[" + out + "]";
}

std::string config_template(const ChosenSettings& c) {
  std::string out =
      "# Covey's settings. What starts with # shows a default. See docs/reference/settings.md.\n\n";
  out +=
      "# This box: a name unique in the cluster (default: the host's name), and where it stands.\n"
      "# Copies of an object are spread over zones: give every site, or every box, its own.\n";
  out += line("name", c.name, "node1") + line("zone", c.zone, "default");
  out +=
      "# How much of the disks to use (default: all of the file systems of data_dirs).\n"
      "#capacity = \"200GB\"\n\n";
  out +=
      "# Metadata wants the fastest, most durable disk; data can go on several.\n"
      "# A slow one is written { path = \"/mnt/usb\", tier = \"slow\" }, and is never the first.\n";
  out += line("meta_dir", c.meta_dir, "meta");
  out += c.data_dir.empty() ? "#data_dirs = [\"data\"]\n"
                            : fmt::format("data_dirs = {}\n", toml_list({c.data_dir}));
  out +=
      "# Where the journal of acknowledged writes stands: \"data\", in the first of data_dirs, so "
      "that the\n# data directories alone bring everything back; or \"meta\", when only meta_dir "
      "is fast.\n#journal = \"data\"\n";
  out += "# The secret that all nodes share. Whoever has it is a member.\n";
  out += line("secret_file", c.secret_file, "secret");
  out +=
      "# Seals that file with a key that does not lie on this disk: docs/operate/security.md.\n"
      "#secret_file_key = \"credential:covey\"\n";
  out +=
      "\n# Gossip addresses of other nodes, any of them; none for the first node of a cluster.\n";
  out += c.seeds.empty() ? "#seeds = [\"192.168.1.7:3901\"]\n"
                         : fmt::format("seeds = {}\n", toml_list(c.seeds));
  out +=
      "# false: never looks for the other nodes by a datagram to its networks.\n"
      "#broadcast = true\n";
  out += "# The address other nodes reach this one at (default: found out).\n";
  out += line("advertise", c.advertise, "192.168.1.8");
  out +=
      "# false: growth waits for an operator.\n#auto_layout = true\n"
      "# How patient the failure detector is: \"lan\", \"wan\" or \"edge\".\n"
      "#gossip_profile = \"edge\"\n#log_level = \"info\"\n";
  out += "\n# Where this node listens: S3, gossip (UDP), calls between nodes (TCP).\n";
  out += line("s3_listen", c.listen_s3, "0.0.0.0:3900") +
         line("gossip_listen", c.listen_gossip, "0.0.0.0:3901") +
         line("rpc_listen", c.listen_rpc, "0.0.0.0:3902");
  out += "# The console for browsers, or \"off\".\n#console_listen = \"0.0.0.0:3903\"\n";
  out += "# /metrics and /health; commands use a Unix socket in meta_dir instead.\n";
  out += line("admin_listen", c.listen_admin, "127.0.0.1:3909");
  out +=
      "\n#region = \"us-east-1\"\n"
      "# For virtual-host style: bucket.s3.example.net\n#s3_domain = \"s3.example.net\"\n"
      "# How buckets begin: \"open\", where ACLs can be used; \"closed\", as on AWS: no ACL "
      "counts,\n"
      "# and public access is blocked until the owner allows it.\n#new_buckets = \"open\"\n"
      "# HTTPS, when both are set.\n#tls_certificate = \"cert.pem\"\n#tls_key = \"key.pem\"\n"
      "# Multipart uploads never finished are dropped after this time.\n"
      "#upload_expiry = \"7d\"\n"
      "# How long replaced data is kept for readers under way.\n#reclaim_delay = \"10m\"\n"
      "# Objects are encrypted at rest, with the cipher that is fastest here; \"off\": only where "
      "a\n"
      "# client or a bucket asks for it.\n#encryption = \"auto\"\n"
      "# The kernel encrypts meta_dir and data_dirs, names and all; before the first start.\n"
      "#encrypt_folders = false\n"
      "# What opens the keys of `covey kms create --external`: the transit engine of Vault or "
      "OpenBao, or\n# KES (https://kes.example.net:7373, with a certificate in place of the "
      "token). "
      "See docs/guide/encryption.md.\n"
      "#kms_url = \"https://vault.example.net:8200/v1/transit\"\n#kms_token_file = \"kms-token\"\n"
      "#kms_certificate = \"kms.crt\"\n#kms_key = \"kms.key\"\n"
      "# The CA of its certificate, if the system does not trust that CA.\n#kms_ca = "
      "\"kms-ca.crt\"\n"
      "# How long an opened key can be used while that service does not answer.\n#kms_cache = "
      "\"5m\"\n"
      "# The most metadata for events that wait for their targets; beyond it the oldest are lost.\n"
      "#event_backlog = \"1GiB\"\n"
      "# For tests: how long lifecycle rules take a day to be.\n#lifecycle_day = \"24h\"\n"
      "# Every block is read and verified once in this time.\n#scrub_interval = \"7d\"\n"
      "# All metadata is read and checked once in this time.\n#metadata_check_interval = \"1h\"\n"
      "# How often the metadata is copied to the first of data_dirs.\n"
      "#snapshot_interval = \"24h\"\n"
      "# A disk is reported when so many percent of it are used; 100: only when it is full.\n"
      "#disk_warning = 90\n"
      "# Above this much memory new requests are told to slow down.\n"
      "#memory_cap = \"256MiB\"\n"
      "# So many further threads serve the S3 connections. Without this line: none below 8 cores,\n"
      "# else one for every 4 cores, up to 8.\n"
      "#gateway_loops = 0\n"
      "\n# S3 requests, one line each: \"off\", \"errors\", \"writes\" (and errors) or \"all\"; "
      "into\n"
      "# logs/access.log of the first of data_dirs, or \"stderr\" for the journal. See "
      "docs/operate/logs.md.\n"
      "#access_log = \"off\"\n#access_log_file = \"stderr\"\n#access_log_size = \"64MiB\"\n"
      "#access_log_old_files = 4\n"
      "# What administrators did: logs/audit.log.\n#audit_log = true\n"
      "# How often buckets with a log of their own (?logging) get what came in.\n"
      "#bucket_log_interval = \"5m\"\n";
  return out;
}

// If kServiceConfig is a link, its target keeps its own name: relative paths in the file would lead
// to other folders.
static std::string usual_name(const std::string& file) {
  namespace fs = std::filesystem;
  const fs::path service = kServiceConfig;
  std::error_code error;
  const fs::path given = fs::absolute(file, error);
  const bool same_place = given.filename() == service.filename() &&
                          fs::equivalent(given.parent_path(), service.parent_path(), error);
  return same_place || fs::weakly_canonical(given, error) == service ? kServiceConfig : file;
}

std::string find_config(const std::string& given) {
  if (!given.empty()) return usual_name(given);
  if (const char* env = std::getenv("COVEY_CONFIG"); env && *env) return usual_name(env);
  if (::access("covey.toml", F_OK) == 0) return usual_name("covey.toml");
  return kServiceConfig;
}

}  // namespace covey
