// LinkTable: the other stores that buckets may be linked to. An operator defines each link once for
// the cluster. Every node has them all, in a control table, sealed by the cluster's secret.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/async/day_hours.h"
#include "proto/link.pb.h"
#include "store/crypt/sealed_rows.h"

namespace covey {

inline constexpr size_t kLinksMax = 64;
// The name of the link that an import makes back to the old store, and of the import's own row.
inline constexpr const char* kImportName = "import";

using LinkRef = std::shared_ptr<const rows::LinkRow>;

// Whether both reach the same store in the same way, so that an earlier greeting still holds.
bool same_way(const rows::LinkRow& a, const rows::LinkRow& b);
// Whether the buckets of this user may use the link.
bool may_link(const rows::LinkRow& link, std::string_view owner);
// Whether the link's hours include this minute of the day.
bool within_hours(const rows::LinkRow& link, uint32_t minute);

class LinkTable final : public SealedRows<rows::LinkRow> {
 public:
  // `tables` outlives it. REQUIRES: sodium_init() was called.
  LinkTable(ControlTables& tables, const std::vector<std::string>& cluster_secrets)
      : SealedRows(tables, cluster_secrets, {"links", "covey links 1", "link", kLinksMax}) {}
};

}  // namespace covey
