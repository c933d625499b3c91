#include "store/objects/imported/far_bodies.h"

#include "base/core/log.h"
#include "store/objects/bodies/object_data.h"
#include "store/objects/buckets/step.h"
#include "store/objects/imported/imported_versions.h"

namespace covey {
namespace {

constexpr Duration kOldSilenceMax = std::chrono::seconds(4);
// Clients give up after 60 s without progress.
constexpr Duration kFlightAwaitedMax = std::chrono::seconds(30);
// The import cannot interrupt the fetch of a reader, so it must not wait long for one.
constexpr Duration kOtherFlightFor = std::chrono::seconds(1);
constexpr size_t kFlightsMax = 64;
// A reader starts the fetch of a large body only while fewer than this are under way.
constexpr size_t kLargeFlightsMax = 4;
constexpr size_t kFarQuestionsMax = 512;
constexpr size_t kPartSizesKeptMax = 64, kUnprovenKeptMax = 4096;

std::unexpected<Error> old_store_silent() {
  return fail(ErrorCode::kUnavailable,
              "the object's data is still in the source store, which is not responding; see `covey "
              "import status`");
}

// Keeps the old store until its stream has ended.
class PassedStream final : public BodyReader {
 public:
  PassedStream(std::shared_ptr<OldStore> old, std::unique_ptr<BodyReader> stream)
      : old_(std::move(old)), stream_(std::move(stream)) {}
  Task<Result<Blob>> next() override {
    Result<Blob> piece = co_await stream_->next();
    if (!piece) co_return old_store_silent();
    co_return piece;
  }

 private:
  const std::shared_ptr<OldStore> old_;
  const std::unique_ptr<BodyReader> stream_;
};

}  // namespace

struct FarBodies::Flight {
  Event done;
  Result<Fetched> result = fail(ErrorCode::kCancelled);
  bool paced = false;  // the import has begun it, and a reader would wait too long
  // Since when it waits for the old store; nullopt: it waits for this cluster.
  std::optional<TimePoint> asked;
};

struct FarBodies::Question {
  uint64_t first = 0, length = 0;
  Event done;
  Status failed;
  std::unique_ptr<BodyReader> stream;
  std::vector<uint64_t> sizes;
};

class FarBodies::WatchedStream final : public BodyReader {
 public:
  WatchedStream(Clock& clock, Flight& flight, std::unique_ptr<BodyReader> stream)
      : clock_(clock), flight_(flight), stream_(std::move(stream)) {}
  Task<Result<Blob>> next() override {
    flight_.asked = clock_.now();
    Result<Blob> piece = co_await stream_->next();
    flight_.asked.reset();
    co_return piece;
  }

 private:
  Clock& clock_;
  Flight& flight_;
  const std::unique_ptr<BodyReader> stream_;
};

Result<BodyFetcher::Order> FarBodies::order_of(const HeadAt& head) {
  std::shared_ptr<OldStore> old = old_store ? old_store(*head.at) : nullptr;
  if (!old || scope_.stop_requested()) return old_store_silent();
  // The fetch outlives the request, and is not bound by its rights.
  return BodyFetcher::Order{OpenBucket(head.at.state()), head.key, head.row, std::move(old), {}};
}

// ---- fetches

std::shared_ptr<FarBodies::Flight> FarBodies::join(BodyFetcher::Order order) {
  const auto [known, fresh] = flights_.try_emplace(order.far.version());
  if (!fresh) return known->second;
  const std::shared_ptr<Flight> flight = known->second = std::make_shared<Flight>();
  flight->asked = runtime_.clock.now();
  flight->paced = order.filter != nullptr;
  if (!flight->paced)
    order.filter = [this, at = flight.get()](std::unique_ptr<BodyReader> stream) {
      return std::make_unique<WatchedStream>(runtime_.clock, *at, std::move(stream));
    };
  scope_.spawn(fly(std::move(order), flight));
  return flight;
}

Task<void> FarBodies::fly(BodyFetcher::Order order, std::shared_ptr<Flight> flight) {
  const std::string name = order.far.version();
  // It must not end on the stack of its own stream.
  const std::shared_ptr<OldStore> old = order.old;
  flight->result = co_await fetcher_.fetch(std::move(order));
  co_await runtime_.loop.yield();
  if (unproven_.size() >= kUnprovenKeptMax) unproven_.clear();
  if (flight->result.is(ErrorCode::kPreconditionFailed)) unproven_.insert(name);
  flights_.erase(name);
  flight->done.set();
}

Task<Result<Fetched>> FarBodies::fetch(BodyFetcher::Order order) {
  const bool own = !flights_.contains(order.far.version());
  const std::shared_ptr<Flight> flight = join(std::move(order));
  if (own) co_await flight->done.wait();
  const bool done =
      co_await flight->done.wait_until(runtime_.clock, runtime_.clock.after(kOtherFlightFor));
  if (!done)
    co_return fail(ErrorCode::kCancelled,
                   "the object's data is already being fetched for a client");
  co_return flight->result;
}

Task<Result<Fetched>> FarBodies::await_flight(std::shared_ptr<Flight> flight) {
  Clock& clock = runtime_.clock;
  const TimePoint end = clock.after(kFlightAwaitedMax);
  while (!flight->done.is_set()) {
    const TimePoint until = std::min(end, flight->asked.value_or(clock.now()) + kOldSilenceMax);
    if (clock.now() >= until) co_return fail(ErrorCode::kTimeout);
    co_await flight->done.wait_until(clock, until);
  }
  co_return flight->result;
}

Task<Result<bool>> FarBodies::save_null(OpenBucket at, std::string key) {
  HeadAt head;
  head.at = std::move(at), head.key = std::move(key);
  const Status found = co_await heads_.find_past_version(head, VersionName{.null = true}, false,
                                                         runtime_.clock.after(kStepTimeout));
  if (!found && !found.is(ErrorCode::kNoSuchVersion)) co_return std::unexpected(found.error());
  if (!found || !head.row.far()) co_return false;
  CO_TRY(BodyFetcher::Order order, order_of(head));
  const Result<Fetched> fetched = co_await await_flight(join(std::move(order)));
  if (fetched && *fetched == Fetched::kUnproven)
    log_warn("imported {}/{:?} although its data does not match its ETag", head.at->name, head.key);
  if (fetched.is(ErrorCode::kStale)) co_return false;  // there is nothing left to save
  if (fetched || fetched.is(ErrorCode::kNoSuchVersion)) co_return true;
  co_return fail(ErrorCode::kIo,
                 "an older version of the key must first be imported from the source store");
}

// ---- questions that a reader waits for

Task<void> FarBodies::answer(BodyFetcher::Order order, std::shared_ptr<Question> question) {
  OldName name = old_name(*order.at, order.key, order.far);
  if (question->length > 0) {
    auto stream = co_await order.old->open(std::move(name), question->first, question->length);
    if (stream) question->stream = std::make_unique<PassedStream>(order.old, std::move(*stream));
    if (!stream) question->failed = std::unexpected(stream.error());
  } else {
    auto sizes = co_await far_part_sizes(*order.old, std::move(name), order.far);
    if (part_sizes_.size() >= kPartSizesKeptMax) part_sizes_.clear();
    if (sizes) question->sizes = part_sizes_[order.far.version()] = *sizes;
    if (!sizes) question->failed = std::unexpected(sizes.error());
  }
  co_await runtime_.loop.yield();
  --questions_;
  question->done.set();
}

Task<Result<std::shared_ptr<FarBodies::Question>>> FarBodies::ask(const HeadAt& head,
                                                                  uint64_t first, uint64_t length) {
  CO_TRY(BodyFetcher::Order order, order_of(head));
  if (questions_ >= kFarQuestionsMax) co_return old_store_silent();
  const auto question = std::make_shared<Question>();
  question->first = first, question->length = length;
  ++questions_;
  scope_.spawn(answer(std::move(order), question));
  const bool answered =
      co_await question->done.wait_until(runtime_.clock, runtime_.clock.after(kOldSilenceMax));
  if (!answered) co_return old_store_silent();
  if (question->failed) co_return question;
  Error why = co_await explain(head, question->failed.error());
  co_return std::unexpected(std::move(why));
}

Task<Result<HeadAt>> FarBodies::look_again(const HeadAt& head) {
  auto now = co_await heads_.find(head.at, head.key, head.asked_version, true,
                                  runtime_.clock.after(kStepTimeout));
  if (now && id_of(now->row) == id_of(head.row)) co_return now;
  if (now || now.is(ErrorCode::kNoSuchKey) || now.is(ErrorCode::kNoSuchVersion) ||
      now.is(ErrorCode::kDeleteMarker))
    co_return fail(ErrorCode::kUnavailable, "the object was replaced while it was being read");
  co_return now;
}

Task<Error> FarBodies::explain(const HeadAt& head, Error error) {
  if (error.code != ErrorCode::kStale && error.code != ErrorCode::kInvalid &&
      error.code != ErrorCode::kNoSuchBucket)
    co_return old_store_silent().error();
  // The way back may have overwritten it there, after a client has replaced it here.
  const Result<HeadAt> now = co_await look_again(head);
  if (!now) co_return now.error();
  if (!now->row.far())
    co_return Error(ErrorCode::kUnavailable, "the object's data was imported during the request");
  co_return Error(ErrorCode::kCorrupt,
                  "cannot read the object's data from the source store: " + error.message);
}

// ---- readers

Task<Result<std::unique_ptr<BodyReader>>> FarBodies::open(HeadAt head, uint64_t first,
                                                          uint64_t length) {
  CO_TRY(BodyFetcher::Order order, order_of(head));
  const bool small = head.row.size() <= awaited_bytes;
  std::shared_ptr<Flight> flight;
  order.keep_unproven = false;
  if (flights_.contains(head.row.version()) ||
      (flights_.size() < (small ? kFlightsMax : kLargeFlightsMax) &&
       !unproven_.contains(head.row.version())))
    flight = join(std::move(order));
  if (flight && small && !flight->paced) {
    const Result<Fetched> fetched = co_await await_flight(flight);
    if (fetched.is(ErrorCode::kTimeout) && flight->asked) co_return old_store_silent();
    if (fetched.is(ErrorCode::kBadDigest))
      co_return fail(ErrorCode::kCorrupt, fetched.error().message);
    if (fetched || fetched.is(ErrorCode::kNoSuchVersion) || fetched.is(ErrorCode::kNoSuchUpload)) {
      CO_TRY(HeadAt now, co_await look_again(head));
      if (!now.row.far()) co_return co_await data_.open(std::move(now), first, length);
    }
  }
  // Also where the body cannot be kept, as on a full disk.
  CO_TRY(const std::shared_ptr<Question> question, co_await ask(head, first, length));
  co_return std::move(question->stream);
}

Task<Result<rows::ManifestChunk>> FarBodies::manifest(HeadAt& head) {
  std::vector<uint64_t> sizes;
  if (const auto known = part_sizes_.find(head.row.version()); known != part_sizes_.end()) {
    sizes = known->second;
  } else if (head.row.parts() > 0) {
    CO_TRY(const std::shared_ptr<Question> question, co_await ask(head, 0, 0));
    sizes = std::move(question->sizes);
  }
  if (sizes.empty()) sizes.push_back(head.row.size());
  rows::ManifestChunk all;
  for (const uint64_t size : sizes) {
    rows::ManifestPart& part = *all.add_parts();
    part.set_number(head.row.parts() > 0 ? static_cast<uint32_t>(all.parts_size()) : 0);
    part.set_size(size), part.set_modified_ms(head.row.modified_ms());
  }
  co_return all;
}

}  // namespace covey
