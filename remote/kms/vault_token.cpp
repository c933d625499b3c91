#include "remote/kms/vault_token.h"

#include <fmt/format.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "base/core/human.h"
#include "base/os/mounts.h"
#include "s3gw/iam/json_text.h"

namespace covey {
namespace {

using namespace std::chrono_literals;
using nlohmann::json;

constexpr size_t kBasesMax = 8;
constexpr Duration kRenewedMax = 1h;       // between two renewals
constexpr Duration kRefusedAgain = 10min;  // until a refusal is tried again with the same token
constexpr int kRenewalsPerLease = 3;
constexpr size_t kWordsBytesMax = 200;

// Of a token's lease, in seconds; 0: it never ends.
std::optional<Duration> seconds_in(const json& object, const char* name) {
  const auto found = object.is_object() ? object.find(name) : object.end();
  if (found == object.end() || !found->is_number_unsigned()) return std::nullopt;
  return std::chrono::seconds(std::min<uint64_t>(found->get<uint64_t>(), 1'000'000'000));
}

json part_of(const std::string& body, const char* name) {
  const json said = json::parse(body, nullptr, false);
  return said.is_object() && said.contains(name) ? json(said[name]) : json();
}

}  // namespace

std::string service_words(const std::string& body) {
  const json said = json::parse(body, nullptr, false);
  std::string words = json_text(said, "message");  // KES
  if (said.is_object() && said.contains("errors") && said["errors"].is_array())
    for (const json& one : said["errors"])
      if (one.is_string()) words += (words.empty() ? "" : "; ") + one.get<std::string>();
  std::replace_if(words.begin(), words.end(), [](unsigned char c) { return c < ' '; }, ' ');
  return words.substr(0, kWordsBytesMax);
}

VaultToken::VaultToken(Clock& clock, std::string kms_url, std::string file, Ask ask)
    : clock_(clock), file_(std::move(file)), ask_(std::move(ask)) {
  // Nobody can tell the path of an engine from the name of a namespace before it.
  size_t end = kms_url.find('/', kms_url.find("/v1/") + 1);
  while (end != kms_url.npos && bases_.size() < kBasesMax) {
    bases_.push_back(kms_url.substr(0, end));
    end = kms_url.find('/', end + 1);
  }
}

// Vault Agent replaces it, or an operator.
bool VaultToken::file_changed() {
  const std::optional<size_t> now = std::hash<std::string>()(text_of_file(file_.c_str()));
  return std::exchange(hash_, now) != now;
}

Task<void> VaultToken::renew() {
  const bool changed = file_changed();
  if (changed) ends_.reset();
  if (!changed && clock_.now() < due_) co_return;
  Result<Lease> lease = co_await renew_now();
  judge(lease);
}

void VaultToken::judge(const Result<Lease>& lease) {
  const TimePoint now = clock_.now();
  if (!lease) {
    const bool away = lease.is(ErrorCode::kUnavailable);
    trouble_ = Trouble{lease.error().message, away};
    due_ = away ? now : now + kRefusedAgain;
    return;
  }
  trouble_.reset();
  due_ = now + kRenewedMax;
  if (!lease->left) return;
  due_ = now + std::min<Duration>(kRenewedMax, *lease->left / kRenewalsPerLease);
  const TimePoint ends = now + *lease->left;
  // A token with a longest life is renewed up to that, and no further.
  const bool stays = ends_ && ends - *ends_ < (now - renewed_) / 2;
  const std::string why = !lease->stays.empty() ? lease->stays
                          : stays               ? "it has reached its maximum TTL"
                                                : "";
  if (!why.empty())
    trouble_ = Trouble{fmt::format("expires in {} and cannot be renewed: {}",
                                   human_span(ms_of(*lease->left)), why),
                       false};
  ends_ = ends, renewed_ = now;
}

Task<Result<WebAnswer>> VaultToken::ask(std::string base, std::string what) {
  WebQuestion question;
  question.url = base + "/auth/token/" + what;
  if (what == "renew-self") question.json = "{}";
  co_return co_await ask_(std::move(question));
}

Task<Result<VaultToken::Lease>> VaultToken::renew_now() {
  std::string refused;
  for (size_t i = 0; i < bases_.size(); ++i) {
    const std::string base = bases_[i];
    CO_TRY(WebAnswer renewed, co_await ask(base, "renew-self"));
    if (renewed.status == 200) {
      std::swap(bases_[0], bases_[i]);
      const auto left = seconds_in(part_of(renewed.body, "auth"), "lease_duration");
      co_return Lease{left == Duration::zero() ? std::nullopt : left, ""};
    }
    std::string why = service_words(renewed.body);
    CO_TRY(WebAnswer shown, co_await ask(base, "lookup-self"));
    if (shown.status == 200) {
      std::swap(bases_[0], bases_[i]);
      const auto left = seconds_in(part_of(shown.body, "data"), "ttl");
      co_return Lease{left == Duration::zero() ? std::nullopt : left, std::move(why)};
    }
    if (refused.empty())
      refused =
          fmt::format("was rejected with status {}: {}", shown.status, service_words(shown.body));
  }
  co_return fail(ErrorCode::kDenied, std::move(refused));
}

}  // namespace covey
