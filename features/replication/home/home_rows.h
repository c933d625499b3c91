// What goes from a home cluster to the other side of a link, as one sorted map of rows.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "gossip/ring/layout.h"
#include "store/objects/model/bucket_state.h"
#include "store/objects/users/users.h"
#include "store/table/control.h"

namespace covey {

// Control tables, whose keys and values go as they are stored. Only those of access keys differ,
// because each cluster seals them by its own secret: rows::HomeAccessKey.
inline constexpr const char *kHomeKeys = "keys", *kHomeIam = "iam", *kHomePolicies = "policies",
                            *kHomeQuotas = "user-quotas";
inline constexpr const char* kHomeUserTables[] = {kHomeKeys, kHomeIam, kHomePolicies, kHomeQuotas};
// No control table: home_buckets.h.
inline constexpr const char* kHomeBuckets = "buckets";

using HomeKey = std::pair<std::string, std::string>;  // table, key
struct HomeValue {
  std::string value;
  std::string origin;  // the cluster that made it; empty: this one, or in a call the sender
  bool operator==(const HomeValue&) const = default;
};
using HomeRows = std::map<HomeKey, HomeValue>;

// Says of a row here that a home has brought it. A row without a mark is this cluster's own.
struct HomeMark {
  std::string home, origin;
  bool operator==(const HomeMark&) const = default;
};
using HomeMarks = std::map<HomeKey, HomeMark>;
HomeMarks read_home_marks(const ControlTables& tables);
// nullopt removes the mark. Errors: as ControlTables::put.
Task<Status> put_home_mark(ControlTables& tables, HomeKey key, std::optional<HomeMark> mark,
                           TimePoint deadline);

// The name of a cluster in marks and calls. A recovery does not change it.
std::string home_name(const LayoutState& layout);

// Every row of kHomeUserTables that this node knows.
HomeRows read_user_rows(const ControlTables& tables, const Users& users, const HomeMarks& marks);
std::optional<AccessKey> access_key_of(const std::string& access_key, const std::string& value);
std::string value_of_key(const AccessKey& key);
// REQUIRES: subject_of() can read the row. Errors: as Users::put and ControlTables::put.
Task<Status> put_user_row(ControlTables& tables, Users& users, const HomeKey& key,
                          const std::string& value, TimePoint deadline);

// What a row of kHomeUserTables is about.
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
  std::string id;                // of a user, group or role; empty for kShared
  std::string name;              // empty for kRight
  std::optional<HomeKey> needs;  // kRight: the group or the managed policy that it names

  bool is_user() const { return kind == Kind::kKey || kind == Kind::kUser; }
  // The row makes its `id` exist.
  bool defines() const { return kind != Kind::kRight && kind != Kind::kShared; }
};
// nullopt: this release does not know such a row.
std::optional<RowSubject> subject_of(const HomeKey& key, const std::string& value);

}  // namespace covey
