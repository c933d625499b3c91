// Reading covey.toml. Whoever wrote it reads what is wrong in which line, and what to write there.
#include <fmt/format.h>

#include <cerrno>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <map>
#include <optional>

#include "base/core/nearest.h"
#include "base/core/text.h"
#include "base/os/interfaces.h"
#include "base/os/saved_text.h"
#include "config/disk_set.h"
#include "config/meant.h"
#include "config/memory_cap.h"
#include "config/setting.h"

namespace covey {
namespace {

constexpr size_t kErrorsMax = 20;  // of a file that is something else

std::string suggestion(std::string_view name) {
  std::vector<std::string> known;
  for (const Setting& s : settings()) known.emplace_back(s.name);
  if (std::string best = nearest_name(name, known); !best.empty())
    return fmt::format("did you mean `{}`?", best);
  return "valid settings are " + joined(known);
}

struct Errors {
  std::string file, lines;
  size_t count = 0;
  void add(size_t line, std::string_view what) {
    if (++count > kErrorsMax) return;
    lines += fmt::format("{}{}:{}: {}", lines.empty() ? "" : "\n", file, line, what);
  }
};

void add_warning(Config& config, std::string_view setting, size_t line, std::string_view what) {
  config.warnings.push_back(
      {std::string(setting), fmt::format("{}:{}: {}", config.file, line, what)});
}

// A file with this value alone. nullopt: it is no TOML.
std::optional<toml::table> alone(std::string_view name, std::string_view value) {
  toml::parse_result parsed = toml::parse(fmt::format("{} = {}", name, value));
  if (!parsed) return std::nullopt;
  return std::move(parsed).table();
}

bool fits(const Setting& setting, std::string_view value) {
  Config scratch;
  auto table = alone(setting.name, value);
  const toml::node* node = table ? table->get(setting.name) : nullptr;
  return node && setting.field.take(*node, scratch);
}

// What is wrong with a setting that cannot be taken as it is written.
std::string explain(const Setting& setting, const Statement& written) {
  std::string meant;
  for (const std::string& value : likely_values(written.value, setting.allowed)) {
    if (!fits(setting, value)) continue;
    meant = fmt::format("write `{} = {}`", setting.name, value);
    break;
  }
  if (!written.equals && !meant.empty())
    return fmt::format("missing `=` after `{}`; {}", setting.name, meant);
  const bool text = meant.find('"') != meant.npos;
  if (text && !alone(setting.name, written.value))
    return fmt::format("`{}`: strings must be enclosed in double quotes; {}", setting.name, meant);
  std::string what = fmt::format("`{}` must be {}", setting.name, setting.allowed);
  if (std::string address = impossible_address(written.value); !address.empty())
    return fmt::format("{}; {} is not a valid address: each number must be between 0 and 255", what,
                       address);
  return meant.empty() ? what : what + "; " + meant;
}

std::string no_sections(std::string_view name) {
  return fmt::format(
      "sections are not supported; remove `[{}]` and use the full name of each setting, such as "
      "`s3_listen`",
      name);
}

// `written`: as the file has them, for what is said of a wrong one.
void take_settings(const toml::table& table, const std::vector<Statement>& written, Config& config,
                   Errors& errors) {
  for (const auto& [key, node] : table) {
    const std::string name(key.str());
    const size_t line = key.source().begin.line;
    const Setting* setting = find_setting(name);
    const bool sections =
        node.is_array_of_tables() && !node.as_array()->front().as_table()->is_inline();
    if (node.is_table() || sections) {
      errors.add(line, no_sections(name));
    } else if (!setting) {
      errors.add(line, fmt::format("unknown setting `{}`; {}", name, suggestion(name)));
    } else if (!setting->field.take(node, config)) {
      Statement found{line, name, ""};
      for (const Statement& one : written)
        if (one.name == name) found = one;
      if (setting->tolerated.take && setting->tolerated.take(node, config))
        add_warning(config, name, line, explain(*setting, found));
      else
        errors.add(line, explain(*setting, found));
    }
  }
}

// Of a file that is no TOML as a whole: each statement by itself.
void explain_all(const std::vector<Statement>& written, Errors& errors) {
  std::map<std::string, size_t> seen;
  for (const Statement& one : written) {
    const Setting* setting = find_setting(one.name);
    if (one.name.empty() && one.value.starts_with('[')) {
      errors.add(one.line, no_sections(one.value.substr(1, one.value.find(']') - 1)));
      continue;
    }
    if (!setting) {
      errors.add(one.line, one.name.empty() ? "syntax error: expected `name = value`"
                                            : fmt::format("unknown setting `{}`; {}", one.name,
                                                          suggestion(one.name)));
      continue;
    }
    auto [first, fresh] = seen.emplace(one.name, one.line);
    if (!fresh)
      errors.add(one.line,
                 fmt::format("`{}` is already set on line {}; remove one of the two lines",
                             one.name, first->second));
    else if (!one.equals || !fits(*setting, one.value))
      errors.add(one.line, explain(*setting, one));
  }
}

std::string default_name() {
  std::string name = host_name();
  return fits(*find_setting("name"), toml_text(name)) ? name : "node";
}

void make_absolute(Config& config) {
  size_t slash = config.file.rfind('/');
  std::string folder = slash == std::string::npos ? "" : config.file.substr(0, slash + 1);
  auto fix = [&](std::string& path) {
    if (!path.empty() && path.front() != '/') path = folder + path;
  };
  fix(config.meta_dir), fix(config.secret_file), fix(config.tls_certificate), fix(config.tls_key);
  fix(config.kms_token_file), fix(config.kms_certificate), fix(config.kms_key), fix(config.kms_ca);
  fix(config.cache_dir);
  if (config.access_log_file != "stderr") fix(config.access_log_file);
  for (std::string& dir : config.data_dirs) fix(dir);
}

struct Mismatch {
  std::string_view setting;  // that is there
  std::string what;          // empty: nothing is wrong
  bool tolerated = false;    // a node can run with it
};

Mismatch half_of_pair(std::string_view one, const std::string& its, std::string_view other,
                      const std::string& others) {
  if (its.empty() == others.empty()) return {};
  const std::string_view there = its.empty() ? other : one, missing = its.empty() ? one : other;
  return {there, fmt::format("`{}` and `{}` must be set together, but `{}` is missing", one, other,
                             missing)};
}

Mismatch wrong_cache(const Config& config) {
  Mismatch half = half_of_pair("cache_dir", config.cache_dir, "cache_size",
                               config.cache_bytes > 0 ? "set" : "");
  if (!half.what.empty() || config.cache_dir.empty()) return half;
  if (config.role != NodeRole::kGateway)
    return {"cache_dir",
            "only a gateway can have a cache; set role = \"gateway\", or remove `cache_dir` and "
            "`cache_size`"};
  return {};
}

Mismatch wrong_key_service(const Config& config) {
  Mismatch half =
      half_of_pair("kms_certificate", config.kms_certificate, "kms_key", config.kms_key);
  if (!half.what.empty()) return half;
  if (config.kms_url.empty()) {
    if (config.kms_token_file.empty() && config.kms_key.empty()) return {};
    return {config.kms_key.empty() ? "kms_token_file" : "kms_certificate",
            "`kms_token_file` and `kms_certificate` require `kms_url`"};
  }
  if (is_vault(config.kms_url) && config.kms_token_file.empty())
    return {
        "kms_url",
        "`kms_url` has a path, so it is treated as a Vault URL, which requires `kms_token_file`"};
  if (!is_vault(config.kms_url) && config.kms_certificate.empty())
    return {"kms_url",
            "`kms_url` has no path, so it is treated as a KES URL, which requires "
            "`kms_certificate` and `kms_key`; a Vault URL ends with /v1/transit"};
  return {};
}

// Two that listen at one port: the second could not start.
Mismatch same_port(const Config& config, const toml::table& table) {
  const std::pair<std::string_view, const std::string&> ports[] = {
      {"s3_listen", config.listen_s3},
      {"rpc_listen", config.listen_rpc},
      {"admin_listen", config.listen_admin},
      {"console_listen", config.listen_console}};
  for (const auto& [later, its] : ports)
    for (const auto& [earlier, others] : ports) {
      if (earlier == later) break;
      auto a = parse_listen(its), b = parse_listen(others);
      if (!a || !b || a->port != b->port || a->port == 0) continue;
      // IPv4 and IPv6 may share a port.
      if ((a->host.find(':') == a->host.npos) != (b->host.find(':') == b->host.npos)) continue;
      if (a->host != b->host && !unspecified(a->host) && !unspecified(b->host)) continue;
      return {table.contains(later) ? later : earlier,
              fmt::format("`{}` and `{}` both use port {}; change one of them", earlier, later,
                          a->port)};
    }
  return {};
}

// What a shell would replace. A folder that is really called so is fine.
Mismatch shell_path(const Config& config) {
  std::vector<std::pair<std::string_view, std::string>> paths = {
      {"meta_dir", config.meta_dir},
      {"cache_dir", config.cache_dir},
      {"secret_file", config.secret_file},
      {"tls_certificate", config.tls_certificate},
      {"tls_key", config.tls_key}};
  for (const std::string& dir : config.data_dirs) paths.emplace_back("data_dirs", dir);
  // A node starts without these two files. They come last, so that they hide no error.
  paths.emplace_back("kms_token_file", config.kms_token_file);
  paths.emplace_back("access_log_file", config.access_log_file);
  for (const auto& [setting, path] : paths) {
    const std::string whole = "/" + path;
    const size_t at = std::min(whole.find("/~"), whole.find("/$"));
    std::error_code error;
    if (at == whole.npos || std::filesystem::exists(path, error)) continue;
    return {setting,
            fmt::format("`{}`: `{}` is not expanded in this file; use an absolute path", setting,
                        whole.substr(at + 1)),
            setting == "kms_token_file" || setting == "access_log_file"};
  }
  return {};
}

// What is wrong between settings that are right by themselves, each in the line of one of them.
void find_mismatches(Config& config, const toml::table& table, Errors& errors) {
  for (const Mismatch& wrong :
       {half_of_pair("tls_certificate", config.tls_certificate, "tls_key", config.tls_key),
        wrong_cache(config), wrong_key_service(config), same_port(config, table),
        shell_path(config)}) {
    if (wrong.what.empty()) continue;
    const toml::node* node = table.get(wrong.setting);
    const size_t line = node ? node->source().begin.line : 1;
    if (wrong.tolerated)
      add_warning(config, wrong.setting, line, wrong.what);
    else
      errors.add(line, wrong.what);
  }
}

}  // namespace

bool is_vault(std::string_view kms_url) {
  return kms_url.find('/', kms_url.find("://") + 3) != kms_url.npos;
}

Result<Config> parse_existing_config(std::string_view text, const std::string& path) {
  toml::parse_result parsed = toml::parse(text, path);
  const std::vector<Statement> written = statements_in(text);
  Errors errors{path, {}};
  if (!parsed) {
    explain_all(written, errors);
    if (errors.lines.empty())
      errors.add(parsed.error().source().begin.line, parsed.error().description());
    return fail(ErrorCode::kInvalid, errors.lines);
  }
  Config config;
  config.file = path;
  config.name = default_name();
  config.memory_cap_bytes = usual_memory_cap(own_resources());
  take_settings(parsed.table(), written, config, errors);
  if (errors.lines.empty()) {
    make_absolute(config);
    find_mismatches(config, parsed.table(), errors);
  }
  if (!errors.lines.empty()) return fail(ErrorCode::kInvalid, errors.lines);
  return config;
}

Status refuse_new_mistakes(const Config& before, const Config& after) {
  std::string lines;
  for (const SettingWarning& one : after.warnings)
    if (!find_setting(one.setting)->field.same(before, after))
      lines += (lines.empty() ? "" : "\n") + one.message;
  if (!lines.empty()) return fail(ErrorCode::kInvalid, lines);
  return {};
}

Result<Config> parse_config(std::string_view text, const std::string& path) {
  TRY(Config config, parse_existing_config(text, path));
  TRY_STATUS(refuse_new_mistakes(Config(), config));
  return config;
}

Result<std::string> read_settings(const std::string& path) {
  std::ifstream in(path, std::ios::binary);
  if (const int error = errno; !in && error != ENOENT)
    return fail(ErrorCode::kDenied,
                fmt::format("cannot read {}: {}; {}", path, std::strerror(error),
                            error == EACCES ? "run the command with sudo, or as the file's owner"
                                            : "specify another file with --config"));
  if (!in)
    return fail(ErrorCode::kNotFound,
                "cannot read " + path +
                    "; run `covey init` to create it, or specify another file with --config");
  std::string text(kConfigBytesMax + 1, '\0');
  in.read(text.data(), static_cast<std::streamsize>(text.size()));
  if (in.bad())
    return fail(ErrorCode::kIo, fmt::format("cannot read {}: {}", path, std::strerror(errno)));
  text.resize(static_cast<size_t>(in.gcount()));
  if (text.size() > kConfigBytesMax)
    return fail(ErrorCode::kInvalid, path + " is larger than 256 KiB");
  return decode_saved_text(text);
}

Result<Config> load_config(const std::string& path) {
  TRY(std::string text, read_settings(path));
  TRY(Config config, parse_existing_config(text, path));
  const std::string dir = std::filesystem::path(path).parent_path();
  const Result<DiskLabel> label = load_disk_label(dir.empty() ? "." : dir);
  if (label.is(ErrorCode::kNotFound)) return config;
  if (!label) return std::unexpected(label.error());
  TRY_STATUS(apply_disk_label(*label, config));
  return config;
}

}  // namespace covey
