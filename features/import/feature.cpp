#include "features/import/feature.h"

#include "cli/cli.h"
#include "features/import/admin/folder_api.h"
#include "features/import/admin/import_api.h"
#include "features/import/cli/import_commands.h"
#include "features/import/core/state_table.h"
#include "features/import/source/old_stores.h"
#include "s3gw/ops/gateway.h"

namespace covey {

void ImportFeature::add_commands(std::vector<CommandFamily>& commands) const {
  commands.push_back({kFlowsTopic, add_import_commands});
}

std::vector<const RegisterTable*> ImportFeature::tables() const {
  static const ImportStateTable kTable;
  return {&kTable};
}

void ImportFeature::open(const MetadataStage& node,
                         const std::vector<std::string>& cluster_secrets) {
  node.accounts.sealed().push_back(&table_.emplace(node.accounts.tables(), cluster_secrets));
}

std::vector<Job> ImportFeature::start(const ObjectStage& node) {
  service_ = std::make_unique<ImportService>(ImportService::Deps{
      node.runtime, node.registers, node.topology, node.store, replication_.service(),
      events_.service(), *table_, node.accounts.tables(), settings, node.peers.self(),
      make_old_store ? make_old_store : old_store_maker(node.runtime, node.accounts)});
  replication_.is_importing = [this] { return service_->current() != nullptr; };
  return {service_->job()};
}

void ImportFeature::add_s3(const ObjectStage& node, GatewaySettings& gateway) {
  gateway.wait_until_open = [this](BucketRef bucket) {
    return service_->wait_until_open(std::move(bucket));
  };
}

void ImportFeature::add_admin(const ServerStage& node, const AdminCore& core) {
  node.admin.make<ImportApi>(
      ImportApi::Sources{core, node.runtime, *service_, replication_.service()});
  node.admin.make<FolderApi>(core);
}

void ImportFeature::end_waiting() {
  if (service_) service_->end_waiting();
}

Task<void> ImportFeature::stop() {
  if (service_) service_->request_stop();
  co_return;
}

}  // namespace covey
