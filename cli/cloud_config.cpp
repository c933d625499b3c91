#include "cli/cloud_config.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/core/text.h"
#include "proto/admin/json.h"

namespace covey {
namespace {

constexpr size_t kHostNameMax = 63, kLoginNameMax = 32;
constexpr const char* kSourcesFile = "/etc/apt/sources.list.d/covey.sources";
// At first a box may have no address yet, or a clock that the network has not set.
constexpr int kTries = 360, kPauseSeconds = 10;

// Raspberry Pi OS has it switched off. Before anything that needs the network, so that somebody can
// log in and look when the rest fails; once, so that its owner may switch it off again.
constexpr const char* kSwitchOnSsh =
    "  - [cloud-init-per, instance, covey-ssh, systemctl, enable, --now, --no-block, ssh]\n";

// Raspberry Pi OS asks for a user at its console, and cloud-init's last stage waits for the answer.
constexpr const char* kSkipUserWizard =
    "  - [sh, -c, '! systemctl is-enabled --quiet userconfig || systemctl mask --now "
    "userconfig']\n";
// Raspberry Pi OS keeps the journal in RAM, where the cause of a crash is lost with the reboot.
constexpr const char* kPersistentJournal =
    "  - path: /etc/systemd/journald.conf.d/covey.conf\n"
    "    content: |\n"
    "      [Journal]\n"
    "      Storage=persistent\n"
    "      SystemMaxUse=200M\n";

bool is_login_name(const std::string& name) {
  return is_word(name, "-_", kLoginNameMax) && name == lower(name) && name.front() >= 'a' &&
         !has_word("root covey default", name);
}

bool is_host_name(const std::string& name) {
  return is_word(name, "-", kHostNameMax) && name.front() != '-' && name.back() != '-';
}

bool is_ssh_key(const std::string& line) {
  return line.starts_with("ssh-") || line.starts_with("ecdsa-") || line.starts_with("sk-");
}

// YAML reads JSON's strings.
std::string yaml_quoted(const std::string& text) { return api::write_json(text); }

template <class Each>
void each_line(const std::string& text, Each each) {
  for (size_t at = 0; at < text.size();) {
    size_t end = std::min(text.find('\n', at), text.size());
    const std::string line = text.substr(at, end - at);
    if (!trim_space(line).empty()) each(line.substr(0, line.find('\r')));
    at = end + 1;
  }
}

// Raspberry Pi OS creates only the users that are listed. The account has no password, so sudo
// cannot ask for one.
std::string users_section(const std::string& user, const std::vector<std::string>& keys) {
  std::string out = fmt::format(
      "users:\n  - name: {}\n    shell: /bin/bash\n    lock_passwd: true\n"
      "    sudo: \"ALL=(ALL) NOPASSWD:ALL\"\n",
      yaml_quoted(user.empty() ? "pi" : user));
  const std::string key_list = keys.empty() ? "" : "ssh_authorized_keys: [" + joined(keys) + "]\n";
  if (!keys.empty()) out += "    " + key_list;
  return user.empty() ? out + "  - default\n" + key_list : out;
}

}  // namespace

Result<std::string> cloud_config(const CardOptions& wish) {
  if (!is_host_name(wish.name))
    return fail(ErrorCode::kInvalid,
                "--name must be a valid host name (letters, digits and hyphens)");
  if (!wish.user.empty() && !is_login_name(wish.user))
    return fail(ErrorCode::kInvalid,
                "--user must be a lowercase login name other than root, covey or default");
  std::string out = "#cloud-config\n# Covey: this machine joins the cluster on first boot.\n";
  // sudo complains about a host name that does not resolve.
  out += fmt::format("hostname: {}\nmanage_etc_hosts: localhost\n", yaml_quoted(wish.name));
  bool good = true;
  std::vector<std::string> keys;
  each_line(wish.ssh_keys, [&](const std::string& line) {
    good &= is_ssh_key(line);
    keys.push_back(yaml_quoted(line));
  });
  if (!good)
    return fail(ErrorCode::kInvalid, "--ssh-key must be a public key file, such as id_ed25519.pub");
  out += users_section(wish.user, keys);
  out += fmt::format("bootcmd:\n{}{}write_files:\n{}", kSkipUserWizard,
                     keys.empty() ? "" : kSwitchOnSsh, kPersistentJournal);
  if (!wish.sources.empty()) {
    out += fmt::format("  - path: {}\n    content: |\n", kSourcesFile);
    each_line(wish.sources, [&](const std::string& line) { out += "      " + line + "\n"; });
    out += "package_update: true\npackages: [covey]\n";
  }
  const char* install = wish.sources.empty() ? ""
                                             : "        command -v covey || "
                                               "{ apt-get update; apt-get install -y covey; }\n";
  // They reach the script as its arguments, so that the shell reads none of them.
  std::vector<std::string> more = wish.role;
  if (!wish.zone.empty()) more.insert(more.begin(), {"--zone", wish.zone});
  out += fmt::format(
      "runcmd:\n  - systemctl restart systemd-journald && journalctl --flush\n"
      "  - - sh\n    - -c\n    - |\n"
      "      for try in $(seq {}); do\n"
      "{}"
      "        covey join \"$@\" --serve && exit\n"
      "        sleep {}\n"
      "      done\n"
      "      exit 1\n"
      "    - join\n    - {}\n    - --name\n    - {}\n",
      kTries, install, kPauseSeconds, yaml_quoted(wish.token), yaml_quoted(wish.name));
  for (const std::string& one : more) out += fmt::format("    - {}\n", yaml_quoted(one));
  return out;
}

}  // namespace covey
