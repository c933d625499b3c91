// Change rows: what a write of a head leaves for the bucket's subscribers
// (docs/internals/adr/0017-notifications.md). Each thing has one row for each name of a change,
// which the next change of that name replaces: a rule may want one name and not the other. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/core/ids.h"
#include "proto/events.pb.h"
#include "proto/rows.pb.h"
#include "store/objects/versions/merge.h"

namespace covey {

// The order in a change row of Aspect::kLink that stands for all versions of its key.
inline constexpr uint64_t kEveryOrder = UINT64_MAX;

// What the key of a change row says.
struct Thing {
  std::string head;    // the register key of the head
  uint64_t order = 0;  // 0: what the key held before the bucket had versions, whichever version
  VersionId version;   // zero for Aspect::kLink. Of order 0: its first byte may be a change's name
  Aspect aspect = Aspect::kObject;
};
std::string change_key(const Thing& thing);
// nullopt: no change row has this key.
std::optional<Thing> thing_of(std::string_view change_key);
// The same thing without what tells the rows for its names apart.
Thing whatever_name(Thing thing);

// Sets what an event says of the version.
void describe_version(const rows::HeadRow& version, rows::ChangeRow& change);
// The name for the making of this version, if nothing is known of the request.
rows::ChangeRow::Name name_of_making(const rows::HeadRow& version);

}  // namespace covey
