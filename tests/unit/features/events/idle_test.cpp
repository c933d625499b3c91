// What event streams cost while nothing happens, and that they still notice when something does.
#include <sodium.h>

#include "features/events/core/tables.h"
#include "features/events/core/teller.h"
#include "store/objects/tables/keys.h"
#include "store/objects/tables/tables.h"
#include "tests/fake/memory_tables.h"
#include "tests/unit/store/register/three.h"

using namespace covey;
using namespace std::chrono_literals;

namespace {

constexpr uint8_t kIdleBuckets = 40;

struct IdleTables {
  IdleTables() { REQUIRE(sodium_init() >= 0); }
  SimLoop unused;
  GarbageClock garbage{unused, 1};
  HeadTable heads{garbage};
  EventTables stream;
  std::vector<const RegisterTable*> all() const {
    std::vector<const RegisterTable*> tables = stream.all();
    tables.push_back(&heads);
    return tables;
  }
};

// Buckets with a rule for a queue, all in one partition. A tells their event streams.
struct IdleStreams : IdleTables, Three {
  IdleStreams() : Three(IdleTables::all()) {
    queue.set_name("q"), queue.set_kind(rows::TargetRow::QUEUE), queue.set_all_owners(true);
    REQUIRE(loop.run(targets.put(queue, loop.after(5s))));
    jobs.start(scope, backlog.job());
    jobs.start(scope, teller.start(nullptr));
    for (uint8_t bucket = 1; bucket <= kIdleBuckets; ++bucket) {
      rows::EventStreamRow wanted;
      wanted.set_generation(1);
      rows::Subscriber& one = *wanted.add_subscribers();
      one.set_name("q"), one.mutable_rules()->add_rules()->set_names(UINT32_MAX);
      key = stream_name(bucket).key();
      REQUIRE(loop.run(write(kA, stream_mutation(rng, rows::StreamMutation::FOLLOW, wanted))));
      loop.run_for(100ms);
    }
    loop.run_for(1min);
  }
  ~IdleStreams() {
    fate = nullptr;
    scope.request_stop();
    loop.run(scope.join());
    loop.run(teller.stop());
  }

  static StreamName stream_name(uint8_t bucket) {
    StreamName name;
    name.bucket.bytes.fill(bucket);
    return name;
  }
  void put_into(uint8_t bucket) {
    rows::HeadRow row;
    row.set_version(std::string(VersionId::kSize, 'v'));
    rows::HeadMutation want;
    want.set_row(row.SerializeAsString());
    Mutation mutation;
    mutation.body = encode_mutation(kBlind, want);
    key = {TableId::kHeads, 0, shard_prefix(stream_name(bucket).bucket, 0) + "k"};
    REQUIRE(loop.run(write(kA, std::move(mutation))));
  }

  RegisterIncarnation& a = *node(kA).now;
  MemoryTables control;
  EventTargets targets{control, {"the secret of the cluster"}};
  rows::TargetRow queue;
  const uint64_t backlog_limit = kMiB;
  Backlog backlog{a.runtime, *a.kv, *a.service, backlog_limit};
  Teller teller{a.runtime, *a.service, targets, backlog};
  Jobs jobs{loop};
  Scope scope;
};

}  // namespace

TEST_CASE_FIXTURE(IdleStreams,
                  "the idle streams of a partition share one question about its ballot") {
  REQUIRE(teller.workers().size() == kIdleBuckets);
  int requests = 0;
  fate = [&requests](int, int to, bool reply, Verb) -> Delays {
    requests += !reply && to == kB ? 1 : 0;
    return in_ms(1);
  };
  loop.run_for(5min);
  EXPECT((requests >= 9 && requests <= 10));
}

TEST_CASE_FIXTURE(IdleStreams, "idle streams notice that a node took their partition and died") {
  fate = [](int from, int to, bool, Verb) -> Delays {
    return from == kA || to == kA ? lost() : in_ms(1);
  };
  const Ballot first = teller.find(stream_name(1))->ballot();
  REQUIRE(loop.run(node(kB).now->service->streams().hold(0, loop.after(5s))));
  dies(kB);
  fate = nullptr;
  loop.run_for(35s);
  for (const auto& [name, worker] : teller.workers()) EXPECT(first < worker->ballot());
  EXPECT(teller.workers().size() == kIdleBuckets);
}

TEST_CASE_FIXTURE(IdleStreams, "an idle stream reports a change, tells it and saves its cursor") {
  EXPECT(teller.reports().at(0).waiting() == 0);
  put_into(7);
  EXPECT(teller.reports().at(0).waiting() == 1);
  loop.run_for(2s);
  const std::vector<EventTicket> got = teller.receive(queue, 10, 30s);
  REQUIRE(got.size() == 1);
  EXPECT(teller.finish("q", got[0].stream, got[0].handed.id, std::nullopt));
  loop.run_for(10s);
  EXPECT(teller.reports().at(0).waiting() == 0);
  EXPECT(backlog.bytes() == 0);
}
