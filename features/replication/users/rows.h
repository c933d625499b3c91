// What goes from a primary cluster to the other side of a link, as one sorted map of rows.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "gossip/ring/layout.h"
#include "store/objects/model/bucket_state.h"
#include "store/objects/users/accounts.h"

namespace covey {

// Control tables, whose keys and values go as they are stored. Only those of access keys differ,
// because each cluster seals them by its own secret: rows::SyncedAccessKey.
inline constexpr const char *kSyncedKeys = kKeyTable, *kSyncedIam = kIamTable,
                            *kSyncedPolicies = kPolicyTable, *kSyncedQuotas = kQuotaTable;
// A row of the last one is sent as part of its key.
inline constexpr const char* kSyncedUserTables[] = {kSyncedKeys, kSyncedIam, kSyncedPolicies,
                                                    kSyncedQuotas, kDisabledKeyTable};
// No control table: buckets.h.
inline constexpr const char* kSyncedBuckets = "buckets";

using SyncedKey = std::pair<std::string, std::string>;  // table, key
struct SyncedValue {
  std::string value;
  std::string origin;  // the cluster that made it; empty: this one, or in a call the sender
  bool operator==(const SyncedValue&) const = default;
};
using SyncedRows = std::map<SyncedKey, SyncedValue>;

// Says of a row here that a primary has brought it. A row without a mark is this cluster's own.
struct PrimaryMark {
  std::string primary, origin;
  bool operator==(const PrimaryMark&) const = default;
};
using PrimaryMarks = std::map<SyncedKey, PrimaryMark>;
PrimaryMarks read_primary_marks(const ControlTables& tables);
// nullopt removes the mark. Errors: as ControlTables::put.
Task<Status> put_primary_mark(ControlTables& tables, SyncedKey key, std::optional<PrimaryMark> mark,
                              TimePoint deadline);

// The name of a cluster in marks and calls. A recovery does not change it.
std::string cluster_name_of(const LayoutState& layout);

// Every row of kSyncedUserTables that this node knows.
SyncedRows read_user_rows(const ControlTables& tables, const Users& users,
                          const PrimaryMarks& marks);
std::optional<AccessKey> access_key_of(const std::string& access_key, const std::string& value);
std::string value_of_key(const AccessKey& key);
// Writes the row, or removes it without `value`, unless it differs from what `here` has.
// REQUIRES: subject_of() can read the row. Errors: kConflict, and those of Accounts.
Task<Status> write_user_row(Accounts& accounts, const SyncedRows& here, SyncedKey key,
                            std::optional<std::string> value, TimePoint deadline);

// What a row of kSyncedUserTables is about.
struct RowSubject {
  enum class Kind : uint8_t {
    kKey,
    kUser,
    kGroup,
    kRole,
    kShared,  // a managed policy or a provider of identities
    kRight,   // a policy, an attachment, a membership or a quota of `id`
  };
  Kind kind = Kind::kRight;
  std::string id;                  // of a user, group or role; empty for kShared
  std::string name;                // empty for kRight
  std::optional<SyncedKey> needs;  // kRight: the group or the managed policy that it names

  bool is_user() const { return kind == Kind::kKey || kind == Kind::kUser; }
  // The row makes its `id` exist.
  bool defines() const { return kind != Kind::kRight && kind != Kind::kShared; }
};
// nullopt: this release does not know such a row.
std::optional<RowSubject> subject_of(const SyncedKey& key, const std::string& value);

}  // namespace covey
