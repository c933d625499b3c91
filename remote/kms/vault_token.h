// VaultToken: the token by which Vault or OpenBao knows this node. It ends unless somebody renews
// it, and with it every key in use, so it is renewed for as long as the node runs, and what keeps
// that from working is told long before the token ends. Source: Vault, "Token auth method (API)":
// renew-self, lookup-self.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/async/clock.h"
#include "base/async/task.h"
#include "remote/web_fetch.h"

namespace covey {

// Why a key management service refuses, in its own words, on one line of a bounded length.
std::string service_words(const std::string& body);

class VaultToken {
 public:
  // Sends the token along. Errors: kUnavailable, where the service cannot answer now.
  using Ask = std::function<Task<Result<WebAnswer>>(WebQuestion)>;
  // `clock` outlives it. `kms_url`: of the transit engine, at "/v1/PATH".
  VaultToken(Clock& clock, std::string kms_url, std::string file, Ask ask);

  // Renews it when that is due, or when the file has changed. Call it every few seconds.
  Task<void> renew();

  struct Trouble {
    std::string why;  // for people: "ends in 3 h, and cannot be renewed"
    bool away;        // the service does not answer: nothing is wrong with the token
  };
  const std::optional<Trouble>& trouble() const { return trouble_; }

 private:
  struct Lease {
    std::optional<Duration> left;  // nullopt: it never ends
    std::string stays;             // why it is not longer now; empty: it was renewed
  };
  Task<Result<Lease>> renew_now();
  Task<Result<WebAnswer>> ask(std::string base, std::string what);
  bool file_changed();
  void judge(const Result<Lease>& lease);

  Clock& clock_;
  const std::string file_;
  const Ask ask_;
  // Where the API may begin: "https://vault/v1", or behind the names of a namespace.
  std::vector<std::string> bases_;
  std::optional<size_t> hash_;  // of the file, when it was last looked at
  TimePoint due_, renewed_;
  std::optional<TimePoint> ends_;
  std::optional<Trouble> trouble_;
};

}  // namespace covey
