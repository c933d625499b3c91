// round_trips: whole nodes at several sites, on simulated time. Every request through every node
// has to end within its number of round trips (docs/internals/adr/0026-one-round-trip.md).
#include <sodium.h>

#include <map>
#include <string>

#include "base/core/log.h"
#include "store/table/local_reads_setting.h"
#include "tests/sim/cluster/bodies.h"
#include "tests/sim/cluster/seeded_sodium.h"
#include "tests/sim/cluster/sim_node.h"

namespace covey::sim {
namespace {

using namespace std::chrono_literals;

constexpr Duration kRoundTrip = 100ms;
constexpr int kKeysToWarmUp = 40, kKeysMeasured = 16;  // a bucket has 8 shards
constexpr int kOutages = 8, kFlappingSeeds = 8;
constexpr size_t kSmall = 4 * kKiB, kOneBlock = 16 * kKiB;

class Sites {
 public:
  // The nodes are dealt out to the sites. Without `zones`, the operator has named none.
  Sites(size_t nodes, size_t sites, bool zones, uint64_t seed = 1, uint32_t partitions = 16)
      : rng_(seed),
        trace_(loop_, Trace::Print::kNothing),
        net_(loop_, rng_.split("net")),
        wires_(net_) {
    seed_sodium(1);
    net_.faults.delay_max = net_.faults.delay_min;
    net_.one_way = [sites](const NodeId& from, const NodeId& to) {
      return machine_of(from) % sites == machine_of(to) % sites ? Duration(0) : kRoundTrip / 2;
    };
    for (size_t i = 0; i < nodes; ++i) {
      const SimNode::Place place{i, nodes, zones ? sites : 1, partitions};
      nodes_.push_back(std::make_unique<SimNode>(net_, wires_, rng_, trace_, place));
      nodes_.back()->journal_file_bytes = 4 * kMiB;
      nodes_.back()->resync_every = ResyncSettings().every;
      nodes_.back()->reclaim_pause = ReclaimSettings().pause;
      nodes_.back()->start();
    }
    loop_.run_for(2min);
    CHECK(at().cluster().layout()->current.members.size() == nodes);
    Buckets& buckets = at().objects().buckets();
    plain_ = done(buckets.create({"plain", "owner", "us-east-1"}, soon()));
    done(buckets.create({"versioned", "owner", "us-east-1"}, soon()));
    versioned_ = done(buckets.set("versioned", "versioning", "Enabled", soon()));
    CHECK(versioned_->has_versions());
  }
  ~Sites() {
    for (auto& node : nodes_) loop_.run(node->end());
    loop_.run_until_idle();
  }

  void tolerate_two() {
    LayoutEdit wish{.accepted = true, .tolerance = 2};
    CHECK(loop_.run(at().cluster().planner().apply(std::move(wish))).has_value());
    loop_.run_for(5min);
    CHECK(at().cluster().layout()->current.tolerance == 2);
    tolerates_two_ = true;
  }

  // `has_quorum`: the node's site has one, so no request may cross a line.
  bool meets_goals(size_t node, bool has_quorum) {
    through_ = node;
    for (int i = 0; i < kKeysToWarmUp + kKeysMeasured; ++i) {
      if (i == kKeysToWarmUp) slowest_.clear();
      request_all(fmt::format("{}-{}", node, i));
    }
    bool good = true;
    for (const auto& [request, taken] : slowest_) {
      const double goal = has_quorum ? 0.3 : request.second;
      fmt::print("node {} of {}, {}: {:.2f}{}\n", node, nodes_.size(), request.first, taken,
                 taken <= goal ? "" : fmt::format(" round trips, more than {}", goal));
      good = good && taken <= goal;
    }
    return good;
  }

  // The node's own replica has missed a write of the source, and then a change of its tags.
  bool copies_what_a_quorum_has() {
    bool good = true;
    for (const bool only_tags : {false, true}) {
      through_ = 0;
      ObjectInfo source = put(plain_, "source", kOneBlock);
      loop_.run_for(5s);
      for (size_t i : {0, 1}) net_.cut_both(nodes_[i]->id, nodes_[2]->id);
      put(plain_, only_tags ? "other" : "source", kOneBlock);
      loop_.run_for(1min);
      source = done(at().objects().set_tags(plain_, "source", {}, {{"is", "new"}}, soon()));
      net_.heal();
      through_ = 2;
      const ObjectInfo made = done(start_copy("source", "copy"));
      good = good && made.etag == source.etag && made.tags == source.tags;
      loop_.run_for(1min);
    }
    if (!good) fmt::print("a copy was made of an old source\n");
    return good;
  }

  // One of the nodes holds the source's partition, and writes the reference to its own replica.
  bool copies_that_are_cut_off_leave_nothing() {
    bool good = true;
    for (through_ = 0; through_ < nodes_.size(); ++through_) {
      put(plain_, "source", kOneBlock);
      for (auto& other : nodes_) net_.cut_both(nodes_[through_]->id, other->id);
      const TimePoint began = loop_.now();
      good = !loop_.run(start_copy("source", "copy")) && loop_.now() - began < 5s && good;
      loop_.run_for(2min);
      net_.heal();
      loop_.run_for(2min);
      auto row = at().kv().scan(table_begin(TableId::kBlockRefs), table_end(TableId::kBlockRefs));
      for (; row->valid(); row->next()) good = good && view_entry(row->value()).value().tombstone;
    }
    if (!good) fmt::print("a copy that was cut off did not fail in time, or left a reference\n");
    return good;
  }

  // Until then the cluster is not healthy. Most partitions of a new one are empty.
  bool checks_its_blocks_soon_after_a_start() {
    put(plain_, "key", kOneBlock);
    loop_.run(nodes_[2]->stop());
    nodes_[2]->start();
    const TimePoint began = loop_.now();
    do loop_.run_for(1s);
    while (!has_checked_its_blocks(*nodes_[2]) && loop_.now() - began < 5min);
    const int64_t round_trips = (loop_.now() - began) / kRoundTrip;
    fmt::print("the blocks are checked {} round trips after a start\n", round_trips);
    return round_trips < 200;
  }

  // The third site loses its line again and again. What it has sent meanwhile arrives late.
  bool a_flapping_site_fails_no_put(bool holds_leases) {
    Scope writers;
    size_t failures = 0;
    if (holds_leases) switch_leases_on();
    for (int i = 0; holds_leases && i < 4; ++i)
      writers.spawn(keep_listing(writers, *nodes_[2]->now(), i % 2 == 0 ? plain_ : versioned_));
    for (size_t node : {0, 1})
      for (const BucketRef& bucket : {plain_, versioned_})
        for (size_t bytes : {size_t{500}, kOneBlock})
          writers.spawn(keep_writing(writers, *nodes_[node]->now(), bucket, bytes, failures));
    loop_.run_for(3s);  // the first write makes the key for bodies, and asks every node for that
    for (int outage = 0; outage < kOutages; ++outage) {
      const TimePoint until = loop_.after(std::chrono::milliseconds(1000 + rng_.below(10'000)));
      for (size_t i : {0, 1})
        net_.clog(nodes_[i]->id, nodes_[2]->id, until),
            net_.clog(nodes_[2]->id, nodes_[i]->id, until);
      loop_.run_for(until - loop_.now() + 5s);
    }
    writers.request_stop();
    loop_.run(writers.join());
    return failures == 0 && (leased_reads(2) > 0) == holds_leases;
  }

  // Also of keys that the node has not read before. An idle cluster then has no leases.
  bool reads_stay_at_home() {
    switch_leases_on();
    for (int i = 0; i < kKeysToWarmUp; ++i) put(plain_, std::to_string(i), kSmall);
    loop_.run_for(5s);
    double slowest = 0;
    for (through_ = 0; through_ < nodes_.size(); ++through_) {
      take_leases();
      list(), slowest = std::max(slowest, last_);
      for (int i = 0; i < kKeysToWarmUp; ++i)
        get(std::to_string(i)), slowest = std::max(slowest, last_);
    }
    loop_.run_for(kLeaseIdle + 1s);
    size_t leases = 0;
    for (auto& node : nodes_)
      leases += node->now()->storage().rows().registers().local_reads().leases().held();
    fmt::print("{} nodes with local reads: {:.2f}; {} leases when idle\n", nodes_.size(), slowest,
               leases);
    return slowest < 0.1 && leases == 0;
  }

  // Node 1 is far from the two others, and has read the bucket once.
  bool writers_get_rid_of_an_unused_lease() {
    switch_leases_on();
    put(plain_, "key", kSmall);
    loop_.run_for(5s);
    through_ = 1, take_leases(), through_ = 0;
    int slow = 0;
    for (int i = 0; i < 100; ++i) put(plain_, "key", kSmall), slow += last_ > 0.5 ? 1 : 0;
    fmt::print("{} of 100 PUTs waited for the far lease holder\n", slow);
    return slow > 0 && slow < 20;
  }

  // Node 1 is far from the two others. If it stops in good order, it has given its leases back.
  bool a_lost_lease_holder_delays_one_write(bool in_order) {
    switch_leases_on();
    put(plain_, "key", kSmall);
    loop_.run_for(5s);
    through_ = 1, take_leases(), through_ = 0;
    if (in_order) loop_.run(nodes_[1]->stop());
    for (size_t i : {0, 2}) net_.cut_both(nodes_[i]->id, nodes_[1]->id);
    put(plain_, "key", kSmall);
    const double first = last_;
    put(plain_, "key", kSmall);
    fmt::print("PUTs after a lease holder is gone: {:.2f}, then {:.2f}\n", first, last_);
    return last_ < 0.3 &&
           (in_order ? first < 0.3 : first > 10 && first <= kLeaseTime / kRoundTrip + 1);
  }

 private:
  static bool has_checked_its_blocks(SimNode& node) {
    return node.serving() &&
           node.now()->storage().blocks().repair().checks().gaps().unchecked.empty();
  }
  void switch_leases_on() {
    CHECK(loop_.run(switch_local_reads(at().storage().accounts().tables(), true, soon()))
              .has_value());
    loop_.run_for(1s);
  }
  uint64_t leased_reads(size_t node) {
    return nodes_[node]->now()->storage().rows().registers().local_reads().counts().leased;
  }
  void take_leases() { list(), loop_.run_for(1s); }
  static ListRequest listing_of(const BucketRef& bucket, size_t limit) {
    ListRequest request;
    request.bucket = bucket, request.limit = limit;
    request.bucket.read_locally();
    return request;
  }
  void list() { done(at().objects().list(listing_of(plain_, 1000), soon())); }
  void get(const std::string& key) {
    GetRequest request;
    request.bucket = plain_, request.key = key;
    request.bucket.read_locally();
    done(at().objects().get(std::move(request), soon()));
  }
  Task<void> keep_listing(Scope& scope, Incarnation& node, BucketRef bucket) {
    while (!scope.stop_requested()) {
      (void)co_await node.objects().list(listing_of(bucket, 1), node.clock().after(10s));
      co_await loop_.sleep(50ms);
    }
  }

  Task<void> keep_writing(Scope& scope, Incarnation& node, BucketRef bucket, size_t bytes,
                          size_t& failures) {
    while (!scope.stop_requested()) {
      PutRequest request;
      request.bucket = bucket, request.key = std::to_string(++writes_);
      if (writes_ % 2 == 0) request.conditions.if_none_match.emplace_back("*");
      const std::string key = request.key;
      ChunkSource body({writes_, 0, bytes});
      const TimePoint began = loop_.now();
      const auto written =
          co_await node.objects().put(std::move(request), body, node.clock().after(1min));
      if (!written) {
        ++failures;
        fmt::print("PUT {}/{} of {} bytes, after {} ms: {}\n", bucket->name, key, bytes,
                   ms_of(loop_.now() - began), to_string(written.error()));
      }
      co_await loop_.sleep(100ms);
    }
  }

  Incarnation& at() { return *nodes_[through_]->now(); }
  TimePoint soon() { return at().clock().after(10s); }
  template <class T>
  T done(Task<Result<T>> request) {
    const TimePoint began = loop_.now();
    Result<T> result = loop_.run(std::move(request));
    if (!result) fmt::print(stderr, "{}\n", to_string(result.error()));
    CHECK(result.has_value());
    last_ = std::chrono::duration<double>(loop_.now() - began) / kRoundTrip;
    return std::move(*result);
  }
  // Of the last request.
  void count(const std::string& name, double goal, double with_five_replicas) {
    double& slowest = slowest_[{name, tolerates_two_ ? with_five_replicas : goal}];
    slowest = std::max(slowest, last_);
  }

  ObjectInfo put(const BucketRef& bucket, const std::string& key, size_t bytes,
                 const Conditions& conditions = {}) {
    PutRequest request;
    request.bucket = bucket, request.key = key, request.conditions = conditions;
    ChunkSource body({++writes_, 0, bytes});
    return done(at().objects().put(std::move(request), body, soon()));
  }

  Task<Result<ObjectInfo>> start_copy(const std::string& from, const std::string& to) {
    CopyRequest request;
    request.source_bucket = request.bucket = plain_;
    request.source_key = from, request.key = to;
    return at().objects().copy(std::move(request), soon());
  }

  void upload(const std::string& key) {
    Uploads& uploads = at().objects().uploads();
    CreateUploadRequest create;
    create.bucket = plain_, create.key = key;
    UploadPartRequest part;
    part.bucket = plain_, part.key = key, part.number = 1;
    part.upload = done(uploads.create(std::move(create), soon())).id;
    ChunkSource body({++writes_, 1, kOneBlock});
    CompleteRequest complete;
    complete.bucket = plain_, complete.key = key, complete.upload = part.upload;
    CompletePart& named = complete.parts.emplace_back();
    named.number = 1, named.etag = done(uploads.put_part(part, body, soon())).etag;
    done(uploads.complete(std::move(complete), soon()));
  }

  void request_all(const std::string& key) {
    for (const BucketRef& bucket : {plain_, versioned_}) {
      const double versions = bucket->has_versions() ? 1 : 0;  // a write learns the head first
      Conditions absent, unchanged;
      absent.if_none_match = {"*"};
      unchanged.if_match = {put(bucket, key, kSmall).etag};
      count(bucket->name + " PUT", 1.2, 2.2 + versions);
      put(bucket, key, kSmall, unchanged);
      count(bucket->name + " If-Match", 1.2, 2.2);
      put(bucket, key + "-once", kSmall, absent);
      count(bucket->name + " If-None-Match", 1.2, 3.2);
      put(bucket, key + "-block", kOneBlock);
      count(bucket->name + " PUT of a block", 1.5, 3.2 + versions);
      DeleteRequest remove;
      remove.bucket = bucket, remove.key = key;
      done(at().objects().remove(std::move(remove), soon()));
      count(bucket->name + " DELETE", 1.2, 2.2);
    }
    done(start_copy(key + "-block", key + "-copy"));
    count("copy", 3.5, 5.2);
    upload(key + "-parts");
    count("complete", 4.5, 8.2);
  }

  SimLoop loop_;
  SimRng rng_;
  Trace trace_;
  SimNetwork net_;
  SimWires wires_;
  std::vector<std::unique_ptr<SimNode>> nodes_;
  BucketRef plain_, versioned_;
  size_t through_ = 0;
  int writes_ = 0;
  bool tolerates_two_ = false;
  double last_ = 0;
  std::map<std::pair<std::string, double>, double> slowest_;  // by name and goal
};

bool all_meet_goals(size_t nodes, size_t sites, bool zones, bool tolerates_two = false) {
  Sites world(nodes, sites, zones);
  if (tolerates_two) world.tolerate_two();
  bool good = true;
  for (size_t node = 0; node < nodes; ++node)
    good = world.meets_goals(node, sites == 2 && node % 2 == 0) && good;
  return good;
}

}  // namespace
}  // namespace covey::sim

int main() {
  using namespace covey::sim;
  use_seeded_sodium();
  if (sodium_init() < 0) return 2;
  covey::set_log_level("off");
  const bool three_sites = all_meet_goals(3, 3, true),
             five_nodes = all_meet_goals(5, 3, true) && all_meet_goals(5, 3, true, true);
  const bool far_box = all_meet_goals(3, 2, false);
  const bool copies = Sites(3, 3, true).copies_what_a_quorum_has() &&
                      Sites(3, 3, true).copies_that_are_cut_off_leave_nothing();
  bool flaps = true;
  for (uint64_t seed = 1; seed <= kFlappingSeeds; ++seed)
    for (const bool holds_leases : {false, true}) {
      if (Sites(3, 3, true, seed).a_flapping_site_fails_no_put(holds_leases)) continue;
      fmt::print("the flapping site fails with seed {}, leases {}\n", seed, holds_leases);
      flaps = false;
    }
  const bool reads =
      Sites(3, 3, true).reads_stay_at_home() && Sites(5, 3, true).reads_stay_at_home();
  const bool leases = Sites(3, 2, false).writers_get_rid_of_an_unused_lease() &&
                      Sites(3, 2, false).a_lost_lease_holder_delays_one_write(false) &&
                      Sites(3, 2, false).a_lost_lease_holder_delays_one_write(true);
  const bool start = Sites(3, 3, true, 1, 256).checks_its_blocks_soon_after_a_start();
  return start && three_sites && five_nodes && far_box && copies && flaps && reads && leases ? 0
                                                                                             : 1;
}
