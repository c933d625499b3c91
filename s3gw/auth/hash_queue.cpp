#include "s3gw/auth/hash_queue.h"

#include <algorithm>
#include <mutex>

#include "base/core/limits.h"

namespace covey {

class HashQueue::Pieces : public std::enable_shared_from_this<Pieces> {
 public:
  Pieces(Pool& cpu, Clock& clock, size_t lanes) : cpu_(cpu), clock_(clock), lanes_(lanes) {}

  void add(LaneDigest& digest, Blob bytes, std::function<void()> done) {
    {
      const std::lock_guard lock(mutex_);
      waiting_.push_back({{&digest, bytes.view()}, std::move(bytes), std::move(done)});
    }
    if (count_++ == 0) idle_until_ = clock_.after(kCompanyWait);
    start_turns();
  }
  Pool& pool() const { return cpu_; }
  TimePoint now() const { return clock_.now(); }

  std::list<TimePoint> uploads;  // when each began or brought a piece, the latest first

 private:
  static constexpr Duration kCompanyWait = std::chrono::milliseconds(4);
  // An upload that has brought nothing for so long is too slow to be waited for.
  static constexpr Duration kBusyWithin = std::chrono::milliseconds(25);
  static constexpr size_t kCompanyEnough = 8;
  static constexpr size_t kStepBytes = 32 * kKiB;  // a new piece waits so long for its lane

  struct Piece {
    LaneDigest::Input left;
    Blob bytes;
    std::function<void()> done;
  };
  using Turn = std::list<Piece>;

  bool waits_for_company() const {
    const TimePoint now = clock_.now();
    if (turns_ > 0 || count_ == 0 || count_ >= kCompanyEnough || now >= idle_until_) return false;
    return uploads.size() > count_ && now - *std::next(uploads.begin(), count_) < kBusyWithin;
  }

  // A second thread begins only when the first has no lane left.
  void start_turns() {
    if (waits_for_company()) {
      if (std::exchange(has_timer_, true)) return;
      clock_.schedule(idle_until_, [self = shared_from_this(), due = idle_until_] {
        self->has_timer_ = false;
        if (self->idle_until_ == due) self->idle_until_ = {};  // a timer may be a little early
        self->start_turns();
      });
      return;
    }
    while (turns_ * lanes_ < count_) {
      ++turns_;
      auto turn = std::make_shared<Turn>();
      cpu_.submit([this, turn = turn.get()] { hash(*turn); },
                  [self = shared_from_this(), turn] { self->end_turn(*turn); });
    }
  }

  // On the pool, until a piece is through: so other work of the pool gets its turn, too.
  void hash(Turn& turn) {
    for (bool through = false; !through;) {
      {
        const std::lock_guard lock(mutex_);
        while (!waiting_.empty() && turn.size() < lanes_)
          turn.splice(turn.end(), waiting_, waiting_.begin());
      }
      std::array<LaneDigest::Input, kHashLanesMax> inputs;
      std::transform(turn.begin(), turn.end(), inputs.begin(),
                     [](const Piece& piece) { return piece.left; });
      LaneDigest::update_together({inputs.data(), turn.size()}, kStepBytes);
      through = turn.empty();
      for (size_t i = 0; Piece& piece : turn) {
        piece.left = inputs[i++];
        through = through || piece.left.bytes.empty();
      }
    }
  }

  void end_turn(Turn& turn) {
    std::vector<std::function<void()>> through;
    for (Piece& piece : turn)
      if (piece.left.bytes.empty()) through.push_back(std::move(piece.done));
    turn.remove_if([](const Piece& piece) { return piece.left.bytes.empty(); });
    {
      const std::lock_guard lock(mutex_);
      waiting_.splice(waiting_.begin(), turn);
    }
    --turns_, count_ -= through.size();
    idle_until_ = {};  // what is left has waited already
    for (const auto& done : through) done();
    start_turns();
  }

  Pool& cpu_;
  Clock& clock_;
  const size_t lanes_;    // of one turn
  TimePoint idle_until_;  // at the latest, for the sake of company
  bool has_timer_ = false;
  size_t count_ = 0, turns_ = 0;  // pieces that are not through; jobs on the pool
  std::mutex mutex_;
  std::list<Piece> waiting_;  // under mutex_
};

HashQueue::HashQueue(Pool& cpu, Clock& clock, const LaneHash& hash)
    : pieces_(std::make_shared<Pieces>(cpu, clock, hash.lanes)) {}

HashQueue::Upload::Upload(HashQueue& queue)
    : pieces_(queue.pieces_),
      seen_(pieces_->uploads.insert(pieces_->uploads.begin(), pieces_->now())) {}

HashQueue::Upload::~Upload() { pieces_->uploads.erase(seen_); }

void HashQueue::Upload::submit(LaneDigest& digest, Blob piece, std::function<void()> done) {
  *seen_ = pieces_->now();
  pieces_->uploads.splice(pieces_->uploads.begin(), pieces_->uploads, seen_);
  pieces_->add(digest, std::move(piece), std::move(done));
}

void HashQueue::hash_deferred() {
  constexpr size_t kDeferredLanes = 8;  // more would use 512-bit instructions (lane_words.h)
  while (!deferred_.empty()) {
    LaneDigest::update_together(
        std::span(deferred_).last(std::min(deferred_.size(), kDeferredLanes)), SIZE_MAX);
    std::erase_if(deferred_, [](const LaneDigest::Input& input) { return input.bytes.empty(); });
  }
}

Pool& HashQueue::pool() const { return pieces_->pool(); }

}  // namespace covey
