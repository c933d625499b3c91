// OpenedKeys: keys that a key service has opened, in this node's memory for a bounded time. Those
// in use are opened anew long before that ends, so that no request waits for the service; while it
// is away they serve for what is left of their time.
//
// Loop thread only.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>

#include "base/async/clock.h"
#include "base/async/event.h"
#include "base/async/scope.h"
#include "base/async/task.h"
#include "base/core/result.h"
#include "store/crypt/key_service.h"

namespace covey {

// What a node says that was told of no service.
std::unexpected<Error> no_key_service();

class OpenedKeys {
 public:
  explicit OpenedKeys(Clock& clock) : clock_(clock) {}

  // Everything outlives it, and `scope` is joined before it goes. `keep`: how long a key serves
  // after the service has opened it.
  void use(KeyService& service, Scope& scope, Duration keep);
  KeyService* service() const { return service_; }

  // `id` names the key here, always the same one. Waits for the service no longer than kWaitMax.
  // Errors: those of KeyService; kInvalid where there is none; kCancelled.
  Task<Result<std::string>> open(std::string id, ServiceSealed key, TimePoint deadline);
  void forget(const std::string& id);

  // Drops what has had its time, opens anew what is in use, and tries again what failed. Errors:
  // kUnavailable (the service is away).
  Task<Status> renew();
  // Whether a key is open or wanted; else nobody knows whether the service answers.
  bool in_use() const { return !keys_.empty(); }

  struct Trouble {
    Error why;
    std::string id;      // of a key that is touched
    bool closed = true;  // it is wanted, and not open; else it still serves
  };
  // What the last attempts met; the worst. nullopt: all went well.
  std::optional<Trouble> trouble() const;

  static constexpr Duration kWaitMax = std::chrono::seconds(6);
  // After a failure others fail at once for so long.
  static constexpr Duration kTryAgain = std::chrono::seconds(2);

 private:
  struct Key {
    ServiceSealed from;
    std::string key;              // empty: not open
    TimePoint asked;              // when the service was asked for `key`
    bool used = false;            // since then
    std::shared_ptr<Event> over;  // set at the end of the question under way
    std::optional<Error> why;     // the last question failed
    TimePoint failed;
  };
  using KeyRef = std::shared_ptr<Key>;
  bool serves(const Key& key) const;
  bool just_failed(const std::optional<Error>& why, TimePoint at) const;
  // The end of the question about `key`; one begins unless it is under way.
  std::shared_ptr<Event> question(const KeyRef& key);
  Task<void> ask(KeyRef key, std::shared_ptr<Event> over);

  Clock& clock_;
  KeyService* service_ = nullptr;
  Scope* scope_ = nullptr;
  Duration keep_{0};
  std::map<std::string, KeyRef> keys_;  // by id; those that are wanted
  Semaphore asking_{2};                 // a service that hangs holds no more threads
  std::optional<Error> away_;           // the last question was not answered
  TimePoint away_at_;
};

}  // namespace covey
