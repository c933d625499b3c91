// Subscribing the event streams of a bucket whose change was interrupted before its fence.
#include "features/events/core/subscriptions.h"

#include <sodium.h>

#include "features/events/core/tables.h"
#include "proto/link.pb.h"
#include "proto/protocol.h"
#include "store/objects/buckets/bucket_register.h"
#include "tests/fake/memory_tables.h"
#include "tests/unit/store/register/three.h"

using namespace covey;
using namespace std::chrono_literals;

TEST_CASE("subscribing a link rejects requests that predate its rule") {
  REQUIRE(sodium_init() >= 0);
  const EventTables tables;
  Three cluster(tables.all());
  cluster.layout->level = kLinkLevel;
  const Runtime runtime = cluster.node(Three::kA).now->runtime;
  RegisterService& registers = *cluster.node(Three::kA).now->service;
  const Topology& topology = cluster.node(Three::kA).topology;
  BucketDirectory directory(runtime, registers, topology, nullptr);
  BucketRegister bucket_register(runtime, registers, topology, nullptr, directory);
  Buckets buckets(runtime, registers, topology, nullptr, directory, bucket_register);
  MemoryTables control;
  EventTargets targets{control, {"the secret of the cluster"}};
  const uint64_t backlog_limit = kMiB;
  Backlog backlog(runtime, *cluster.node(Three::kA).now->kv, registers, backlog_limit);
  Teller teller(runtime, registers, targets, backlog);
  Subscriptions subscriptions(runtime, registers, topology, buckets, teller);

  rows::LinkRules rules;
  rules.add_rules()->set_link("offsite");
  auto bucket = std::make_shared<BucketState>();
  bucket->id.bytes.fill(1);
  bucket->generation = 2;
  bucket->space = {.bucket = bucket->id, .shards = 1, .partitions = 1};
  bucket->settings[kReplicationSetting] = rules.SerializeAsString();
  const auto read_under = [&](uint64_t generation) {
    return cluster.loop.run(registers.read(StreamName{0, bucket->id}.key(), false,
                                           {bucket->id, generation}, cluster.loop.after(5s)));
  };

  REQUIRE(read_under(1));
  REQUIRE(cluster.loop.run(subscriptions.follow(bucket, cluster.loop.after(5s))));
  EXPECT(read_under(1).is(ErrorCode::kStale));
  EXPECT(parse_stream(read_under(2).value().row.value()).value().subscribers_size() == 1);
}
