// LinkWire: what lies between linked sites. It brings each request to Links::serve() of some node.
//
// Until calm() it is slow, and down for long. It cuts requests, spoils them, doubles them, loses
// answers, and delivers some requests long after their sender has given up or died. For a while the
// other side may refuse one key.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "features/replication/core/cluster_carrier.h"
#include "tests/sim/cluster/world.h"

namespace covey::sim {

class LinkWire {
 public:
  // `late_max`: no request arrives later than this after it was sent.
  LinkWire(World& world, SimRng rng, Duration late_max);

  // The line of one process. It ends before the wire.
  std::unique_ptr<LinkLine> line_of(Incarnation& from);
  // New requests arrive once, and soon. Those that are under way go on as they were drawn.
  void calm() { calm_ = true; }
  // What has not arrived is lost. Returns when no request is served any more.
  void stop();

  uint64_t requests() const { return requests_; }
  size_t under_way() const { return scope_.running(); }

 private:
  class Line;
  struct Request;
  // What happens to one copy of a request.
  struct Fate {
    Duration delay{0};
    size_t cut_at = SIZE_MAX;  // the connection breaks after so many bytes
    bool spoilt = false;       // a byte changes, and the digest shows that at the end
    bool answered = true;
  };

  void send(const Incarnation& from, const std::shared_ptr<Request>& request);
  Fate draw_fate(size_t bytes);
  Duration up_to(Duration most);
  Task<void> deliver(std::shared_ptr<Request> request, Fate fate);
  Task<Result<std::string>> serve(std::shared_ptr<Request> request, Fate fate);

  World& world_;
  SimRng rng_;
  const Duration late_max_, delay_max_;
  const double trouble_;  // the chance of each mishap of a request
  const bool goes_down_, refuses_;
  bool calm_ = false;
  std::map<std::string, TimePoint> down_until_;  // by the bucket that is written to
  std::string refused_key_;
  TimePoint refused_until_;
  uint64_t requests_ = 0;
  Scope scope_;
};

}  // namespace covey::sim
