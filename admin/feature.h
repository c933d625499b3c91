// Feature: all that a feature adds to the admin API: its routes, problems and metrics, and its part
// of `covey status`. node/server.cpp lists the features.
#pragma once

#include <functional>
#include <memory>
#include <span>

#include "admin/health_watch.h"
#include "admin/user_names.h"
#include "store/objects/buckets/buckets.h"
#include "store/objects/users/accounts.h"

namespace covey {

struct AdminCall {
  std::string method;
  std::string first, second;  // "photos" and "grants" of /v1/buckets/photos/grants
  Json wish;                  // the body; null: none
};

class Feature {
 public:
  struct Route {
    std::string_view name, method;  // /v1/NAME; an empty method: any
    std::function<Task<HttpResponse>(AdminCall&)> answer;
  };
  // What it refers to outlives the feature.
  struct Core {
    const Clock& clock;
    const Topology& topology;
    const HealthWatch& health;
    UserNames& names;
    Accounts& accounts;
    Buckets& buckets;
    std::string region;
    bool closed_buckets;  // how new ones begin
  };
  virtual ~Feature() = default;

  // They answer 503 until serve().
  virtual std::vector<Route> routes() = 0;
  // This node serves S3 from now on. Nothing below is called before.
  virtual void serve(const Core& core) = 0;
  virtual std::vector<Problem> problems(const std::string& node, WallTime now) const = 0;
  virtual void tell(MetricText& out, WallTime now) const = 0;
  virtual void add_status(Json& status) const {}
  // Every few seconds, for figures that other nodes have. The check of health waits for it.
  virtual Task<void> look() { co_return; }

 protected:
  // For a Route that passes every call on to an API which serve() makes.
  template <class Api>
  static auto route_to(std::optional<Api>& api) {
    return [&api](AdminCall& call) { return api->answer(call.method, call.first, call.wish); };
  }
};
using Features = std::span<const std::unique_ptr<Feature>>;

}  // namespace covey
