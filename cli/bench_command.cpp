// covey bench: small and large PUT and GET through this node, and what limits each.
#include <unistd.h>
#include <xxhash.h>

#include <set>

#include "base/core/codec.h"
#include "base/core/limits.h"
#include "base/core/text.h"
#include "base/os/os_rng.h"
#include "base/os/uv_loop.h"
#include "cli/commands.h"
#include "cli/interruption.h"
#include "cli/print.h"
#include "cli/progress_line.h"
#include "cli/terminal_text.h"
#include "doctor/bench_clients.h"
#include "doctor/bottlenecks.h"

namespace covey {
namespace {

constexpr uint64_t kBenchSmallBytes = 4 * kKiB, kBenchLargeBytes = 4 * kMiB;
constexpr uint64_t kBenchObjectsMax = 50'000, kBenchBytesMax = 2 * kGiB;  // of one size
constexpr uint64_t kBenchRoomShare = 20;  // each size takes at most this part of the free room
constexpr uint64_t kBenchRowBytes = 10 * kKiB;  // of a small object, whose body is in the metadata
constexpr uint64_t kSmallClientsPerLarge = 4;

struct BenchOptions {
  uint64_t seconds = 10, clients = 16;
};

std::string load_name(const std::string& method, uint64_t bytes) {
  return bytes < kMiB ? fmt::format("{} {} KiB", method, bytes / kKiB)
                      : fmt::format("{} {} MiB", method, bytes / kMiB);
}

class Bench {
 public:
  Bench(const Config& config, BenchOptions options) : config_(config), options_(options) {}

  Status run();
  api::BenchReport report;

 private:
  // The node's clock dates the requests, and a session lasts 15 minutes.
  Result<S3Session> session() const;
  Status run_loads(uint64_t room_bytes);
  Status run_load(const std::string& method, BenchObjects& objects, uint64_t clients);
  void remove_bucket(const std::string& owner);

  const Config& config_;
  const BenchOptions options_;
  Interruption interruption_;  // a signal ends the load, and the clean-up follows
  std::set<std::string> members_;
  S3Session::Access access_;
  UvLoop clock_{"covey"};
  ProgressLine progress_{clock_};
};

Status Bench::run() {
  TRY(const api::ClusterStatus status, ask_node(config_, api::kGetStatus));
  if (!status.serves_all || !status.room)
    return fail(ErrorCode::kUnavailable, "the cluster is not fully available; see `covey status`");
  for (const api::Node& node : status.nodes)
    if (node.member) members_.insert(node.name);
  TRY(const api::KeyPair key, ask_node(config_, api::kCreateKey, {.name = "covey bench"}));
  access_ = {local_s3_endpoint(config_), key.access_key, key.secret_key, config_.region,
             fmt::format("covey-bench-{}-{}", status.now_ms, ::getpid())};
  access_.now = WallTime{status.now_ms};
  report.node = config_.name;
  const std::string begins =
      fmt::format("running 4 workloads of {} s each through node {}, using temporary bucket {}\n",
                  options_.seconds, terminal_text(config_.name), access_.bucket);
  std::fputs(begins.c_str(), stderr);  // fmt::print would abort on a closed pipe
  const SessionReply made = S3Session(access_).make_bucket();
  const Status done = made.status == 200
                          ? run_loads(status.room->free_bytes)
                          : fail(ErrorCode::kUnavailable,
                                 unexpected("CreateBucket", made) + "; run `covey doctor`");
  // After a 503 the bucket may be there.
  if (made.status == 200 || made.status == 503) remove_bucket(key.owner.user_id);
  // The key stays with a bucket that is left: only its owner can empty it.
  if (!report.left.empty() || !ask_node(config_, api::kDeleteKey, {key.access_key}))
    report.left.push_back("the temporary access key; delete it with: covey key delete " +
                          key.access_key);
  progress_.clear();
  return done;
}

Result<S3Session> Bench::session() const {
  TRY(const api::JobList clock, ask_node(config_, api::kListJobs));
  S3Session::Access access = access_;
  access.now = WallTime{clock.now_ms};
  return S3Session(std::move(access));
}

Status Bench::run_loads(uint64_t room_bytes) {
  const uint64_t bytes_max = std::min(kBenchBytesMax, room_bytes / kBenchRoomShare);
  uint64_t objects_max = kBenchObjectsMax;
  TRY(const api::LoadList boxes, ask_node(config_, api::kGetLoad));
  for (const api::BoxLoad& box : boxes.nodes)
    if (members_.contains(box.node))
      objects_max =
          std::min(objects_max, box.metadata_free_bytes / kBenchRoomShare / kBenchRowBytes);
  if (bytes_max < kBenchLargeBytes || objects_max == 0)
    return fail(ErrorCode::kNoSpace, "not enough free space in the cluster; see `covey status`");
  for (const uint64_t bytes : {kBenchSmallBytes, kBenchLargeBytes}) {
    std::string body;  // that no disk or line can compress
    const uint64_t seed = OsRng().next();
    for (uint64_t word = 0; body.size() < bytes; ++word)
      Writer(body).u64(XXH3_64bits_withSeed(&word, sizeof word, seed));
    BenchObjects objects{Blob::own(std::move(body)), std::min(objects_max, bytes_max / bytes)};
    const uint64_t clients = bytes == kBenchSmallBytes
                                 ? options_.clients
                                 : std::max<uint64_t>(1, options_.clients / kSmallClientsPerLarge);
    TRY_STATUS(run_load("PUT", objects, clients));
    if (!objects.stored.empty()) {
      TRY_STATUS(run_load("GET", objects, clients));
    }
  }
  return {};
}

Status Bench::run_load(const std::string& method, BenchObjects& objects, uint64_t clients) {
  TRY(const S3Session s3, session());
  LoadSample before{.members = members_}, after;
  TRY(before.network, ask_node(config_, api::kGetNetwork));
  BenchClients load(clock_, s3, method, objects, clients);
  // Both times while the clients run, or the wait for a node that hangs would count as idle.
  TRY(before.boxes, ask_node(config_, api::kGetLoad));
  // On a slow line the first answer may take longer than the whole load.
  auto goes_on = [&] {
    return load.seconds() < static_cast<double>(options_.seconds) || load.answered() == 0;
  };
  while (goes_on() && !load.has_ended()) {
    progress_.show(fmt::format("{}: {:.0f} of {} s, {}", load_name(method, objects.body.size()),
                               load.seconds(), options_.seconds,
                               human_count(load.answered(), "request")));
    TRY_STATUS(interruption_.sleep(std::chrono::milliseconds(50)));
  }
  TRY(after.boxes, ask_node(config_, api::kGetLoad));
  api::BenchResult result = load.stop();
  TRY(after.network, ask_node(config_, api::kGetNetwork));
  result.uses = bottlenecks(config_.name, result, before, after);
  report.results.push_back(std::move(result));
  std::set<std::string> silent(report.silent.begin(), report.silent.end());
  for (const LoadSample* sample : {&before, &after})
    silent.insert(sample->boxes.silent.begin(), sample->boxes.silent.end());
  report.silent.assign(silent.begin(), silent.end());
  return {};
}

void Bench::remove_bucket(const std::string& owner) {
  auto show = [this](size_t gone) { progress_.show(human_count(gone, "object") + " removed"); };
  const Result<S3Session> s3 = session();
  const std::string trouble = s3 ? s3->remove_bucket(show) : s3.error().message;
  if (!trouble.empty())
    report.left.push_back(
        fmt::format("bucket {0} ({1}); empty it using a key from `covey key create --user {2}`, "
                    "then run: covey bucket delete {0}",
                    access_.bucket, trouble, owner));
}

void print_limits(const api::BenchResult& result) {
  fmt::print("{}\n", load_name(result.method, result.object_bytes));
  if (result.failures > 0)
    fmt::print("  ! {} failed; first error: {}\n", human_count(result.failures, "request"),
               terminal_text(result.first_failure));
  const bool has_limit = !result.uses.empty() && result.uses.front().is_limit;
  if (!has_limit)
    fmt::print("  no bottleneck found; a higher --clients value may increase throughput\n");
  for (const api::BenchUse& use : result.uses)
    if (use.is_limit || !has_limit)
      fmt::print("  {} on {}: {}\n", use.part, terminal_text(use.node), terminal_text(use.what));
}

void print_bench(const api::BenchReport& report) {
  TextTable table({"LOAD", "CLIENTS", "REQUESTS/S", "SPEED", "MEDIAN", "P99", "LIMIT"});
  for (const api::BenchResult& result : report.results) {
    const double rate = static_cast<double>(result.requests) / std::max(result.seconds, 1e-3);
    std::vector<std::string> limits;
    for (const api::BenchUse& use : result.uses)
      if (use.is_limit) limits.push_back(use.part);
    table.add(
        {load_name(result.method, result.object_bytes), std::to_string(result.clients),
         fmt::format("{:.{}f}", rate, rate < 10 ? 2 : 0),
         human_size(static_cast<uint64_t>(rate * static_cast<double>(result.object_bytes))) + "/s",
         fmt::format("{:.1f} ms", result.median_ms), fmt::format("{:.1f} ms", result.p99_ms),
         limits.empty() ? "none found" : joined(limits, ", ")});
  }
  fmt::print("{}\n", table.str());
  for (const api::BenchResult& result : report.results) print_limits(result);
  if (!report.silent.empty()) fmt::print("\nnot measured: {}\n", names_in(report.silent));
  fmt::print(
      "\nThe GET workloads used newly written objects, so most data was served from memory.\n");
}

Exit run_bench(const Cli& cli, const BenchOptions& options) {
  TRY(const Config config, cli.config());
  Bench bench(config, options);
  const Status done = bench.run();
  const api::BenchReport& report = bench.report;
  if (!report.results.empty()) cli.json ? print_json(report) : print_bench(report);
  for (const std::string& what : report.left)
    fmt::print(stderr, "! could not remove {}\n", terminal_text(what));
  TRY_STATUS(Status(done));
  const auto has_failures = [](const api::BenchResult& result) { return result.failures > 0; };
  return report.left.empty() && std::ranges::none_of(report.results, has_failures) ? kExitOk
                                                                                   : kExitFailed;
}

}  // namespace

void add_bench_command(Command root) {
  auto& options = root.arguments<BenchOptions>();
  root.add("bench",
           "benchmark small and large PUTs and GETs through this node and report the bottlenecks",
           run_bench, options)
      .example("covey bench --seconds 30")
      .json()
      .option("--seconds", options.seconds, "duration of each of the four workloads (default: 10)",
              300)
      .option("--clients", options.clients,
              "number of concurrent small requests (default: 16); large requests use a quarter of "
              "this number",
              200);
}

}  // namespace covey
