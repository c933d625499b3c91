// A Store of one node: real registers over rows in memory, on simulated time.
#pragma once

#include "store/meta/open_kv.h"
#include "store/register/service.h"
#include "tests/sim/meta/memory_target.h"
#include "tests/sim/sim_net.h"
#include "tests/unit/store/objects/fixture.h"

namespace covey {

struct StoredFixture {
  SimLoop loop;
  SimRng seed{7};
  SimHost host{loop, seed, "node"};
  Runtime runtime = host.runtime();
  SimNetwork net{loop, seed.split("net")};
  OneNode topology;
  SimPeers peers{net, topology.self()};
  GarbageClock garbage{loop, 1};
  ObjectTables tables{garbage};
  MemoryRows rows;
  MemoryTarget target{loop, rows, [] { return false; }};
  std::unique_ptr<Kv> kv;
  std::unique_ptr<RegisterService> registers;
  LocalBlocks blocks;
  Scope scope;
  MemoryBudget memory{loop, loop, 256 * kMiB};
  std::unique_ptr<Store> store;
  BucketRef b;

  StoredFixture() {
    KvOptions options;
    options.dir = "/meta";
    kv = loop.run(open_kv(std::move(options), runtime, target)).value();
    registers =
        loop.run(RegisterService::open(runtime, *kv, topology, peers, tables.all())).value();
    peers.serve(PeerService::kRegister, *registers);
    store = std::make_unique<Store>(runtime, scope, memory, *registers, blocks, topology);
    b = loop.run(store->buckets().create({"b", "owner", "us-east-1"}, later())).value();
  }
  ~StoredFixture() {
    scope.request_stop();
    loop.run(registers->stop());
    loop.run(scope.join());
    loop.run(kv->close());
  }
  TimePoint later() { return loop.after(std::chrono::minutes(1)); }

  void put(const std::string& key, std::map<std::string, std::string> tags = {}) {
    PutRequest request;
    request.bucket = b;
    request.key = key;
    request.attributes.tags = std::move(tags);
    TextBody body("x");
    REQUIRE(loop.run(store->put(std::move(request), body, later())).has_value());
  }
  UploadId start_upload(std::string key) {
    CreateUploadRequest request;
    request.bucket = b, request.key = std::move(key);
    return loop.run(store->uploads().create(std::move(request), later())).value().id;
  }
};

}  // namespace covey
