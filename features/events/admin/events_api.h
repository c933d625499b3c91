// EventsApi: /v1/events: how far the targets are, and the events of a bucket as they happen.
#pragma once

#include "features/events/admin/targets_api.h"

namespace covey {

class EventsApi {
 public:
  EventsApi(AdminRegistry& admin, const AdminCore& core, Events& events);

 private:
  using AsideChange = decltype(&Events::retry);
  Task<Result<std::vector<api::TargetState>>> list(api::TargetQuery request);
  Task<Result<api::ByName>> change_aside(AsideChange change, api::ByName request);
  Task<Result<api::WatchPage>> watch(api::WatchRequest request);
  Task<Result<api::WatchPage>> next_page(api::WatchRequest request);

  AdminCore core_;
  Events& events_;
};

}  // namespace covey
