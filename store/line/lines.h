// Lines: moves bodies in pieces over lines that are not known to be fast
// (docs/internals/adr/0025-slow-lines.md).
//
// Each line has a window (window.h). What does not fit waits here, where a more urgent body can
// overtake it. A transfer fails when it makes no progress, not when it takes long.
//
// Loop thread only.
#pragma once

#include <array>
#include <functional>
#include <list>
#include <map>
#include <set>
#include <vector>

#include "base/async/work_budget.h"
#include "gossip/ring/topology.h"
#include "proto/peers.h"
#include "store/line/window.h"

namespace covey {

struct Urgency {
  bool background = false;   // repair and owed copies; else a client waits
  uint64_t bytes_after = 0;  // what the client's request still has to send after this body
};
inline constexpr Urgency kInBackground{.background = true};

struct LinePiece {
  size_t offset = 0, size = 0;
  bool express = false;  // as in PeerMessage
};

struct LineTransfer {
  NodeId node;
  LineWay way = LineWay::kOut;
  Urgency urgency;
  size_t bytes = 0;      // `piece` may change it when an answer tells the size
  Duration patience{0};  // without progress
  // Moves one piece. It is tried again after kTimeout, and after kUnknownOutcome (it has arrived,
  // but the other node's disk is not done). Any other error ends the transfer.
  std::function<Task<Result<PieceTimes>>(LinePiece piece, TimePoint deadline)> piece;
  std::function<bool()> is_wanted;  // empty: always
  std::function<void()> on_sent;    // the last piece has left; may be empty
};

// Of one direction, for `covey status`.
struct LineLoad {
  std::vector<NodeId> nodes;  // with transfers that clients wait for
  Duration busy_for{0};       // without a pause
  Duration longest_wait{0};   // of one of these transfers
  uint64_t bytes_per_second = 0;
  std::vector<NodeId> stuck;                 // their pieces have got no answer for some time
  uint64_t bytes = 0, background_bytes = 0;  // since the start
};

class Lines {
 public:
  // A call without a body that the node answers at once.
  using Ping = std::function<Task<Result<PeerMessage>>(NodeId node, TimePoint deadline)>;
  // Everything outlives it. A stop of `scope` ends the transfers.
  Lines(Clock& clock, Scope& scope, const Topology& topology, Ping ping)
      : clock_(clock), scope_(scope), topology_(topology), ping_(std::move(ping)) {}
  ~Lines();

  // Bytes a second that background transfers may take in each direction now. Empty or 0: no limit.
  // A fast line within the zone has no limit.
  std::function<uint64_t()> background_limit;

  // Whether a body should cross this line only if a quorum needs it there.
  bool is_slow(const NodeId& node) const;
  // Whether a body has to go through run(). If not, tell whole_body_took().
  bool needs_pieces(const NodeId& node, Urgency urgency = {}) const;
  void whole_body_took(const NodeId& node, Duration took);

  // Errors: kTimeout, kCancelled (not wanted any more, or this node stops), those of `piece`.
  Task<Status> run(LineTransfer& transfer);
  // Before this node gives or takes bytes of another node's background transfer.
  Task<void> wait_for_limit(NodeId node, LineWay way, size_t bytes);
  // Transfers end then, even if they make progress.
  void stop_at(TimePoint deadline) { stops_at_ = deadline; }

  // Clients' pieces cross this slow line and are answered, so a second node would not help.
  bool is_moving(const NodeId& node, LineWay way) const;
  // Whether clients would wait for this line, so that their sockets should not be read ahead.
  bool holds_clients_back(const NodeId& node) const;
  // For the choice among lines: about how long one more body takes to reach the node.
  Duration cost_of_sending(const NodeId& node, size_t bytes) const;
  LineLoad load(LineWay way) const;
  // Bytes a second when blocks last filled the line to the node. 0: not known, or a local network.
  uint64_t last_speed_to(const NodeId& node) const;

 private:
  struct Running;
  // The transfers with one node, in one direction, for clients or in the background.
  struct Lane {
    explicit Lane(Duration target) : window(target) {}
    size_t unsent() const;
    LineWindow window;
    std::list<Running*> transfers;
    std::multiset<TimePoint> unanswered;  // when the pieces in flight first left
    TimePoint sent, answered;
    size_t express_bytes = 0;  // in flight
    Duration round_trip{0};    // smoothed, with the time that the other node takes
  };
  struct Line {
    Line();
    Lane& lane(LineWay way, bool background) { return lanes[2 * size_t(way) + background]; }
    const Lane& lane(LineWay way, bool background) const {
      return lanes[2 * size_t(way) + background];
    }
    LineMeter meter;
    std::array<Lane, 4> lanes;
    std::optional<TimePoint> silent_since;  // no piece was answered since one timed out
    std::optional<TimePoint> stuck_since;   // the same, not counting express answers
    TimePoint timed_out;
    Duration ping{0};  // smoothed
    TimePoint next_ping;
  };
  struct Direction {
    Direction(Clock& clock, Scope& scope) : budget(clock, &scope) {}
    WorkBudget budget;
    uint64_t bytes = 0, background_bytes = 0;
    TimePoint busy_since, busy_until;
    uint64_t busy_bytes = 0;
    TimerId timer = 0;  // for the next piece that only waits for its time
    TimePoint timer_at;
  };

  double speed_to(const Line& line) const;  // in bytes a second. 0: not known
  uint64_t limit_for(const NodeId& node) const;
  Task<void> take_allowance(Running& running);
  Status check(const Running& running) const;
  void dispatch(LineWay way);
  void dispatch_at(LineWay way, TimePoint at);
  bool send_next(LineWay way);
  Running* next_of(const Lane& lane, bool gives_way) const;
  Task<void> move_piece(Running& running, LinePiece piece);
  bool claims_share(const LineTransfer& transfer) const;
  void update_window(const Running& running);
  Task<void> ping(NodeId node, Line& line);
  void count_answer(Running& running, TimePoint sent, size_t size, PieceTimes there);
  bool is_late(const Line& line, const Lane& lane) const;

  Clock& clock_;
  Scope& scope_;
  const Topology& topology_;
  Ping ping_;
  std::map<NodeId, Line> lines_;
  std::array<Direction, 2> directions_{Direction(clock_, scope_), Direction(clock_, scope_)};
  TimePoint stops_at_{INT64_MAX};
  std::array<bool, 2> dispatching_{};
};

}  // namespace covey
