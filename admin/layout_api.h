// LayoutApi: /v1/layout and /v1/nodes: who holds what, and changes of that.
#pragma once

#include <functional>
#include <string>

#include "gossip/ring/topology.h"
#include "report/json.h"

namespace covey {

class LayoutApi {
 public:
  struct Sources {
    // "plan", "apply" and "revert", with {"remove": [...], "add": [...]}; "check" with {"node":
    // name}; "recovery" and "recover" with {"lost": [...]}; "read-only".
    std::function<Task<Result<Json>>(std::string verb, Json body)> act;
    std::function<Json()> change;  // the change under way; null: none
  };
  // `topology` outlives it.
  LayoutApi(const Topology& topology, Sources sources)
      : topology_(topology), sources_(std::move(sources)) {}

  Task<HttpResponse> layout(std::string method, std::string verb, Json body);
  Task<HttpResponse> nodes(std::string method, std::string name, std::string verb);

 private:
  HttpResponse show() const;
  Task<HttpResponse> act(std::string verb, Json body);

  const Topology& topology_;
  Sources sources_;
};

}  // namespace covey
