#include "features/replication/feature.h"

#include "cli/cli.h"
#include "features/replication/admin/link_health.h"
#include "features/replication/admin/links_api.h"
#include "features/replication/carriers/carriers.h"
#include "features/replication/cli/link_commands.h"
#include "features/replication/s3/service.h"
#include "features/replication/users/receiver.h"
#include "features/replication/users/sender.h"
#include "store/objects/lifecycle/expirer.h"
#include "store/objects/store.h"

namespace covey {

ReplicationFeature::ReplicationFeature(EventsFeature& events) : events_(events) {}
ReplicationFeature::~ReplicationFeature() = default;

void ReplicationFeature::add_commands(std::vector<CommandFamily>& commands) const {
  commands.push_back({kFlowsTopic, add_link_commands});
}

void ReplicationFeature::open(const MetadataStage& node,
                              const std::vector<std::string>& cluster_secrets) {
  node.accounts.sealed().push_back(&table_.emplace(node.accounts.tables(), cluster_secrets));
  service_ = std::make_unique<LinkService>(LinkService::Deps{node.runtime, node.kv, node.registers,
                                                             node.peers, node.topology,
                                                             events_.service(), *table_, settings});
  node.peers.serve(PeerService::kLink, *service_);
}

std::vector<Job> ReplicationFeature::start(const ObjectStage& node) {
  node.expirer.unsent = [this](const BucketState& bucket, std::string_view key, uint64_t order) {
    return service_->unsent(bucket, key, order);
  };
  return service_->start(node.store, make_carrier ? make_carrier : carrier_maker());
}

void ReplicationFeature::add_s3(const ObjectStage& node, GatewaySettings& gateway) {
  const UserSyncDeps users{node.runtime, node.topology, node.accounts, node.store.buckets(),
                           *table_};
  user_receiver_ = std::make_unique<UserSyncReceiver>(users);
  user_sender_ = std::make_unique<UserSyncSender>(users);
  api_ = make_link_api(*service_, events_.service(), *user_receiver_);
  gateway.links = api_.get();
}

void ReplicationFeature::add_admin(const ServerStage& node, const AdminCore& core) {
  node.admin.make<LinksApi>(LinksApi::Sources{core, *service_, events_.service(), is_importing});
  auto figures = [core, this] { return link_figures(*service_, core.clock.wall_now()); };
  node.admin.problems.emplace_back([=] { return link_problems(core.config.name, figures()); });
  node.admin.metrics.emplace_back([=](MetricText& out) { tell_links(out, figures()); });
}

Task<Status> ReplicationFeature::prepare_serving(ServerStage node) {
  user_sender_->start(node.jobs, node.scope);
  co_return Status();
}

void ReplicationFeature::end_waiting() {
  if (service_) service_->request_stop();
  if (user_sender_) user_sender_->interrupt();
}

Task<void> ReplicationFeature::stop() {
  if (service_) co_await service_->stop();
}

}  // namespace covey
