// Connects migration from other stores to a node.
#pragma once

#include <memory>
#include <optional>

#include "features/hooks/feature.h"
#include "features/import/core/service.h"
#include "features/replication/feature.h"

namespace covey {

class ImportFeature final : public Feature {
 public:
  ImportFeature(EventsFeature& events, ReplicationFeature& replication)
      : events_(events), replication_(replication) {}

  void add_commands(std::vector<CommandFamily>& commands) const override;
  std::vector<const RegisterTable*> tables() const override;
  void open(const MetadataStage& node, const std::vector<std::string>& cluster_secrets) override;
  std::vector<Job> start(const ObjectStage& node) override;
  void add_s3(const ObjectStage& node, GatewaySettings& gateway) override;
  void add_admin(const ServerStage& node, const AdminCore& core) override;
  void end_waiting() override;
  Task<void> stop() override;

  // REQUIRES: start() was called.
  Imports& service() { return *service_; }

  ImportSettings settings;
  OldStoreMaker make_old_store;  // empty: connect to the real source

 private:
  EventsFeature& events_;
  ReplicationFeature& replication_;
  std::optional<ImportTable> table_;
  std::unique_ptr<ImportService> service_;
};

}  // namespace covey
