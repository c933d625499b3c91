#include "node/feature_list.h"

#include "features/apply/feature.h"
#include "features/bulk/feature.h"
#include "features/events/feature.h"
#include "features/find/feature.h"
#include "features/import/feature.h"
#include "features/mc_admin/feature.h"
#include "features/replication/feature.h"
#include "features/restore/feature.h"

namespace covey {

FeatureList make_features() {
  FeatureList list;
  list.add<RestoreFeature>();
  list.add<FindFeature>();
  list.add<BulkFeature>();
  list.add<McAdminFeature>();
  auto& events = list.add<EventsFeature>();
  auto& replication = list.add<ReplicationFeature>(events);
  list.add<ImportFeature>(events, replication);
  list.add<ApplyFeature>(events, replication);
  return list;
}

}  // namespace covey
