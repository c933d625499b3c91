// FarBodies: serves the readers of bodies that are still in the old store. A small body is fetched
// first, and then read here. A large one is passed on, and fetched in the background. On one node
// each body is fetched once, for all who wait. A body that does not fit its ETag is passed on too,
// and stays far until the import fetches and names it.
//
// Errors, beside those of ObjectStore: kUnavailable within 5 s (the old store does not answer, or
// the object was replaced), kCorrupt (the old store has lost or changed the body).
//
// Loop thread only.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "base/async/runtime.h"
#include "base/async/scope.h"
#include "base/core/limits.h"
#include "store/objects/imported/body_fetcher.h"

namespace covey {

class ObjectData;

class FarBodies {
 public:
  // Everything outlives it. `scope` ends the fetches.
  FarBodies(Runtime runtime, Scope& scope, Heads& heads, ObjectData& data, BodyFetcher& fetcher)
      : runtime_(runtime), scope_(scope), heads_(heads), data_(data), fetcher_(fetcher) {}

  // The old store of the bucket's import. Null: this node knows none.
  std::function<std::shared_ptr<OldStore>(const BucketState&)> old_store;
  uint64_t awaited_bytes = 8 * kMiB;  // ImportSettings has the meaning

  // REQUIRES for these two: head.row.far().
  Task<Result<std::unique_ptr<BodyReader>>> open(HeadAt head, uint64_t first, uint64_t length);
  // All parts, with their numbers and sizes only.
  Task<Result<rows::ManifestChunk>> manifest(HeadAt& head);

  // As BodyFetcher::fetch. If the body is on its way already, this waits for that.
  Task<Result<Fetched>> fetch(BodyFetcher::Order order);
  // A write of the key in the old store may replace the version "null" there. So that one is
  // fetched before, if it is far. True: it was.
  Task<Result<bool>> save_null(OpenBucket at, std::string key);

 private:
  struct Flight;
  struct Question;
  class WatchedStream;
  Result<BodyFetcher::Order> order_of(const HeadAt& head);
  std::shared_ptr<Flight> join(BodyFetcher::Order order);
  Task<void> fly(BodyFetcher::Order order, std::shared_ptr<Flight> flight);
  Task<Result<Fetched>> await_flight(std::shared_ptr<Flight> flight);
  // Asks for a stream, or without `length` for the sizes of the parts.
  Task<Result<std::shared_ptr<Question>>> ask(const HeadAt& head, uint64_t first, uint64_t length);
  Task<void> answer(BodyFetcher::Order order, std::shared_ptr<Question> question);
  // The head as it stands now. Errors: kUnavailable (the version is gone).
  Task<Result<HeadAt>> look_again(const HeadAt& head);
  Task<Error> explain(const HeadAt& head, Error error);

  Runtime runtime_;
  Scope& scope_;
  Heads& heads_;
  ObjectData& data_;
  BodyFetcher& fetcher_;
  std::map<std::string, std::shared_ptr<Flight>> flights_;   // by HeadRow::version
  std::map<std::string, std::vector<uint64_t>> part_sizes_;  // likewise
  std::set<std::string> unproven_;  // likewise; readers do not fetch them again
  size_t questions_ = 0;
};

}  // namespace covey
