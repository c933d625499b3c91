// Connects replication to a node.
#pragma once

#include <functional>
#include <memory>
#include <optional>

#include "features/events/feature.h"
#include "features/hooks/feature.h"
#include "features/replication/core/service.h"

namespace covey {

class LinkApi;
class UserSyncReceiver;
class UserSyncSender;

class ReplicationFeature final : public Feature {
 public:
  explicit ReplicationFeature(EventsFeature& events);
  ~ReplicationFeature() override;

  void add_commands(std::vector<CommandFamily>& commands) const override;
  void open(const MetadataStage& node, const std::vector<std::string>& cluster_secrets) override;
  std::vector<Job> start(const ObjectStage& node) override;
  void add_s3(const ObjectStage& node, GatewaySettings& gateway) override;
  void add_admin(const ServerStage& node, const AdminCore& core) override;
  Task<Status> prepare_serving(ServerStage node) override;
  void end_waiting() override;
  Task<void> stop() override;

  // REQUIRES: open() was called.
  LinkService& service() { return *service_; }

  LinkSettings settings;
  CarrierMaker make_carrier;  // empty: connect to real destinations
  std::function<bool()> is_importing = [] { return false; };

 private:
  EventsFeature& events_;
  std::optional<LinkTable> table_;
  std::unique_ptr<LinkService> service_;
  std::unique_ptr<UserSyncReceiver> user_receiver_;
  std::unique_ptr<UserSyncSender> user_sender_;
  std::unique_ptr<LinkApi> api_;
};

}  // namespace covey
