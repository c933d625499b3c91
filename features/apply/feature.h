// Connects cluster files to a node.
#pragma once

#include "cli/cli.h"
#include "config/bootstrap.h"
#include "features/apply/admin/apply_api.h"
#include "features/apply/admin/apply_at_start.h"
#include "features/apply/cli/apply_commands.h"
#include "features/hooks/feature.h"
#include "features/replication/feature.h"
#include "store/objects/store.h"

namespace covey {

class ApplyFeature final : public Feature {
 public:
  ApplyFeature(EventsFeature& events, ReplicationFeature& replication)
      : events_(events), replication_(replication) {}

  void add_commands(std::vector<CommandFamily>& commands) const override {
    commands.push_back({"Declarative configuration", add_apply_commands});
  }
  void add_admin(const ServerStage& node, const AdminCore& core) override {
    add_apply_admin(node.admin, core,
                    ApplySources{node.runtime.cpu, node.store, node.quotas, node.classes,
                                 events_.service(), replication_.service().table(),
                                 node.bootstrap ? node.bootstrap->access_key : ""});
  }
  Task<Status> prepare_serving(ServerStage node) override {
    if (!node.bootstrap || node.bootstrap->cluster_file.empty()) co_return Status();
    co_return co_await apply_at_start(node.bootstrap->cluster_file, node.config.meta_dir,
                                      node.has_founded, node.admin, node.runtime.cpu, node.jobs,
                                      node.scope);
  }

 private:
  EventsFeature& events_;
  ReplicationFeature& replication_;
};

}  // namespace covey
