// round_trips: whole nodes at several sites, on simulated time. Every request through every node
// has to end within its number of round trips (docs/internals/adr/0026-one-round-trip.md).
#include <sodium.h>

#include <map>
#include <string>

#include "base/core/log.h"
#include "tests/sim/cluster/bodies.h"
#include "tests/sim/cluster/seeded_sodium.h"
#include "tests/sim/cluster/sim_node.h"

namespace covey::sim {
namespace {

using namespace std::chrono_literals;

constexpr Duration kRoundTrip = 100ms;
constexpr int kKeysToWarmUp = 40, kKeysMeasured = 16;  // a bucket has 8 shards
constexpr int kOutages = 8;
constexpr size_t kSmall = 4 * kKiB, kOneBlock = 16 * kKiB;

class Sites {
 public:
  // The nodes are dealt out to the sites. Without `zones`, the operator has named none.
  Sites(size_t nodes, size_t sites, bool zones)
      : rng_(1),
        trace_(loop_, Trace::Print::kNothing),
        net_(loop_, rng_.split("net")),
        wires_(net_) {
    seed_sodium(1);
    net_.faults.delay_max = net_.faults.delay_min;
    net_.one_way = [sites](const NodeId& from, const NodeId& to) {
      return machine_of(from) % sites == machine_of(to) % sites ? Duration(0) : kRoundTrip / 2;
    };
    for (size_t i = 0; i < nodes; ++i) {
      const SimNode::Place place{i, nodes, zones ? sites : 1, 16};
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

  // The third site loses its line again and again. What it has sent meanwhile arrives late.
  bool a_flapping_site_fails_no_put() {
    Scope writers;
    size_t failures = 0;
    for (size_t node : {0, 1})
      for (const BucketRef& bucket : {plain_, versioned_})
        for (size_t bytes : {size_t{500}, kOneBlock})
          writers.spawn(keep_writing(writers, *nodes_[node]->now(), bucket, bytes, failures));
    for (int outage = 0; outage < kOutages; ++outage) {
      const TimePoint until = loop_.after(std::chrono::milliseconds(1000 + rng_.below(10'000)));
      for (size_t i : {0, 1})
        net_.clog(nodes_[i]->id, nodes_[2]->id, until),
            net_.clog(nodes_[2]->id, nodes_[i]->id, until);
      loop_.run_for(until - loop_.now() + 5s);
    }
    writers.request_stop();
    loop_.run(writers.join());
    return failures == 0;
  }

 private:
  Task<void> keep_writing(Scope& scope, Incarnation& node, BucketRef bucket, size_t bytes,
                          size_t& failures) {
    while (!scope.stop_requested()) {
      PutRequest request;
      request.bucket = bucket, request.key = std::to_string(++writes_);
      if (writes_ % 2 == 0) request.conditions.if_none_match.emplace_back("*");
      ChunkSource body({writes_, 0, bytes});
      const TimePoint began = loop_.now();
      const auto written =
          co_await node.objects().put(std::move(request), body, node.clock().after(1min));
      if (!written) {
        ++failures;
        fmt::print("{} PUT of {} bytes, after {} ms: {}\n", bucket->name, bytes,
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
  void count(const std::string& name, double goal) {
    double& slowest = slowest_[{name, goal}];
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
      Conditions absent, unchanged;
      absent.if_none_match = {"*"};
      unchanged.if_match = {put(bucket, key, kSmall).etag};
      count(bucket->name + " PUT", 1.2);
      put(bucket, key, kSmall, unchanged);
      count(bucket->name + " If-Match", 1.2);
      put(bucket, key + "-once", kSmall, absent);
      count(bucket->name + " If-None-Match", 1.2);
      put(bucket, key + "-block", kOneBlock);
      count(bucket->name + " PUT of a block", 1.5);
      DeleteRequest remove;
      remove.bucket = bucket, remove.key = key;
      done(at().objects().remove(std::move(remove), soon()));
      count(bucket->name + " DELETE", 1.2);
    }
    done(start_copy(key + "-block", key + "-copy"));
    count("copy", 3.5);
    upload(key + "-parts");
    count("complete", 4.5);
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
  double last_ = 0;
  std::map<std::pair<std::string, double>, double> slowest_;  // by name and goal
};

bool all_meet_goals(size_t nodes, size_t sites, bool zones) {
  Sites world(nodes, sites, zones);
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
  const bool three_sites = all_meet_goals(3, 3, true), five_nodes = all_meet_goals(5, 3, true);
  const bool far_box = all_meet_goals(3, 2, false);
  const bool copies = Sites(3, 3, true).copies_what_a_quorum_has() &&
                      Sites(3, 3, true).copies_that_are_cut_off_leave_nothing();
  const bool flaps = Sites(3, 3, true).a_flapping_site_fails_no_put();
  return three_sites && five_nodes && far_box && copies && flaps ? 0 : 1;
}
