#include "store/line/window.h"

#include <algorithm>
#include <utility>

namespace covey {
namespace {

// More than the burst that a traffic shaper lets through at once.
constexpr size_t kFastAfterBytes = 64 * kKiB;
// A busy processor delays pieces, too, so a fast line is not given up at once.
constexpr size_t kSlowAfterBytes = 1 * kMiB;
constexpr Duration kFastTimePerByte = std::chrono::nanoseconds(40);  // 200 Mbit/s
constexpr Duration kWholeBodyLate = std::chrono::seconds(2);
constexpr Duration kBasePeriod = std::chrono::seconds(10);

constexpr size_t kWindowBytesMin = 2 * kLinePieceMin, kWindowBytesMax = 16 * kMiB;
constexpr Duration kPieceTime = std::chrono::milliseconds(5);

// A lost packet holds back the answers behind it for another round trip or two.
constexpr double kFairRoundTrips = 2.5;
// Also limits the queue that this window can cause in a router with a very large buffer.
constexpr Duration kFairPieceTimeMax = std::chrono::seconds(1);
constexpr double kStillGrowing = 2;  // the factor above which the link cannot be full yet
constexpr size_t kFairPieces = 16;   // in a window
// The link may have become slower during the pause.
constexpr size_t kBytesAfterPauseMax = 256 * kKiB;
constexpr Duration kLinePause = std::chrono::seconds(1);
// Below kBasePeriod, so that the round trip of the empty link is still known afterwards.
constexpr Duration kFairPeriod = std::chrono::seconds(8);
// One cut removes the window's own queue at almost no cost in speed.
constexpr int kFutileCuts = 3;
constexpr double kNearlyFullRate = 0.8, kVeryPoorRate = 0.65;
constexpr int kPoorSeconds = 2;  // one may be due to the pause in which BBR measures the round trip

size_t scaled(size_t bytes, double factor) {
  return static_cast<size_t>(static_cast<double>(bytes) * factor);
}

}  // namespace

Duration LineMeter::piece_answered(TimePoint sent, TimePoint now, size_t bytes, LineWay way,
                                   PieceTimes there) {
  const Duration round_trip = std::max(Duration(1), now - sent - there.held);
  const Delays delays{round_trip, there.arrived - sent, now - (there.arrived + there.held)};
  if (!answered_ || now - *answered_ >= kLineIdleAfter) {
    quick_bytes_ = 0;
    period_began_ = now, shortest_ = shortest_before_ = delays;
  } else if (now - period_began_ >= kBasePeriod) {
    period_began_ = now, shortest_before_ = shortest_, shortest_ = delays;
  }
  answered_ = now;
  for (size_t i = 0; i < delays.size(); ++i) shortest_[i] = std::min(shortest_[i], delays[i]);
  if (round_trip <= kLocalRoundTrip + kFastTimePerByte * static_cast<int64_t>(bytes))
    quick_bytes_ += bytes, slow_bytes_ = 0;
  else
    slow_bytes_ += bytes;
  if (slow_bytes_ >= kSlowAfterBytes) quick_bytes_ = 0;
  if (quick_bytes_ >= kFastAfterBytes)
    kind_ = Kind::kFast;
  else if (slow_bytes_ >= (kind_ == Kind::kFast ? kSlowAfterBytes : kFastAfterBytes))
    kind_ = Kind::kSlow;
  const size_t own = way == LineWay::kOut ? 1 : 2;
  const Duration queue = delays[own] - std::min(shortest_[own], shortest_before_[own]);
  return std::min(round_trip, base() + queue);  // the clocks may drift apart
}

void LineMeter::body_answered(TimePoint now, Duration took) {
  if (took >= kWholeBodyLate) quick_bytes_ = 0;
  if (takes_whole_bodies(now)) answered_ = now;
}

bool LineMeter::takes_whole_bodies(TimePoint now) const {
  return quick_bytes_ >= kFastAfterBytes && now - *answered_ < kLineIdleAfter;
}

Duration LineMeter::base() const { return std::min(shortest_[0], shortest_before_[0]); }

void LineWindow::share(TimePoint now, bool claims_share, Duration round_trip) {
  claims_share_ = claims_share;
  if (in_flight_ == 0 && now - answered_ >= kLinePause && claims_share) {
    cuts_ = poor_seconds_ = 0, full_rate_ = 0, second_ = {now}, round_trip_ = round_trip;
    bytes_ = std::clamp(bytes_, kFirstBytes, kBytesAfterPauseMax);
  } else if (in_flight_ == 0 && now - answered_ >= kLineIdleAfter) {
    bytes_ = kFirstBytes, doubles_until_ = SIZE_MAX, first_round_ = true;
  }
  if (cuts_ >= kFutileCuts || poor_seconds_ >= kPoorSeconds)
    cuts_ = poor_seconds_ = 0, fair_until_ = now + kFairPeriod;
  // After a pause, it is fair until the full rate is known. Any queue may be its own then.
  fair_ = claims_share && (now < fair_until_ || full_rate_ == 0);
  if (now < fair_until_) round_trip_ = round_trip;
}

Duration LineWindow::allowed_time(Duration base) const {
  if (!fair_) return base + target_;
  const auto supplied =
      std::chrono::duration_cast<Duration>(std::max(round_trip_, base) * kFairRoundTrips);
  return std::min(supplied + target_, kFairPieceTimeMax);
}

size_t LineWindow::piece_bytes(Duration base) const {
  if (fair_) return std::clamp(bytes_ / kFairPieces, kLinePieceMin, kLinePieceMax);
  if (base == Duration::zero()) return kLinePieceMin;
  const double share = std::min(0.5, std::chrono::duration<double>(kPieceTime) / base);
  return std::clamp(scaled(bytes_, share), kLinePieceMin, kLinePieceMax);
}

void LineWindow::sent(TimePoint now, size_t bytes, Duration base) {
  if (in_flight_ == 0) round_ = {.began = now};
  in_flight_ += bytes;
  round_.filled = round_.filled || !has_room();
  if (fair_) return;
  const double gain = bytes_ < doubles_until_ ? 2 : 1.25;
  const double share = static_cast<double>(bytes) / static_cast<double>(bytes_) / gain;
  next_piece_at_ = std::max(next_piece_at_, now - kPieceTime) +
                   std::chrono::duration_cast<Duration>(base * share);
}

void LineWindow::answered(TimePoint now, TimePoint sent_at, size_t bytes, Duration round_trip,
                          Duration base) {
  answered_ = now;
  round_.answered += bytes;
  if (claims_share_)
    measure_rate(now, bytes);
  else
    full_rate_ = 0;
  // The first pieces may still meet the queue of a background transfer.
  delayed_ = round_trip - base > target_ && !first_round_ ? delayed_ + 1 : 0;
  if (fair_) {
    // Over one window of answers, this scales the window to the allowed time.
    const double factor = std::chrono::duration<double>(allowed_time(base)) / round_trip;
    const size_t grown =
        bytes_ + scaled(bytes, std::clamp(factor, 0.5, round_.filled ? kFairRoundTrips : 1));
    bytes_ = std::clamp(grown - std::min(grown, bytes), kWindowBytesMin, kWindowBytesMax);
    if (full_rate_ == 0 && round_.filled && factor > kStillGrowing) second_ = {now};
    doubles_until_ = 0, was_fair_ = true;
  } else if (bytes_ < doubles_until_) {
    if (delayed_ >= 3) doubles_until_ = bytes_;
    if (delayed_ == 0 && round_.filled) bytes_ = std::min(kWindowBytesMax, bytes_ + bytes);
  }
  // Earlier pieces say nothing of the window's last change.
  if (sent_at < round_.began) return;
  round_.own += bytes;
  // A lost packet delays some pieces, a queue delays all of them.
  round_.shortest = std::min(round_.shortest, round_trip);
  if (2 * round_.own >= bytes_) end_round(now, base);
}

// Over a whole second, because answers arrive in bursts after a lost packet.
void LineWindow::measure_rate(TimePoint now, size_t bytes) {
  second_.answered += bytes;
  const double seconds = std::chrono::duration<double>(now - second_.began).count();
  if (seconds < 1) return;
  const double rate = static_cast<double>(second_.answered) / seconds;
  full_rate_ = fair_ ? rate : std::max(full_rate_, rate);
  poor_seconds_ = second_.had_cut && rate < kNearlyFullRate * full_rate_ ? poor_seconds_ + 1 : 0;
  if (second_.had_cut && rate < kVeryPoorRate * full_rate_) poor_seconds_ = kPoorSeconds;
  second_ = {now};
}

void LineWindow::end_round(TimePoint now, Duration base) {
  if (round_.filled && now > round_.began) {
    const double rate = static_cast<double>(round_.answered) /
                        std::chrono::duration<double>(now - round_.began).count();
    rate_ = rate_ == 0 ? rate : (3 * rate_ + rate) / 4;
  }
  if (!fair_) follow_queue(base);
  first_round_ = false;
  round_ = {.began = now, .filled = !has_room()};
}

void LineWindow::follow_queue(Duration base) {
  const Duration queue = round_.shortest - base;
  const double deepest_cut = std::exchange(was_fair_, false) ? 0 : 0.5;
  cuts_ = queue > target_ ? cuts_ + 1 : 0;
  calm_rounds_ = queue < target_ / 8 && round_.filled ? std::min(calm_rounds_ + 1, 8) : 0;
  if (queue > target_ && !first_round_) {
    const double empty = std::chrono::duration<double>(base) / round_.shortest;
    // So little cannot cause a queue on a link that has just carried the full rate.
    const auto harmless = static_cast<size_t>(kNearlyFullRate * full_rate_ *
                                              std::chrono::duration<double>(base).count());
    bytes_ = doubles_until_ = std::max({kWindowBytesMin, std::min(bytes_, harmless),
                                        scaled(bytes_, std::max(deepest_cut, 0.9 * empty))});
    second_.had_cut = true;
  } else if (round_.filled) {
    const size_t step = std::max(kLinePieceMin / 2, bytes_ / 8);
    bytes_ = std::min(kWindowBytesMax,
                      bytes_ + step * static_cast<size_t>(std::max(1, calm_rounds_ - 3)));
  }
}

void LineWindow::timed_out() {
  doubles_until_ = std::max(std::min(doubles_until_, bytes_), bytes_ / 2);
  bytes_ = kWindowBytesMin;
}

}  // namespace covey
