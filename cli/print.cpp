#include "cli/print.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <ctime>

#include "cli/terminal_text.h"

namespace covey {

std::string TextTable::str() const {
  std::vector<size_t> widths;
  for (const auto& row : rows_) {
    widths.resize(std::max(widths.size(), row.size()));
    for (size_t i = 0; i < row.size(); ++i) widths[i] = std::max(widths[i], row[i].size());
  }
  std::string out;
  for (const auto& row : rows_) {
    std::string line;
    for (size_t i = 0; i < row.size(); ++i)
      line += i + 1 == row.size() ? row[i] : fmt::format("{:<{}}  ", row[i], widths[i]);
    line.resize(line.find_last_not_of(' ') + 1);
    out += line + "\n";
  }
  return out;
}

void print_json_object(const std::vector<std::pair<const char*, std::string>>& texts) {
  print_json(std::map<std::string, std::string>(texts.begin(), texts.end()));
}

OutputAside::OutputAside(bool on) {
  if (!on) return;
  std::fflush(stdout);
  output_ = ::fcntl(STDOUT_FILENO, F_DUPFD_CLOEXEC, 0);
  if (output_ >= 0) ::dup2(STDERR_FILENO, STDOUT_FILENO);
}

OutputAside::~OutputAside() {
  if (output_ < 0) return;
  std::fflush(stdout);
  ::dup2(output_, STDOUT_FILENO);
  ::close(output_);
}

bool confirmed() {
  if (::isatty(STDIN_FILENO) != 1 || ::isatty(STDERR_FILENO) != 1) {
    fmt::print(stderr, "nothing was changed; add --yes to confirm\n");
    return false;
  }
  fmt::print(stderr, "Continue? [y/N] ");
  std::fflush(stderr);
  int answer = std::getchar();
  bool yes = answer == 'y' || answer == 'Y';
  if (!yes) fmt::print(stderr, "nothing was changed\n");
  return yes;
}

std::string human_time(uint64_t ms_since_1970) {
  auto seconds = static_cast<time_t>(ms_since_1970 / 1000);
  tm parts{};
  ::gmtime_r(&seconds, &parts);
  char text[32];
  size_t n = std::strftime(text, sizeof text, "%Y-%m-%d %H:%M:%SZ", &parts);
  return std::string(text, n);
}

std::string names_in(const std::vector<std::string>& names) { return terminal_text(joined(names)); }

std::string names_in(const std::vector<api::Named>& list) {
  std::vector<std::string> names;
  for (const api::Named& one : list) names.push_back(one.name);
  return names_in(names);
}

std::string owners_of(bool all_owners, const std::vector<api::Named>& owners) {
  if (all_owners) return "all users";
  const std::string names = names_in(owners);
  return names.empty() ? "nobody" : names;
}

std::string local_s3_endpoint(const Config& config) {
  Address address = *parse_listen(config.listen_s3);
  if (unspecified(address.host)) address.host = address.host == "::" ? "::1" : "127.0.0.1";
  return (config.tls_certificate.empty() ? "http://" : "https://") + address.str();
}

std::string own_s3_endpoint(const Cli& cli) {
  const auto config = cli.config();
  const auto listen = config ? parse_listen(config->listen_s3) : std::nullopt;
  if (!listen) return "ENDPOINT";
  Address address = *listen;
  if (unspecified(address.host))
    address.host = config->advertise.empty() ? "localhost" : config->advertise.front();
  return (config->tls_certificate.empty() ? "http://" : "https://") + address.str();
}

}  // namespace covey
