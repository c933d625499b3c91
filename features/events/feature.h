// Connects event notifications to a node.
#pragma once

#include <memory>
#include <optional>

#include "features/events/core/service.h"
#include "features/hooks/feature.h"

namespace covey {

class EventApi;

class EventsFeature final : public Feature {
 public:
  EventsFeature();
  ~EventsFeature() override;

  void add_commands(std::vector<CommandFamily>& commands) const override;
  std::vector<const RegisterTable*> tables() const override;
  void open(const MetadataStage& node, const std::vector<std::string>& cluster_secrets) override;
  std::vector<Job> start(const ObjectStage& node) override;
  void add_s3(const ObjectStage& node, GatewaySettings& gateway) override;
  void add_admin(const ServerStage& node, const AdminCore& core) override;
  void end_waiting() override;
  Task<void> stop() override;

  // REQUIRES: open() was called.
  EventService& service() { return *service_; }

  SinkMaker make_sink;  // empty: connect to real targets

 private:
  std::optional<EventTargets> targets_;
  std::unique_ptr<EventService> service_;
  std::unique_ptr<EventApi> api_;
};

}  // namespace covey
