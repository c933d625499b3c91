// EventsApi: /v1/events: how far the targets are, and the events of a bucket as they happen.
#pragma once

#include <string>

#include "features/events/admin/targets_api.h"

namespace covey {

class EventsApi {
 public:
  // Everything outlives it.
  explicit EventsApi(TargetsApi::Sources sources) : sources_(std::move(sources)) {}

  // GET: each target with its figures, or only {"name"}. With {"details": true} also its buckets
  // and the events that were set aside. POST retry, forget: {"name"}. GET watch: see watch().
  Task<HttpResponse> answer(std::string method, std::string verb, Json wish);

 private:
  Task<Result<Json>> list(Json wish);
  // {"bucket", "from", "prefix", "suffix", "names" (as Rule::names), "records", "wait"}: the
  // "events" after the position `from`, and the "position" to go on from. With "wait" it waits a
  // moment for the first event; without, it only answers with the position.
  Task<Result<Json>> watch(Json wish);

  TargetsApi::Sources sources_;
};

}  // namespace covey
