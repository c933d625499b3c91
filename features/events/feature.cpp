#include "features/events/feature.h"

#include "cli/cli.h"
#include "features/events/admin/event_health.h"
#include "features/events/admin/events_api.h"
#include "features/events/cli/event_commands.h"
#include "features/events/core/tables.h"
#include "features/events/s3/service.h"
#include "features/events/targets/sinks.h"
#include "store/objects/store.h"

namespace covey {

EventsFeature::EventsFeature() = default;
EventsFeature::~EventsFeature() = default;

void EventsFeature::add_commands(std::vector<CommandFamily>& commands) const {
  commands.push_back({kFlowsTopic, add_event_commands});
}

std::vector<const RegisterTable*> EventsFeature::tables() const {
  static const EventTables kTables;
  return kTables.all();
}

void EventsFeature::open(const MetadataStage& node,
                         const std::vector<std::string>& cluster_secrets) {
  node.accounts.sealed().push_back(&targets_.emplace(node.accounts.tables(), cluster_secrets));
  service_ = std::make_unique<EventService>(
      EventService::Deps{node.runtime, node.kv, node.registers, node.peers, node.topology,
                         *targets_, node.config.event_backlog_bytes});
  node.peers.serve(PeerService::kEvents, *service_);
}

std::vector<Job> EventsFeature::start(const ObjectStage& node) {
  return service_->start(node.store.buckets(),
                         make_sink ? make_sink : sink_maker(node.config.region));
}

void EventsFeature::add_s3(const ObjectStage& node, GatewaySettings& gateway) {
  api_ = make_event_api(*service_);
  gateway.events = api_.get();
}

void EventsFeature::add_admin(const ServerStage& node, const AdminCore& core) {
  node.admin.make<TargetsApi>(core, *service_);
  node.admin.make<EventsApi>(core, *service_);
  auto figures = [core, this] { return event_figures(*service_, core.config.event_backlog_bytes); };
  node.admin.problems.emplace_back(
      [=] { return event_problems(core.config.name, figures(), core.clock.wall_now()); });
  node.admin.metrics.emplace_back(
      [=](MetricText& out) { tell_events(out, figures(), core.clock.wall_now()); });
}

void EventsFeature::end_waiting() {
  if (service_) service_->request_stop();
}

Task<void> EventsFeature::stop() {
  if (service_) co_await service_->stop();
}

}  // namespace covey
