#include "tests/sim/cluster/link_wire.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "features/replication/core/links.h"
#include "tests/sim/cluster/link_log.h"

namespace covey::sim {
namespace {

using namespace std::chrono_literals;

constexpr Duration kServeDeadline = 30s;
constexpr Duration kSilenceMax = 1min;  // LinkLine::post
constexpr Duration kServedWithin = 10min;
constexpr Duration kDownMax = 40s;
constexpr size_t kWirePieceBytesMax = 70'000;

// The body of a request, as the gateway hands it to the store.
class WireSource final : public BodySource {
 public:
  WireSource(std::string bytes, size_t cut_at, bool spoilt, size_t piece_bytes)
      : bytes_(std::move(bytes)), cut_at_(cut_at), spoilt_(spoilt), piece_bytes_(piece_bytes) {}
  int64_t declared_bytes() const override { return static_cast<int64_t>(bytes_.size()); }
  Task<Result<Blob>> next(size_t max_bytes) override {
    if (at_ == cut_at_) co_return fail(ErrorCode::kIncompleteBody, "the connection broke");
    const size_t take = std::min({max_bytes, piece_bytes_, std::min(cut_at_, bytes_.size()) - at_});
    at_ += take;
    co_return Blob::own(bytes_.substr(at_ - take, take));
  }
  Task<Result<BodyDigests>> finish() override {
    CHECK(at_ == bytes_.size());
    if (spoilt_) co_return fail(ErrorCode::kBadDigest, "the body is not the one that was signed");
    co_return BodyDigests();
  }

 private:
  const std::string bytes_;
  const size_t cut_at_;
  const bool spoilt_;
  const size_t piece_bytes_;
  size_t at_ = 0;
};

std::string call_text(std::string_view request) {
  Reader reader(request);
  const uint32_t bytes = reader.u32();
  rows::LinkCall call;
  CHECK(call.ParseFromString(std::string(request.substr(sizeof bytes, bytes))));
  std::string text = rows::LinkCall::Verb_Name(call.verb());
  if (call.piece() > 0) text += fmt::format(" {}", call.piece());
  for (const rows::LinkItem& item : call.items())
    text += fmt::format(" ({} {} {:x})", rows::LinkItem::Kind_Name(item.kind()), item.key(),
                        item.version().order());
  return text;
}

std::string answer_text(const Result<std::string>& said) {
  if (!said) return to_string(said.error());
  rows::LinkAnswer answer;
  CHECK(answer.ParseFromString(*said));
  std::string text = "ok";
  for (const rows::LinkVerdict& one : answer.verdicts())
    text += fmt::format(", {} {}", rows::LinkVerdict::Kind_Name(one.kind()), one.why());
  return text;
}

// The bytes of a piece are read last, and what is wrong with them shows in its verdict.
bool is_refusal(const std::string& said) {
  rows::LinkAnswer answer;
  return answer.ParseFromString(said) && answer.verdicts_size() == 1 &&
         answer.verdicts(0).kind() >= rows::LinkVerdict::REFUSED;
}

}  // namespace

struct LinkWire::Request {
  uint64_t number = 0;
  std::string bucket, bytes;
  Event ended;
  Result<std::string> answer = fail(ErrorCode::kTimeout, "nothing has moved for a minute");

  // The sender hears the first of these only.
  void end(Result<std::string> with) {
    if (ended.is_set()) return;
    answer = std::move(with);
    ended.set();
  }
};

class LinkWire::Line final : public LinkLine {
 public:
  Line(LinkWire& wire, Incarnation& from) : wire_(wire), from_(from) {}
  ~Line() override { CHECK(open_.empty()); }

  Task<Result<std::string>> post(std::string bucket, std::unique_ptr<BodyReader> body,
                                 uint64_t bytes) override {
    auto request = std::make_shared<Request>();
    request->bucket = std::move(bucket);
    while (!interrupted_) {
      CO_TRY(Blob piece, co_await body->next());
      if (piece.empty()) break;
      request->bytes += piece.view();
    }
    co_await wire_.world_.loop.yield();
    if (interrupted_) co_return fail(ErrorCode::kCancelled);
    if (from_.dead()) co_return fail(ErrorCode::kUnavailable, "the process has died");
    if (request->bytes.size() != bytes)
      wire_.world_.complain(fmt::format("links: a request of {} bytes was said to have {}",
                                        request->bytes.size(), bytes));
    open_.push_back(request);
    wire_.send(from_, request);
    SimLoop& loop = wire_.world_.loop;
    (void)co_await request->ended.wait_until(loop, loop.after(kSilenceMax));
    co_await loop.yield();  // never inside of interrupt()
    std::erase(open_, request);
    if (from_.dead()) co_return fail(ErrorCode::kUnavailable, "the process has died");
    co_return request->answer;
  }

  void interrupt() override {
    interrupted_ = true;
    for (const auto& request : open_) request->end(fail(ErrorCode::kCancelled));
  }

 private:
  LinkWire& wire_;
  Incarnation& from_;
  bool interrupted_ = false;
  std::vector<std::shared_ptr<Request>> open_;
};

LinkWire::LinkWire(World& world, SimRng rng, Duration late_max)
    : world_(world),
      rng_(rng),
      late_max_(late_max),
      delay_max_(rng_.chance(0.6) ? 30ms : 700ms),
      trouble_(0.02 * static_cast<double>(rng_.below(4))),
      goes_down_(rng_.chance(0.4)),
      refuses_(rng_.chance(0.25)) {}

std::unique_ptr<LinkLine> LinkWire::line_of(Incarnation& from) {
  return std::make_unique<Line>(*this, from);
}

void LinkWire::stop() {
  scope_.request_stop();
  CHECK(world_.loop.run_until([this] { return scope_.running() == 0; }, kServedWithin));
}

Duration LinkWire::up_to(Duration most) {
  return Duration(1 + static_cast<int64_t>(rng_.below(static_cast<uint64_t>(most.count()))));
}

LinkWire::Fate LinkWire::draw_fate(size_t bytes) {
  Fate fate;
  fate.delay = up_to(calm_ ? 30ms : delay_max_);
  if (calm_) return fate;
  if (rng_.chance(trouble_)) fate.delay = up_to(std::min<Duration>(5s, late_max_));
  if (rng_.chance(trouble_)) fate.cut_at = rng_.below(bytes);
  fate.spoilt = rng_.chance(trouble_ / 2);
  fate.answered = !rng_.chance(trouble_);
  return fate;
}

void LinkWire::send(const Incarnation& from, const std::shared_ptr<Request>& request) {
  request->number = ++requests_;
  ++world_.counts.link_requests;
  world_.trace.line("links: request {} of n{} to {}: {}", request->number, from.number(),
                    request->bucket, call_text(request->bytes));
  TimePoint& down_until = down_until_[request->bucket];
  const TimePoint now = world_.loop.now();
  if (!calm_ && goes_down_ && now >= down_until && rng_.chance(0.04))
    down_until = now + up_to(kDownMax);
  if (!calm_ && refuses_ && now >= refused_until_ && rng_.chance(0.05)) {
    refused_key_ = kLinkedKeys[rng_.below(std::size(kLinkedKeys))];
    refused_until_ = now + up_to(10s);
  }
  if (!calm_ && now < down_until)
    return request->end(fail(ErrorCode::kUnavailable, "the line is down"));
  const size_t bytes = request->bytes.size();
  // A proxy on the way has kept it. Its sender is told of an error, or a second copy is answered.
  const bool late = !calm_ && rng_.chance(2 * trouble_);
  if (late) scope_.spawn(deliver(request, {.delay = up_to(late_max_), .answered = false}));
  if (late && rng_.chance(0.5)) {
    // Clients get the time to remove a version that is on its way.
    down_until = now + up_to(late_max_ / 4);
    return request->end(fail(ErrorCode::kTimeout, "a proxy gave up"));
  }
  if (!calm_ && rng_.chance(trouble_)) scope_.spawn(deliver(request, draw_fate(bytes)));
  scope_.spawn(deliver(request, draw_fate(bytes)));
}

Task<void> LinkWire::deliver(std::shared_ptr<Request> request, Fate fate) {
  Result<std::string> answer = fail(ErrorCode::kUnavailable, "the connection broke");
  const bool arrives = co_await scope_.sleep(world_.loop, fate.delay);
  if (arrives) {
    Result<std::string> said = co_await serve(request, fate);
    world_.trace.line("links: request {}{}: {}", request->number,
                      fate.answered ? "" : ", whose answer is lost", answer_text(said));
    if (said && !is_refusal(*said) && (fate.spoilt || fate.cut_at != SIZE_MAX))
      world_.complain("links: a request that did not arrive whole was taken");
    if (fate.answered && fate.cut_at == SIZE_MAX) answer = std::move(said);
  }
  (void)co_await scope_.sleep(world_.loop, up_to(calm_ ? 30ms : delay_max_));
  request->end(std::move(answer));
}

Task<Result<std::string>> LinkWire::serve(std::shared_ptr<Request> request, Fate fate) {
  std::shared_ptr<Incarnation> at = world_.pick(rng_);
  if (!at) co_return fail(ErrorCode::kUnavailable, "no node answers");
  const TimePoint deadline = at->clock().after(kServeDeadline);
  auto bucket = co_await at->objects().buckets().find(request->bucket, deadline);
  if (!at->serving()) co_return fail(ErrorCode::kUnavailable, "the node has ended");
  if (!bucket) co_return std::unexpected<Error>(bucket.error());
  std::string bytes = request->bytes;
  if (fate.spoilt) bytes.back() ^= 1;
  WireSource body(std::move(bytes), fate.cut_at, fate.spoilt, 1 + rng_.below(kWirePieceBytesMax));
  const bool refusing = !calm_ && world_.loop.now() < refused_until_;
  LinkRights may = [refusing, refused = refused_key_](LinkRight, std::string_view key) {
    return !refusing || key != refused;
  };
  auto said = co_await at->links().serve(*bucket, body, std::move(may), deadline);
  if (at->dead()) co_return fail(ErrorCode::kUnavailable, "the node has died");
  co_return said;
}

}  // namespace covey::sim
