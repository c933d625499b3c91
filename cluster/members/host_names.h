// HostNames: the numeric addresses of names, looked up in the background. A name that does not
// resolve keeps its last addresses, since the resolver may be what is cut off. Loop thread only.
#pragma once

#include <map>

#include "base/async/scope.h"
#include "base/os/address.h"

namespace covey {

// As resolve(). Errors: also kCancelled, when the scope stops.
Task<Resolved> look_up(Clock& clock, Scope& scope, Address address);

class HostNames {
 public:
  // Both outlive it. `on_change` runs when a name has other addresses.
  HostNames(Clock& clock, Scope& scope, std::function<void()> on_change)
      : clock_(clock), scope_(scope), on_change_(std::move(on_change)) {}

  // Appends what is known of `address` and is not in `all` yet. It does not wait. If that is older
  // than `max_age`, a look-up begins.
  void add(const Address& address, Duration max_age, std::vector<Address>& all);

 private:
  struct Name {
    std::vector<Address> found;
    std::optional<TimePoint> looked_up;
    TimePoint used;
    bool looking = false, warned = false;
  };
  Task<void> renew(std::string host);

  Clock& clock_;
  Scope& scope_;
  std::function<void()> on_change_;
  std::map<std::string, Name> names_;
};

}  // namespace covey
