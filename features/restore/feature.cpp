#include "features/restore/feature.h"

#include "cli/cli.h"
#include "features/restore/admin/restore_api.h"
#include "features/restore/cli/restore_command.h"
#include "store/objects/store.h"

namespace covey {

void RestoreFeature::add_commands(std::vector<CommandFamily>& commands) const {
  commands.push_back({kDataTopic, add_restore_command});
}

std::vector<Job> RestoreFeature::start(const ObjectStage& node) {
  return {restorer_.emplace(node.runtime, node.store, node.accounts.tables(), node.topology).job()};
}

void RestoreFeature::add_admin(const ServerStage& node, const AdminCore& core) {
  node.admin.make<RestoreApi>(core, node.runtime, node.store, *restorer_);
}

}  // namespace covey
