// Connects `covey find` to a node.
#pragma once

#include "cli/cli.h"
#include "features/find/admin/find_api.h"
#include "features/find/cli/find_command.h"
#include "features/hooks/feature.h"
#include "store/objects/store.h"

namespace covey {

class FindFeature final : public Feature {
 public:
  void add_commands(std::vector<CommandFamily>& commands) const override {
    commands.push_back({kDataTopic, add_find_command});
  }
  void add_admin(const ServerStage& node, const AdminCore& core) override {
    node.admin.make<FindApi>(core, node.runtime.loop, node.store);
  }
};

}  // namespace covey
