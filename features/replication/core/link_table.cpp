#include "features/replication/core/link_table.h"

#include <algorithm>

namespace covey {

bool same_way(const rows::LinkRow& a, const rows::LinkRow& b) {
  return a.address() == b.address() && a.access_key() == b.access_key() &&
         a.secret_key() == b.secret_key() && a.session_token() == b.session_token() &&
         a.region() == b.region() && a.ca() == b.ca() && a.virtual_hosts() == b.virtual_hosts();
}

bool may_link(const rows::LinkRow& link, std::string_view owner) {
  const auto& owners = link.owners();
  return link.all_owners() || std::find(owners.begin(), owners.end(), owner) != owners.end();
}

bool within_hours(const rows::LinkRow& link, uint32_t minute) {
  return DayHours{link.from_minute(), link.until_minute()}.contains(minute);
}

}  // namespace covey
