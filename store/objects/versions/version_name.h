// Which version of a key is meant: what clients see as its id.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/core/ids.h"
#include "proto/rows.pb.h"

namespace covey {

struct VersionName {
  bool null = false;   // "null": the one written while the bucket gave no ids
  uint64_t order = 0;  // counts up within a key; 0 in available buckets, which have no order
  VersionId id;
  std::string text() const;
};
// nullopt: no id has this form.
std::optional<VersionName> parse_version(std::string_view text);

// Whether another store's id for a version can be kept: printable ASCII without spaces.
inline constexpr size_t kOldIdBytesMax = 1024;
bool is_old_id(std::string_view text);

// Of a row in a bucket with versions. Every request finds the version by this name.
VersionName name_of(const rows::HeadRow& row);
// What clients see: that name, or the id that the version had in another store.
std::string shown_id(const rows::HeadRow& row);
rows::VersionMessage to_message(const VersionName& name);
// Names the row by its order and id, also if it is "null".
rows::VersionMessage message_of(const rows::HeadRow& row);

// The random part of a version's id. Data from another cluster has a name of its own, so that a
// transfer that broke off can begin again.
inline const std::string& id_of(const rows::HeadRow& row) {
  return row.id().empty() ? row.version() : row.id();
}
// Whether a link has brought the version.
inline bool is_replica(const rows::HeadRow& row) {
  return !row.id().empty() && row.imported().empty();
}
inline bool is_null(const rows::HeadRow& row) { return row.order() == 0 || row.null_version(); }
inline bool is(const rows::HeadRow& row, const rows::VersionMessage& name) {
  return row.order() == name.order() && id_of(row) == name.version();
}
// The head says which rows of past versions count: what a write that broke off left behind does
// not.
bool counts(const rows::HeadRow& past, const rows::HeadRow& head);

}  // namespace covey
