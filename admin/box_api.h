// BoxApi: /v1/box, /v1/join, /v1/reload and /v1/doctor: what concerns the box under a node.
#pragma once

#include <functional>

#include "base/async/task.h"
#include "report/json.h"

namespace covey {

class BoxApi {
 public:
  struct Sources {
    std::function<Result<Json>()> box;             // what this node has stored (box/join_plan.h)
    std::function<Status(const Json& wish)> join;  // another cluster, likewise
    std::function<Result<Json>()> reload;  // the settings: {"taken": [names], "restart": [names]}
    std::function<Task<Json>()> examine;   // for `covey doctor`: all boxes
  };
  explicit BoxApi(Sources sources) : sources_(std::move(sources)) {}

  Task<HttpResponse> show();
  Task<HttpResponse> join(Json wish);
  Task<HttpResponse> reload();
  Task<HttpResponse> examine();

 private:
  Sources sources_;
};

}  // namespace covey
