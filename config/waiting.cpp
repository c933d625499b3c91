// Which settings need what to be used. A new one needs a restart unless it stands in kReloaded, and
// LiveConfig takes it over.
#include "config/waiting.h"

#include <algorithm>
#include <array>

namespace covey {
namespace {

constexpr std::array<std::string_view, 12> kReloaded = {
    "log_level", "memory_cap",   "seeds",           "broadcast",       "tls_certificate",
    "tls_key",   "access_log",   "access_log_file", "access_log_size", "access_log_old_files",
    "audit_log", "event_backlog"};

}  // namespace

WaitingSettings waiting_settings(const Config& in_use, const Config& file) {
  // A socket that speaks TLS never falls back to plain while it is open, nor the other way round.
  const bool switches_tls = in_use.tls_certificate.empty() != file.tls_certificate.empty();
  WaitingSettings waiting;
  for (std::string_view name : changed_settings(in_use, file)) {
    const bool known = std::find(kReloaded.begin(), kReloaded.end(), name) != kReloaded.end();
    const bool reloads = known && !(switches_tls && name.starts_with("tls_"));
    (reloads ? waiting.reload : waiting.restart).emplace_back(name);
  }
  return waiting;
}

}  // namespace covey
