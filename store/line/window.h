// What the answers to pieces say of a line. Pure.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>

#include "base/async/clock.h"
#include "base/core/limits.h"

namespace covey {

inline constexpr size_t kLinePieceMin = 4 * kKiB, kLinePieceMax = 256 * kKiB;
// A line that carried nothing for so long is measured again.
inline constexpr Duration kLineIdleAfter = std::chrono::seconds(10);
// Only a line within one building answers so soon.
inline constexpr Duration kLocalRoundTrip = std::chrono::milliseconds(3);

enum class LineWay : uint8_t { kOut, kIn };  // of the body

// The other node's part in the round trip of a piece.
struct PieceTimes {
  TimePoint arrived;  // the call, by that node's clock
  Duration held{0};   // until it answered
};

// The round trip of the empty line, and whether the line is a local network.
class LineMeter {
 public:
  enum class Kind : uint8_t { kUnknown, kFast, kSlow };

  // Returns the round trip, had only the piece's own direction a queue: the other node may fill the
  // other direction, and a smaller window would not empty that.
  Duration piece_answered(TimePoint sent, TimePoint now, size_t bytes, LineWay way,
                          PieceTimes there);
  // A body went in one message.
  void body_answered(TimePoint now, Duration took);

  // What the last evidence said, however old it is.
  Kind kind() const { return kind_; }
  // The line has just proved fast, so bodies need no pieces.
  bool takes_whole_bodies(TimePoint now) const;
  // The shortest round trip of the last 10 to 20 s of work. 0: none was measured.
  Duration base() const;

 private:
  Kind kind_ = Kind::kUnknown;
  size_t quick_bytes_ = 0;  // since the line was idle or late
  size_t slow_bytes_ = 0;   // since the last quick piece
  std::optional<TimePoint> answered_;
  TimePoint period_began_;
  // The round trip, then each way. A way's time includes the difference of the two clocks.
  using Delays = std::array<Duration, 3>;
  Delays shortest_{}, shortest_before_{};
};

// How many bytes may be unanswered at once.
//
// A yielding window is about the bandwidth-delay product, so that no router has a queue for small
// messages to wait in. It grows while the delay stays below a target. It then shrinks so far that
// the queue empties, which keeps LineMeter::base() true.
//
// A fair window only keeps TCP supplied. It limits the backlog in the sockets, where an urgent
// piece cannot overtake.
class LineWindow {
 public:
  // A window with a lower target gives way to one with a higher target, also on another node.
  explicit LineWindow(Duration target) : target_(target) {}

  // Call it before each piece is chosen. With `claims_share`, the window is fair after a pause, and
  // when yielding costs speed without removing the delay. Otherwise it always yields. `round_trip`
  // is that of a small message on another connection, so it includes the routers' queues and not
  // the sockets'.
  void share(TimePoint now, bool claims_share, Duration round_trip);
  bool is_fair() const { return fair_; }
  bool has_room() const { return in_flight_ < bytes_; }
  // Pieces are spread over the round trip, because a whole window at once would be a queue.
  TimePoint next_piece_at() const { return next_piece_at_; }
  // While yielding, about 5 ms of the line: a small message waits for at most one piece.
  size_t piece_bytes(Duration base) const;

  void sent(TimePoint now, size_t bytes, Duration base);
  void answered(TimePoint now, TimePoint sent_at, size_t bytes, Duration round_trip, Duration base);
  // How long a piece may take before the window shrinks.
  Duration allowed_time(Duration base) const;
  // A piece got no answer in time.
  void timed_out();
  // A piece is not waited for any more, answered or not.
  void ended(size_t bytes) { in_flight_ -= bytes; }

  size_t bytes() const { return bytes_; }
  // What the line carried while the window was full. 0: not known.
  double bytes_per_second() const { return rate_; }

 private:
  static constexpr size_t kFirstBytes = 16 * kKiB;
  struct Round {
    TimePoint began;
    size_t answered = 0;  // of all pieces
    size_t own = 0;       // of those that left in this round
    Duration shortest = Duration::max();
    bool filled = false;  // the window was the limit
  };
  struct Second {
    TimePoint began;
    size_t answered = 0;
    bool had_cut = false;
  };
  void end_round(TimePoint now, Duration base);
  void follow_queue(Duration base);
  void measure_rate(TimePoint now, size_t bytes);

  Duration target_, round_trip_{0};
  bool claims_share_ = false, fair_ = false;
  bool was_fair_ = false;  // its backlog has not been cut yet
  TimePoint fair_until_;
  size_t bytes_ = kFirstBytes, in_flight_ = 0;
  size_t doubles_until_ = SIZE_MAX;  // slow start
  bool first_round_ = true;          // since the line was idle
  int calm_rounds_ = 0;              // in a row, without any queue
  int cuts_ = 0;                     // rounds in a row in which the window shrank
  int delayed_ = 0;                  // answers in a row above the target
  Round round_;
  TimePoint answered_, next_piece_at_;
  double rate_ = 0;
  double full_rate_ = 0;  // of the last fair second, or of a better second since
  Second second_;
  int poor_seconds_ = 0;  // in a row, with a cut and well below the full rate
};

}  // namespace covey
