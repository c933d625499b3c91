#include "store/crypt/opened_keys.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace covey {

// Of its time, after which a key in use is opened anew: what is left is for a service that is away.
static constexpr int kRenewedAfterParts = 4;

std::unexpected<Error> no_key_service() {
  return fail(ErrorCode::kInvalid,
              "no key management service is configured on this node; set kms_url in covey.toml and "
              "restart the node");
}

void OpenedKeys::use(KeyService& service, Scope& scope, Duration keep) {
  service_ = &service, scope_ = &scope, keep_ = keep;
}

bool OpenedKeys::serves(const Key& key) const {
  return !key.key.empty() && clock_.now() - key.asked < keep_;
}

bool OpenedKeys::just_failed(const std::optional<Error>& why, TimePoint at) const {
  return why && clock_.now() - at < kTryAgain;
}

Task<Result<std::string>> OpenedKeys::open(std::string id, ServiceSealed from, TimePoint deadline) {
  if (!service_) co_return no_key_service();
  const KeyRef key = keys_.try_emplace(id, std::make_shared<Key>()).first->second;
  key->from = std::move(from);
  key->used = true;
  if (serves(*key)) co_return key->key;
  if (just_failed(key->why, key->failed)) co_return std::unexpected<Error>(*key->why);
  if (just_failed(away_, away_at_)) co_return std::unexpected<Error>(*away_);
  if (scope_->stop_requested()) co_return fail(ErrorCode::kCancelled, "this node is stopping");
  const std::shared_ptr<Event> over = question(key);
  const TimePoint until = std::min(deadline, clock_.after(kWaitMax));
  const bool in_time = co_await over->wait_until(clock_, until);
  if (serves(*key)) co_return key->key;
  if (in_time && key->why) co_return std::unexpected<Error>(*key->why);
  co_return fail(ErrorCode::kUnavailable, "timed out waiting for the key management service");
}

void OpenedKeys::forget(const std::string& id) { keys_.erase(id); }

std::shared_ptr<Event> OpenedKeys::question(const KeyRef& key) {
  if (key->over) return key->over;
  const auto over = std::make_shared<Event>();
  key->over = over;
  scope_->spawn(ask(key, over));
  return over;
}

Task<void> OpenedKeys::ask(KeyRef key, std::shared_ptr<Event> over) {
  co_await asking_.acquire();
  const TimePoint asked = clock_.now();
  Result<std::string> opened = fail(ErrorCode::kUnavailable);
  if (just_failed(away_, away_at_)) {  // while this one waited for its turn
    opened = std::unexpected<Error>(*away_);
  } else {
    ServiceSealed from = key->from;
    opened = co_await service_->open(std::move(from));
    away_.reset();
    if (opened.is(ErrorCode::kUnavailable)) away_ = opened.error(), away_at_ = clock_.now();
  }
  asking_.release();
  key->why.reset();
  if (opened) {
    key->key = std::move(*opened), key->asked = asked, key->used = false;
  } else {
    key->why = std::move(opened).error(), key->failed = clock_.now();
  }
  key->over = nullptr;
  over->set();
}

Task<Status> OpenedKeys::renew() {
  std::vector<KeyRef> due;
  for (auto it = keys_.begin(); it != keys_.end();) {
    Key& key = *it->second;
    if (!serves(key)) key.key.clear();
    const bool aged = clock_.now() - key.asked >= keep_ / kRenewedAfterParts;
    if (key.why || (!key.key.empty() && key.used && aged)) due.push_back(it->second);
    const bool wanted = !key.key.empty() || key.why || key.over;
    it = wanted ? std::next(it) : keys_.erase(it);
  }
  for (const KeyRef& key : due) {
    if (scope_->stop_requested()) break;
    const std::shared_ptr<Event> over = question(key);
    co_await over->wait();
    if (key->why && key->why->code == ErrorCode::kUnavailable)
      co_return std::unexpected<Error>(*key->why);
  }
  co_return Status();
}

std::optional<OpenedKeys::Trouble> OpenedKeys::trouble() const {
  std::optional<Trouble> worst;
  for (const auto& [id, key] : keys_) {
    if (!key->why) continue;
    const bool closed = !serves(*key);
    if (!worst || (closed && !worst->closed)) worst = Trouble{*key->why, id, closed};
  }
  return worst;
}

}  // namespace covey
