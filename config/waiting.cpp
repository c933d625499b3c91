#include "config/waiting.h"

#include "config/setting.h"

namespace covey {

WaitingSettings waiting_settings(const Config& in_use, const Config& file) {
  // A socket that speaks TLS never falls back to plain while it is open, nor the other way round.
  const bool switches_tls = in_use.tls_certificate.empty() != file.tls_certificate.empty();
  WaitingSettings waiting;
  for (std::string_view name : changed_settings(in_use, file)) {
    const bool known = find_setting(name)->needs == Setting::Needs::kReload;
    const bool reloads = known && !(switches_tls && name.starts_with("tls_"));
    (reloads ? waiting.reload : waiting.restart).emplace_back(name);
  }
  return waiting;
}

void reload_settings(Config& in_use, const Config& file) {
  for (const std::string& name : waiting_settings(in_use, file).reload)
    find_setting(name)->field.copy(file, in_use);
}

}  // namespace covey
