// A Store over in-memory registers and blocks, on simulated time.
#pragma once

#include <memory>
#include <string>

#include "store/objects/store.h"
#include "store/objects/tables/tables.h"
#include "tests/fake/local_registers.h"
#include "tests/fake/one_node.h"
#include "tests/sim/sim_host.h"
#include "tests/unit/test.h"

namespace covey {

class TextBody : public BodySource {
 public:
  explicit TextBody(std::string bytes, std::string etag = "e")
      : bytes_(std::move(bytes)), etag_(std::move(etag)) {}
  int64_t declared_bytes() const override { return static_cast<int64_t>(bytes_.size()); }
  Task<Result<Blob>> next(size_t max_bytes) override {
    size_t take = std::min({max_bytes, piece_, bytes_.size() - at_});
    at_ += take;
    co_return Blob::copy(std::string_view(bytes_).substr(at_ - take, take));
  }
  Task<Result<BodyDigests>> finish() override {
    BodyDigests digests;
    digests.etag = etag_;
    co_return digests;
  }

 private:
  std::string bytes_, etag_;
  size_t at_ = 0, piece_ = 300'000;  // no multiple of a block
};

// Replicas that are far away: what is asked arrives after half of the round trip.
class FarRegisters : public LocalRegisters {
 public:
  explicit FarRegisters(Clock& clock) : clock_(clock) {}
  Duration round_trip{0};

  Task<Result<std::string>> mutate(RegisterKey key, Mutation mutation, TimePoint until) override {
    co_await half();
    auto done = co_await LocalRegisters::mutate(std::move(key), std::move(mutation), until);
    co_await half();
    co_return done;
  }
  Task<Result<ReadResult>> read(RegisterKey key, bool with_inline, Fence fence,
                                TimePoint until) override {
    co_await half();
    auto done = co_await LocalRegisters::read(std::move(key), with_inline, fence, until);
    co_await half();
    co_return done;
  }
  Task<Result<RangePage>> range(RangeQuery query, TimePoint until) override {
    co_await half();
    auto done = co_await LocalRegisters::range(std::move(query), until);
    co_await half();
    co_return done;
  }
  Task<Status> fence(PartitionId partition, Fence fence, TimePoint until) override {
    co_await half();
    Status done = co_await LocalRegisters::fence(partition, fence, until);
    co_await half();
    co_return done;
  }

 private:
  Task<void> half() {
    if (round_trip > Duration::zero()) co_await clock_.sleep(round_trip / 2);
  }
  Clock& clock_;
};

struct ObjectsFixture {
  SimLoop loop;
  SimRng seed{7};
  SimHost host{loop, seed, "node"};
  GarbageClock garbage{loop, 1};
  ObjectTables tables{garbage};
  FarRegisters registers{loop};
  LocalBlocks blocks;
  OneNode topology;
  Scope scope;
  MemoryBudget memory{loop, loop, 256 * kMiB};
  std::unique_ptr<Store> store;
  BucketRef b;

  ObjectsFixture() {
    registers.add_table(tables.heads);
    registers.add_table(tables.versions);
    registers.add_table(tables.graves);
    registers.add_table(tables.aliases);
    registers.add_table(tables.uploads);
    registers.add_table(tables.parts);
    registers.add_table(tables.buckets);
    registers.add_table(tables.refs);
    store = std::make_unique<Store>(host.runtime(), scope, memory, registers, blocks, topology);
    b = loop.run(store->buckets().create({"b", "owner", "us-east-1"}, later())).value();
  }
  TimePoint later() { return loop.now() + std::chrono::hours(1); }

  Result<ObjectInfo> put(std::string key, std::string bytes, Conditions conditions = {},
                         std::string etag = "e") {
    PutRequest request;
    request.bucket = b;
    request.key = std::move(key);
    request.conditions = std::move(conditions);
    TextBody body(std::move(bytes), std::move(etag));
    return loop.run(store->put(std::move(request), body, later()));
  }
  Result<std::string> get(std::string key, std::optional<RangeSpec> range = std::nullopt) {
    GetRequest request;
    request.bucket = b;
    request.key = std::move(key);
    request.range = range;
    auto result = loop.run(store->get(std::move(request), later()));
    if (!result) return std::unexpected<Error>(result.error());
    if (result->refused) return std::unexpected<Error>(*result->refused);
    std::string bytes;
    while (true) {
      auto piece = loop.run(result->body->next());
      if (!piece) return std::unexpected<Error>(piece.error());
      if (piece->empty()) break;
      bytes.append(piece->view());
    }
    EXPECT(bytes.size() == result->length);
    return bytes;
  }
  Status remove(std::string key) {
    DeleteRequest request;
    request.bucket = b;
    request.key = std::move(key);
    auto done = loop.run(store->remove(std::move(request), later()));
    if (!done) return std::unexpected<Error>(std::move(done).error());
    return {};
  }
};

// Bytes that differ at every offset, so that a wrong block or offset shows.
inline std::string sample(size_t size) {
  std::string bytes(size, '\0');
  for (size_t i = 0; i < size; ++i) bytes[i] = static_cast<char>((i * 2654435761u) >> 13);
  return bytes;
}

}  // namespace covey
