// KmsClient: the key management service that covey.toml names: the transit engine of Vault or
// OpenBao, or KES. The two differ in names only.
// Source: Vault, "Transit secrets engine (API)"; KES, "Server API".
#pragma once

#include <nlohmann/json.hpp>
#include <optional>
#include <string>

#include "config/config.h"
#include "remote/kms/vault_token.h"
#include "remote/web_fetch.h"
#include "store/crypt/key_service.h"

namespace covey {

// What a redirection of the service leads to, where a node of the same service may be: at the same
// path, and no plainer than before. Errors: kUnavailable, which says what is wrong with it.
Result<std::string> redirected(const std::string& url, const std::string& location);

class KmsClient : public KeyService {
 public:
  // Both outlive it. REQUIRES: config.kms_url is set.
  KmsClient(const Config& config, Clock& clock);

  Task<Result<NewKey>> make(std::string service_key) override;
  Task<Result<std::string>> open(ServiceSealed key) override;
  // Keeps this node known to the service. Call it every few seconds.
  Task<void> keep_known();

  // Why it may soon not know this node any more, or does not now; each with what mends it.
  struct Doubt {
    std::string what, next;
    bool away = false;  // it does not answer
  };
  std::optional<Doubt> doubt(WallTime now) const;

 private:
  // `verb`: as Vault names it. Errors: as KeyService.
  Task<Result<nlohmann::json>> ask(std::string verb, std::string service_key, nlohmann::json body);
  // The answer of whoever can give one. Errors: kUnavailable, kInvalid (a file cannot be used).
  Task<Result<WebAnswer>> send(WebQuestion question);
  Error refusal(const WebAnswer& answer, const std::string& service_key, bool opens) const;

  const Config& config_;
  Clock& clock_;
  WebFetch web_;
  std::optional<VaultToken> token_;
  std::optional<WallTime> certificate_ends_;
  TimePoint certificate_seen_;
};

}  // namespace covey
