#include "store/link/link_table.h"

#include <algorithm>

namespace covey {

bool may_link(const rows::LinkRow& link, std::string_view owner) {
  const auto& owners = link.owners();
  return link.all_owners() || std::find(owners.begin(), owners.end(), owner) != owners.end();
}

bool within_hours(const rows::LinkRow& link, uint32_t minute) {
  const uint32_t from = link.from_minute(), until = link.until_minute();
  return from < until ? from <= minute && minute < until : from <= minute || minute < until;
}

}  // namespace covey
