#include "store/line/lines.h"

#include <algorithm>
#include <tuple>

#include "base/core/node_names.h"
#include "proto/protocol.h"

namespace covey {
namespace {

// The queue that a router may get from clients' bodies, and from background ones.
constexpr Duration kClientDelay = std::chrono::milliseconds(15);
constexpr Duration kBackgroundDelay = std::chrono::milliseconds(8);
constexpr Duration kPieceLateAfter = std::chrono::seconds(1);  // plus two round trips
constexpr Duration kPieceTimeoutMax = std::chrono::seconds(8);
constexpr Duration kTransferLook = std::chrono::milliseconds(500);
// A transfer that has begun gets a piece this often, or its receiver would forget it.
constexpr Duration kPieceAtLeastEvery = std::chrono::seconds(2);
// S3 clients give up after 60 s in which their socket took nothing. It takes more only after the
// node has read one or two blocks.
constexpr Duration kOverdueAfter = std::chrono::seconds(20);
constexpr Duration kTransferTimeMax = std::chrono::minutes(15);
constexpr uint64_t kSmallRequestBytes = 64 * kKiB;
// A line whose speed is not known counts as this fast, so it gets a block and is measured.
constexpr double kGuessedBytesPerSecond = 12.5e6;
constexpr Duration kSpeedKeptFor = std::chrono::minutes(5);
constexpr double kBacklogSecondsMax = 0.25;  // of a line that does not hold clients back
constexpr Duration kLinePingEvery = std::chrono::milliseconds(250);
constexpr Duration kBusyGapMax = std::chrono::seconds(1);

}  // namespace

struct Lines::Running {
  LineTransfer& transfer;
  Line& line;
  Lane& lane;
  TimePoint began, sent = {};
  size_t next = 0;     // the first byte that has not left
  size_t allowed = 0;  // by the background limit
  size_t in_flight = 0;
  Status status = {};
  Event changed = {};
  Scope pieces = {};

  size_t unsent() const { return transfer.bytes - std::min(next, transfer.bytes); }
  bool is_small() const {
    return next + unsent() + transfer.urgency.bytes_after <= kSmallRequestBytes;
  }
  bool has_large_in_flight() const { return in_flight > 0 && !is_small(); }
  size_t ready() const {
    return status ? std::min(unsent(), allowed - std::min(next, allowed)) : 0;
  }
};

size_t Lines::Lane::unsent() const {
  size_t bytes = 0;
  for (const Running* one : transfers) bytes += one->unsent();
  return bytes;
}

Lines::Line::Line()
    : lanes{Lane(kClientDelay), Lane(kBackgroundDelay), Lane(kClientDelay),
            Lane(kBackgroundDelay)} {}

Lines::~Lines() {
  for (const Direction& direction : directions_)
    if (direction.timer != 0) clock_.cancel(direction.timer);
}

bool Lines::is_slow(const NodeId& node) const {
  if (node == topology_.self() || topology_.layout()->level < kSlowLinesLevel) return false;
  const auto line = lines_.find(node);
  return line == lines_.end() || line->second.meter.kind() != LineMeter::Kind::kFast;
}

uint64_t Lines::limit_for(const NodeId& node) const {
  const uint64_t limit = background_limit ? background_limit() : 0;
  return limit > 0 && (is_slow(node) || !topology_.same_zone(node)) ? limit : 0;
}

bool Lines::needs_pieces(const NodeId& node, Urgency urgency) const {
  if (topology_.layout()->level < kSlowLinesLevel) return false;
  const auto line = lines_.find(node);
  if (line == lines_.end() || !line->second.meter.takes_whole_bodies(clock_.now())) return true;
  return urgency.background && limit_for(node) > 0;
}

void Lines::whole_body_took(const NodeId& node, Duration took) {
  const auto line = lines_.find(node);
  if (line != lines_.end()) line->second.meter.body_answered(clock_.now(), took);
}

Task<void> Lines::wait_for_limit(NodeId node, LineWay way, size_t bytes) {
  Direction& direction = directions_[size_t(way)];
  direction.background_bytes += bytes;
  const uint64_t limit = limit_for(node);
  if (limit == 0) co_return;
  direction.budget.limits.bytes_per_second = limit;
  (void)co_await direction.budget.take(bytes);
}

// A transfer holds at most a quarter of a second of the limit, so that it sends no long burst.
Task<void> Lines::take_allowance(Running& running) {
  const LineTransfer& transfer = running.transfer;
  const uint64_t limit = transfer.urgency.background ? limit_for(transfer.node) : 0;
  if (limit == 0) {
    running.allowed = SIZE_MAX;
    co_return;
  }
  if (running.allowed == SIZE_MAX) running.allowed = running.next;
  if (running.ready() == running.unsent() || running.ready() >= limit / 4) co_return;
  const size_t bytes = std::min<size_t>(std::clamp<uint64_t>(limit / 8, kLinePieceMin, kBlockBytes),
                                        running.unsent() - running.ready());
  WorkBudget& budget = directions_[size_t(transfer.way)].budget;
  budget.limits.bytes_per_second = limit;
  (void)co_await budget.take(bytes);
  running.allowed += bytes;
  running.changed.set();
}

Status Lines::check(const Running& running) const {
  const LineTransfer& transfer = running.transfer;
  const TimePoint now = clock_.now();
  if (scope_.stop_requested() || now >= stops_at_)
    return fail(ErrorCode::kCancelled, "this node is stopping");
  if (transfer.is_wanted && !transfer.is_wanted())
    return fail(ErrorCode::kCancelled, "the copy is no longer needed");
  const Lane& lane = running.lane;
  if (now - running.began >= kTransferTimeMax)
    return fail(ErrorCode::kTimeout,
                "timed out transferring a block to or from node " + node_name(transfer.node));
  if (!lane.unanswered.empty() &&
      now - std::max({running.began, lane.answered, *lane.unanswered.begin()}) >= transfer.patience)
    return fail(ErrorCode::kTimeout, "data transfer has stalled on the network link to node " +
                                         node_name(transfer.node));
  return {};
}

Task<Status> Lines::run(LineTransfer& transfer) {
  Line& line = lines_[transfer.node];
  Lane& lane = line.lane(transfer.way, transfer.urgency.background);
  Running running{.transfer = transfer, .line = line, .lane = lane, .began = clock_.now()};
  const auto place = lane.transfers.insert(lane.transfers.end(), &running);
  while (running.status && (running.unsent() > 0 || running.in_flight > 0)) {
    running.changed.reset();
    running.status = check(running);
    if (running.status) co_await take_allowance(running);
    dispatch(transfer.way);
    if (running.unsent() == 0 && transfer.on_sent) std::exchange(transfer.on_sent, {})();
    if (running.status) co_await running.changed.wait_until(clock_, clock_.after(kTransferLook));
  }
  lane.transfers.erase(place);
  co_await running.pieces.join();
  dispatch(transfer.way);
  co_return std::move(running.status);
}

// Sending a piece may end a transfer or begin one, so each piece is chosen afresh.
void Lines::dispatch(LineWay way) {
  if (std::exchange(dispatching_[size_t(way)], true)) return;
  while (send_next(way)) continue;
  dispatching_[size_t(way)] = false;
}

void Lines::dispatch_at(LineWay way, TimePoint at) {
  Direction& direction = directions_[size_t(way)];
  if (direction.timer != 0 && direction.timer_at <= at) return;
  if (direction.timer != 0) clock_.cancel(direction.timer);
  direction.timer_at = at;
  direction.timer = clock_.schedule(at, [this, way] {
    directions_[size_t(way)].timer = 0;
    dispatch(way);
  });
}

bool Lines::send_next(LineWay way) {
  bool clients_wait = false;
  for (const bool background : {false, true}) {
    for (auto& [node, line] : lines_) {
      Lane& lane = line.lane(way, background);
      Running* const running = next_of(lane, background && clients_wait);
      if (running == nullptr) continue;
      update_window(*running);
      const bool express =
          claims_share(running->transfer) && running->is_small() &&
          lane.express_bytes < std::min<size_t>(lane.window.bytes(), kSmallRequestBytes);
      const bool early = clock_.now() < lane.window.next_piece_at();
      if (!express && (early || !lane.window.has_room())) {
        if (early) dispatch_at(way, lane.window.next_piece_at());
        clients_wait = clients_wait || (!background && !is_late(line, lane));
        continue;
      }
      size_t size = lane.window.piece_bytes(line.meter.base());
      if (running->ready() < size + kLinePieceMin / 2) size = running->ready();
      const size_t offset = std::exchange(running->next, running->next + size);
      running->sent = lane.sent = clock_.now();
      ++running->in_flight;
      running->pieces.spawn(move_piece(*running, {offset, size, express}));
      return true;
    }
  }
  return false;
}

bool Lines::claims_share(const LineTransfer& transfer) const {
  return !transfer.urgency.background && is_slow(transfer.node) &&
         topology_.round_trip(transfer.node) > kLocalRoundTrip;
}

void Lines::update_window(const Running& running) {
  Line& line = running.line;
  const NodeId& node = running.transfer.node;
  LineWindow& window = running.lane.window;
  if (line.ping == Duration::zero() || clock_.now() - line.next_ping >= 2 * kLinePingEvery)
    line.ping = topology_.round_trip(node);
  window.share(clock_.now(), claims_share(running.transfer), line.ping);
  if (window.is_fair() && !window.has_room() && clock_.now() >= line.next_ping &&
      !scope_.stop_requested())
    scope_.spawn(ping(node, line));
}

// Gossip measures too seldom to notice the queue of another program's upload.
Task<void> Lines::ping(NodeId node, Line& line) {
  const TimePoint sent = clock_.now();
  line.next_ping = sent + kPieceLateAfter + line.ping;
  const auto answer = co_await ping_(node, line.next_ping);
  if (answer || answer.is(ErrorCode::kTimeout))
    line.ping = std::min((line.ping + (clock_.now() - sent)) / 2, kPieceLateAfter);
  line.next_ping = sent + kLinePingEvery;
}

// Small requests go first. The others go by what is left of them, so equal parts of an upload go
// oldest first, and a client that has written its last byte waits least.
Lines::Running* Lines::next_of(const Lane& lane, bool gives_way) const {
  const TimePoint now = clock_.now();
  gives_way = gives_way && now - lane.sent < kPieceAtLeastEvery;
  auto starves = [now](const Running* one) {
    return one->next > 0 && now - one->sent >= kPieceAtLeastEvery;
  };
  auto rank = [&](const Running* one) {
    const uint64_t left = one->unsent() + one->transfer.urgency.bytes_after;
    const bool in_order = one->transfer.urgency.background || now - one->began >= kOverdueAfter;
    return std::tuple(!starves(one), !one->is_small(), !in_order, in_order ? 0 : left);
  };
  Running* best = nullptr;
  for (Running* one : lane.transfers) {
    if (one->ready() == 0 || (gives_way && !starves(one))) continue;
    if (best == nullptr || rank(one) < rank(best)) best = one;
  }
  return best;
}

Task<void> Lines::move_piece(Running& running, LinePiece piece) {
  Lane& lane = running.lane;
  const size_t size = piece.size, express_bytes = piece.express ? size : 0;
  lane.express_bytes += express_bytes;
  const LineWay way = running.transfer.way;
  const TimePoint first = clock_.now();
  const auto waiting = lane.unanswered.insert(first);
  lane.window.sent(first, size, running.line.meter.base());
  if (running.ready() == 0) running.changed.set();
  Duration timeout =
      kPieceLateAfter + 4 * std::max(lane.round_trip, topology_.round_trip(running.transfer.node));
  for (; running.status; timeout *= 2) {
    timeout = std::min(timeout, kPieceTimeoutMax);
    const TimePoint sent = clock_.now(), deadline = sent + timeout;
    Result<PieceTimes> moved = co_await running.transfer.piece(piece, deadline);
    // Such an answer says nothing about the connection that the large bodies are waiting on.
    if (moved && piece.express &&
        std::ranges::any_of(lane.transfers, &Running::has_large_in_flight)) {
      directions_[size_t(way)].bytes += size;
      break;
    }
    const bool being_stored = moved.is(ErrorCode::kUnknownOutcome);
    if ((moved || being_stored) && !piece.express) running.line.stuck_since.reset();
    // The stream cannot withdraw a piece, so repeated ones would pile up there.
    piece.express = false;
    if (moved) {
      count_answer(running, sent, size, *moved);
      break;
    }
    if (moved.is(ErrorCode::kTimeout)) {
      lane.window.timed_out();
      Line& line = running.line;
      const bool is_new = sent - line.timed_out >= kLineIdleAfter;
      if (!line.silent_since || is_new) line.silent_since = sent;
      if (!line.stuck_since || is_new) line.stuck_since = sent;
      line.timed_out = clock_.now();
    }
    if (being_stored) running.line.silent_since.reset();
    // On a link that has become slower, a piece waits behind others that do get through.
    const TimePoint progress = being_stored ? first : std::max(first, lane.answered);
    const bool again = (moved.is(ErrorCode::kTimeout) || being_stored) &&
                       deadline - progress < running.transfer.patience;
    if (!again && running.status) running.status = std::unexpected(std::move(moved).error());
    // A broken connection fails at once.
    if (again && clock_.now() < deadline) (void)co_await scope_.sleep(clock_, kTransferLook);
  }
  lane.unanswered.erase(waiting);
  lane.window.ended(size);
  lane.express_bytes -= express_bytes;
  --running.in_flight;
  dispatch(way);
  running.changed.set();
}

void Lines::count_answer(Running& running, TimePoint sent, size_t size, PieceTimes there) {
  const TimePoint now = clock_.now();
  Line& line = running.line;
  Lane& lane = running.lane;
  line.silent_since.reset();
  const Duration round_trip =
      line.meter.piece_answered(sent, now, size, running.transfer.way, there);
  const Duration both_ways = std::max(round_trip, now - sent - there.held);
  lane.window.answered(now, sent, size, lane.window.is_fair() ? both_ways : round_trip,
                       line.meter.base());
  lane.answered = now;
  lane.round_trip = (7 * lane.round_trip + (now - sent)) / 8;
  Direction& direction = directions_[size_t(running.transfer.way)];
  if (running.transfer.urgency.background) {
    direction.background_bytes += size;
    return;
  }
  if (sent - direction.busy_until > kBusyGapMax)
    direction.busy_since = sent, direction.busy_bytes = 0;
  direction.busy_until = now;
  direction.bytes += size, direction.busy_bytes += size;
}

bool Lines::is_late(const Line& line, const Lane& lane) const {
  const Duration base = line.meter.base();
  return !lane.unanswered.empty() && clock_.now() - *lane.unanswered.begin() >=
                                         kPieceLateAfter + 2 * lane.window.allowed_time(base);
}

bool Lines::is_moving(const NodeId& node, LineWay way) const {
  const auto found = lines_.find(node);
  if (found == lines_.end()) return false;
  const Line& line = found->second;
  const Lane& lane = line.lane(way, false);
  const Duration round_trip = std::max(topology_.round_trip(node), line.meter.base());
  const bool slow = line.meter.kind() == LineMeter::Kind::kUnknown
                        ? round_trip > kLocalRoundTrip
                        : line.meter.kind() == LineMeter::Kind::kSlow;
  return slow && !lane.unanswered.empty() && !line.silent_since && !is_late(line, lane);
}

double Lines::speed_to(const Line& line) const {
  double speed = 0;
  for (const bool background : {false, true}) {
    const Lane& lane = line.lane(LineWay::kOut, background);
    if (clock_.now() - lane.answered < kSpeedKeptFor)
      speed = std::max(speed, lane.window.bytes_per_second());
  }
  return speed;
}

uint64_t Lines::last_speed_to(const NodeId& node) const {
  const auto found = lines_.find(node);
  if (found == lines_.end() || found->second.meter.kind() == LineMeter::Kind::kFast) return 0;
  // Background transfers give way, so they only stand in for clients' transfers.
  for (const bool background : {false, true})
    if (const double speed =
            found->second.lane(LineWay::kOut, background).window.bytes_per_second();
        speed > 0)
      return static_cast<uint64_t>(speed);
  return 0;
}

bool Lines::holds_clients_back(const NodeId& node) const {
  if (!is_slow(node)) return false;
  const auto found = lines_.find(node);
  if (found == lines_.end()) return true;
  const size_t backlog = kBlockBytes + found->second.lane(LineWay::kOut, false).unsent();
  return static_cast<double>(backlog) > kBacklogSecondsMax * speed_to(found->second);
}

// The lines usually share this site's uplink. A second one then gains nothing, and its window
// doubles the router's queue. So a backlog counts only when clients begin to wait too long.
Duration Lines::cost_of_sending(const NodeId& node, size_t bytes) const {
  static const Line unused;
  const auto found = lines_.find(node);
  const Line& line = found == lines_.end() ? unused : found->second;
  const Lane& lane = line.lane(LineWay::kOut, false);
  const double measured = speed_to(line), speed = measured > 0 ? measured : kGuessedBytesPerSecond;
  auto time_of = [speed](size_t size) {
    return Duration(static_cast<int64_t>(1e9 * static_cast<double>(size) / speed));
  };
  const bool silent = line.silent_since && clock_.now() - line.timed_out < kLineIdleAfter;
  return topology_.round_trip(node) + time_of(lane.transfers.empty() ? 2 * bytes : bytes) +
         std::max(Duration::zero(), time_of(lane.unsent()) - kOverdueAfter) +
         (silent || is_late(line, lane) ? kTransferTimeMax : Duration::zero());
}

LineLoad Lines::load(LineWay way) const {
  const TimePoint now = clock_.now();
  const Direction& direction = directions_[size_t(way)];
  LineLoad load;
  load.bytes = direction.bytes, load.background_bytes = direction.background_bytes;
  for (const auto& [node, line] : lines_) {
    if (topology_.alive(node) && line.stuck_since &&
        line.timed_out - *line.stuck_since >= kPieceTimeoutMax &&
        now - line.timed_out < kLineIdleAfter)
      load.stuck.push_back(node);
    const Lane& lane = line.lane(way, false);
    if (lane.transfers.empty()) continue;
    load.nodes.push_back(node);
    load.longest_wait = std::max(load.longest_wait, now - lane.transfers.front()->began);
  }
  if (load.nodes.empty() || now - direction.busy_until > kBusyGapMax) return load;
  load.busy_for = now - direction.busy_since;
  load.bytes_per_second = direction.busy_bytes * 1000 / std::max<int64_t>(1, ms_of(load.busy_for));
  return load;
}

}  // namespace covey
