#include "cluster/members/host_names.h"

#include <algorithm>

#include "base/core/log.h"

namespace covey {
namespace {

constexpr Duration kLookupPoll = std::chrono::milliseconds(20);
constexpr Duration kUnusedNameKept = std::chrono::hours(1);

}  // namespace

Task<Resolved> look_up(Clock& clock, Scope& scope, Address address) {
  std::future<Resolved> lookup = resolve(std::move(address));
  do {
    const bool go_on = co_await scope.sleep(clock, kLookupPoll);
    if (!go_on) co_return fail(ErrorCode::kCancelled, "this node is stopping");
  } while (!is_ready(lookup));
  co_return lookup.get();
}

void HostNames::add(const Address& address, Duration max_age, std::vector<Address>& all) {
  auto append = [&](const std::string& host) {
    Address one{host, address.port};
    if (!unspecified(host) && std::ranges::find(all, one) == all.end())
      all.push_back(std::move(one));
  };
  if (address.host.empty() || to_sockaddr(address)) return append(address.host);
  const TimePoint now = clock_.now();
  Name& name = names_[address.host];
  name.used = now;
  for (const Address& one : name.found) append(one.host);
  if (name.looking || (name.looked_up && now - *name.looked_up < max_age)) return;
  if (!scope_.stop_requested()) scope_.spawn(renew(address.host));
  std::erase_if(names_, [now](const auto& one) {
    return !one.second.looking && now - one.second.used > kUnusedNameKept;
  });
}

Task<void> HostNames::renew(std::string host) {
  Name& name = names_[host];
  name.looking = true;
  const Address address{host, 0};
  const Resolved found = co_await look_up(clock_, scope_, address);
  if (scope_.stop_requested()) co_return;
  name.looking = false, name.looked_up = clock_.now();
  if (!found && !name.warned) log_warn("{}; will retry later", found.error().message);
  name.warned = !found;
  if (found && std::exchange(name.found, *found) != *found) on_change_();
}

}  // namespace covey
