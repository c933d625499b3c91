#include "tests/sim/cluster/versions_load.h"

#include <algorithm>

#include "store/objects/model/refusal.h"
#include "store/objects/versions/order.h"

namespace covey::sim {
namespace {

using namespace std::chrono_literals;
using ChainKind = ChainSight::Kind;

constexpr const char* kVersionedBucket = "versions";
constexpr Duration kVersionsDeadline = 10s;
constexpr size_t kVersionsOperations = 12;
constexpr size_t kKeys = 2;
constexpr size_t kRecent = 5;  // versions that are read or removed are among the last ones

bool certainly_not_done(ErrorCode code) {
  return code == ErrorCode::kUnavailable || code == ErrorCode::kConflict ||
         code == ErrorCode::kOverloaded || code == ErrorCode::kNoSpace ||
         code == ErrorCode::kDenied;
}

int write_of(const ObjectInfo& info) {
  auto it = info.user_metadata.find("w");
  return it == info.user_metadata.end() ? 0 : std::atoi(it->second.c_str());
}

ChainLink link(const std::string& version, int write) {
  auto name = parse_version(version);
  return {name ? static_cast<int64_t>(name->order >> kOrderMarkBits) : 0, write};
}

}  // namespace

Task<Status> VersionsLoad::make_bucket() {
  At at = world_.pick(rng_);
  if (!at) co_return fail(ErrorCode::kUnavailable);
  NewBucket bucket;
  bucket.name = kVersionedBucket, bucket.owner = "owner", bucket.region = "us-east-1";
  bucket.settings["object-lock"] = "Enabled";
  auto made = co_await at->objects().buckets().create(std::move(bucket),
                                                      at->clock().after(kVersionsDeadline));
  if (!made) co_return std::unexpected<Error>(made.error());
  bucket_ = *made;
  mislead_a_clock();
  co_return Status();
}

// The others are a quorum wherever it has a copy, for as long as the layout does not change.
void VersionsLoad::mislead_a_clock() {
  const Knobs& knobs = world_.knobs;
  if (!knobs.has(Fault::kClockJump) || knobs.nodes < 3 || !knobs.changes.empty()) return;
  // The other clocks would expire every transfer of an import that is slower than their pause.
  if (knobs.import.drawn && knobs.sites > 1) return;
  auto ten_years = std::chrono::milliseconds(24h) * 3650;
  world_.nodes[rng_.below(knobs.nodes)]->host.clock.jump_wall(rng_.chance(0.5) ? ten_years
                                                                               : -ten_years);
}

ObjectLock VersionsLoad::for_a_year() const {
  std::vector<WallTime> clocks;
  for (SimNode* node : world_.in_service()) clocks.push_back(node->host.clock.wall_now());
  std::sort(clocks.begin(), clocks.end());
  ObjectLock lock;
  lock.mode = Retention::kCompliance;
  lock.until = {clocks[clocks.size() / 2].ms + ms_of(24h * 365)};
  return lock;
}

Task<void> VersionsLoad::run() {
  for (size_t i = 0; i < kVersionsOperations; ++i) {
    auto think = static_cast<uint64_t>(world_.knobs.think_max.count()) + 1;
    co_await world_.loop.sleep(Duration(static_cast<int64_t>(rng_.below(think))));
    At at = world_.pick(rng_);
    if (!at) continue;
    const std::string key = "k" + std::to_string(rng_.below(kKeys));
    const uint64_t dice = rng_.below(100);
    const std::vector<std::string>& told = told_[key];
    if (dice < 40 || told.empty()) {
      co_await put(at, key);
    } else if (dice < 50) {
      co_await remove(at, key);
    } else if (dice < 65) {
      co_await read_newest(at, key);
    } else {
      const size_t back = rng_.below(std::min(told.size(), kRecent));
      const std::string version = told[told.size() - 1 - back];
      if (dice < 80) {
        co_await remove_version(at, key, version);
      } else {
        co_await read(at, key, version);
      }
    }
    for (size_t back = 0; world_.knobs.local_reads && back < std::min(told.size(), kRecent); ++back)
      if (!at->dead()) co_await read(at, key, told[told.size() - 1 - back]);
  }
}

ChainSight VersionsLoad::begin(ChainKind kind) {
  ChainSight sight;
  sight.kind = kind;
  sight.called_ns = world_.loop.now().ns;
  return sight;
}

void VersionsLoad::settle(ChainSight& sight, const std::optional<Error>& error, const At& at) {
  sight.returned_ns = world_.loop.now().ns;
  sight.clean = error && !at->dead() && certainly_not_done(error->code);
  sight.unknown = !sight.clean && (error || at->dead());
}

std::optional<ChainLink> VersionsLoad::link_of(const std::string& version) const {
  auto known = writes_.find(version);
  if (known == writes_.end()) return std::nullopt;
  return link(version, known->second);
}

Task<void> VersionsLoad::put(At at, std::string key) {
  ChainSight sight = begin(ChainKind::kPut);
  const int write = ++last_write_;
  sight.link.value = write;
  Chunk chunk;
  chunk.write = write;
  chunk.bytes = rng_.below(rng_.chance(0.2) ? 40'000 : kInlineBytesMax);
  bodies_[write] = chunk;
  PutRequest request;
  request.bucket = bucket_;
  request.key = key;
  request.attributes.user_metadata["w"] = std::to_string(write);
  const bool locks = rng_.chance(0.2);
  if (locks) request.attributes.lock = for_a_year();
  ChunkSource body(chunk);
  auto done =
      co_await at->objects().put(std::move(request), body, at->clock().after(kVersionsDeadline));
  settle(sight, done ? std::optional<Error>() : std::optional(done.error()), at);
  if (done && !at->dead()) {
    sight.link = link(done->version_id, write);
    writes_[done->version_id] = write;
    told_[key].push_back(done->version_id);
    deeds_.made[done->version_id] = {key, sight.called_ns, sight.returned_ns};
    if (locks) locked_.insert(done->version_id);
  }
  world_.trace.line("versions: put {} as {} at n{}: {}", key, write, at->number(),
                    done ? done->version_id.substr(0, 20) : to_string(done.error()));
  judges_[key].saw(sight);
}

// Its delete marker is a version like others.
Task<void> VersionsLoad::remove(At at, std::string key) {
  ChainSight sight = begin(ChainKind::kPut);
  const int write = ++last_write_;
  sight.link.value = write;
  DeleteRequest request;
  request.bucket = bucket_;
  request.key = key;
  request.owner = std::to_string(write);
  auto done =
      co_await at->objects().remove(std::move(request), at->clock().after(kVersionsDeadline));
  settle(sight, done ? std::optional<Error>() : std::optional(done.error()), at);
  if (done && !at->dead()) {
    sight.link = link(done->version_id, write);
    writes_[done->version_id] = write;
    told_[key].push_back(done->version_id);
    deeds_.made[done->version_id] = {key, sight.called_ns, sight.returned_ns};
  }
  world_.trace.line("versions: delete {} as {} at n{}: {}", key, write, at->number(),
                    done ? done->version_id.substr(0, 20) : to_string(done.error()));
  judges_[key].saw(sight);
}

Task<void> VersionsLoad::remove_version(At at, std::string key, std::string version) {
  ChainSight sight = begin(ChainKind::kRemove);
  sight.link = *link_of(version);
  DeleteRequest request;
  request.bucket = bucket_;
  request.key = key;
  request.version = version;
  request.bypass = true;
  auto done =
      co_await at->objects().remove(std::move(request), at->clock().after(kVersionsDeadline));
  if (done && locked_.contains(version)) world_.complain("a locked version was removed: " + key);
  settle(sight, done ? std::optional<Error>() : std::optional(done.error()), at);
  if (done && !at->dead()) deeds_.removed[version] = {key, sight.called_ns, sight.returned_ns};
  if (done.is(ErrorCode::kNoSuchVersion) && !at->dead())
    sight.kind = ChainKind::kNotThere, sight.unknown = false;
  world_.trace.line("versions: remove {} of {} at n{}: {}", sight.link.value, key, at->number(),
                    done ? "ok" : to_string(done.error()));
  judges_[key].saw(sight);
}

Task<void> VersionsLoad::read(At at, std::string key, std::string version) {
  ChainSight sight = begin(ChainKind::kThere);
  sight.link = *link_of(version);
  GetRequest request;
  request.bucket = bucket_;
  request.bucket.read_locally();
  request.key = key;
  request.version = version;
  auto got = co_await at->objects().head(std::move(request), at->clock().after(kVersionsDeadline));
  sight.returned_ns = world_.loop.now().ns;
  world_.trace.line("versions: read {} of {} at n{}: {}", sight.link.value, key, at->number(),
                    got ? "there" : to_string(got.error()));
  const bool there = got || got.is(ErrorCode::kDeleteMarker);
  if (at->dead() || (!there && !got.is(ErrorCode::kNoSuchVersion))) co_return;
  if (!there) sight.kind = ChainKind::kNotThere;
  if (got && write_of(got->info) != sight.link.value)
    world_.complain("a version of " + key + " is another one");
  judges_[key].saw(sight);
}

Task<void> VersionsLoad::read_newest(At at, std::string key) {
  ChainSight sight = begin(ChainKind::kNewest);
  GetRequest request;
  request.bucket = bucket_;
  request.bucket.read_locally();
  request.key = key;
  auto got = co_await at->objects().head(std::move(request), at->clock().after(kVersionsDeadline));
  sight.returned_ns = world_.loop.now().ns;
  if (at->dead() || (!got && !got.is(ErrorCode::kNoSuchKey))) co_return;
  if (got) sight.link = link(got->info.version_id, write_of(got->info));
  if (!got) {
    if (auto marker = met_marker(got.error())) {
      auto known = link_of(marker->version_id);
      if (!known) co_return;  // its writer was told nothing
      sight.link = *known;
    }
  }
  world_.trace.line("versions: the newest of {} at n{}: {}", key, at->number(), sight.link.value);
  judges_[key].saw(sight);
}

// Empty: the bytes that were written.
Task<std::string> VersionsLoad::body_of(At at, const ListedVersion& version) {
  GetRequest request;
  request.bucket = bucket_;
  request.key = version.object.key;
  request.version = version.version_id;
  auto got = co_await at->objects().get(std::move(request), at->clock().after(kVersionsDeadline));
  if (!got) co_return "a version that is listed cannot be read: " + to_string(got.error());
  std::vector<Chunk> chunks;
  chunks.push_back(bodies_[write_of(got->info)]);
  ChunkCheck check(std::move(chunks));
  while (true) {
    auto piece = co_await got->body->next();
    if (!piece) co_return "the body of a version cannot be read: " + to_string(piece.error());
    if (piece->empty()) break;
    if (!check.take(piece->view())) co_return "a version has wrong bytes";
  }
  co_return check.complete() ? std::string() : "the body of a version ended early";
}

Task<std::string> VersionsLoad::check(At at) {
  std::map<std::string, std::vector<ChainLink>> links;
  ListVersionsRequest request;
  request.bucket = bucket_;
  request.limit = 3;
  for (bool more = true; more;) {
    ListVersionsRequest page = request;
    auto found =
        co_await at->objects().list_versions(std::move(page), at->clock().after(kVersionsDeadline));
    if (!found) co_return "the versions cannot be listed: " + to_string(found.error());
    for (const ListedVersion& one : found->versions) {
      int write = std::atoi(one.object.owner.c_str());
      if (!one.deletion) {
        GetRequest head;
        head.bucket = bucket_, head.key = one.object.key, head.version = one.version_id;
        auto got =
            co_await at->objects().head(std::move(head), at->clock().after(kVersionsDeadline));
        if (!got) co_return "a version that is listed is not there: " + to_string(got.error());
        write = write_of(got->info);
        std::string wrong = co_await body_of(at, one);
        if (!wrong.empty()) co_return one.object.key + ": " + wrong;
      }
      links[one.object.key].push_back(link(one.version_id, write));
    }
    more = found->truncated;
    request.key_marker = found->next_key;
    request.version_marker = found->next_version;
  }
  for (auto& [key, judge] : judges_) {
    judge.ended(links[key]);
    std::string wrong = judge.verdict();
    if (!wrong.empty()) co_return key + ": " + wrong;
  }
  co_return std::string();
}

}  // namespace covey::sim
