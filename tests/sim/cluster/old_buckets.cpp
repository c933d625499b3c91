#include "tests/sim/cluster/old_buckets.h"

#include <algorithm>

#include "store/objects/model/digest.h"
#include "store/objects/versions/version_name.h"

namespace covey::sim {
namespace {

using namespace std::chrono_literals;

constexpr size_t kOldBucketsMax = 3;
constexpr size_t kHistoryChanges = 12;  // of each bucket
constexpr size_t kKeptVersionsMax = 5;  // of each key, as far as locks allow

std::string true_etag(const KeptVersion& version) {
  std::string md5s;
  for (const Chunk& part : version.body)
    md5s += digest(DigestKind::kMd5, chunk_bytes(part, 0, part.bytes));
  if (!version.multipart) return hex_encode(md5s);
  return fmt::format("{}-{}", hex_encode(digest(DigestKind::kMd5, md5s)), version.body.size());
}

}  // namespace

uint64_t KeptVersion::size() const {
  uint64_t sum = 0;
  for (const Chunk& part : body) sum += part.bytes;
  return sum;
}

std::string KeptVersion::bytes(uint64_t first, uint64_t length) const {
  std::string all;
  for (const Chunk& part : body) {
    const uint64_t skipped = std::min<uint64_t>(first, part.bytes);
    all += chunk_bytes(part, skipped, std::min(length - all.size(), part.bytes - skipped));
    first -= skipped;
  }
  return all;
}

OldBuckets::OldBuckets(World& world, SimRng rng)
    : world_(world), knobs_(world.knobs.import), rng_(rng) {
  last_date_ = {world.loop.wall_now().ms - ms_of(1000 * 24h)};
  add_bucket(false);
  add_bucket(true);
  for (size_t i = 0; i < kHistoryChanges * buckets_.size(); ++i) change();
  in_history_ = false;
}

void OldBuckets::tell(const std::string& bucket, const std::string& key, const std::string& what) {
  world_.trace.line("old store: {}/{}: {}", bucket, key, what);
  on_change({bucket, key});
}

// ---- new things

std::string OldBuckets::new_id() {
  const std::string random(rng_.id<VersionId>().view());
  switch (rng_.below(knobs_.odd_ids ? 6 : 1)) {
    case 0:
      return hex_encode(random).insert(8, "-").insert(13, "-").insert(18, "-").insert(23, "-");
    case 1: return "3/L4+" + base64_encode(random);
    case 2: return std::to_string(++last_number_);
    case 3: return hex_encode(random).append(kOldIdBytesMax - 2 * random.size(), '.');
    case 4: return "Null&<%>" + std::to_string(++last_number_);
    // As an id of this store looks.
    default: return VersionName{false, rng_.next(), rng_.id<VersionId>()}.text();
  }
}

WallTime OldBuckets::new_date() {
  const auto step = static_cast<int64_t>(1 + rng_.below(5000));
  if (knobs_.odd_dates && rng_.chance(0.4)) return last_date_;
  if (knobs_.odd_dates && rng_.chance(0.4)) return {last_date_.ms - 1000 * step};
  if (knobs_.odd_dates && rng_.chance(0.1)) return {world_.loop.wall_now().ms + 100'000 * step};
  last_date_.ms += step;
  if (!in_history_) last_date_ = std::max(last_date_, world_.loop.wall_now());
  return last_date_;
}

// None ends, whatever the faults do to clocks.
ObjectLock OldBuckets::new_lock() {
  ObjectLock lock;
  if (rng_.chance(0.4)) lock.legal_hold = rng_.chance(0.6);
  if (rng_.chance(0.3)) return lock;
  lock.mode = rng_.chance(0.5) ? Retention::kCompliance : Retention::kGovernance;
  lock.until = {world_.loop.wall_now().ms + ms_of(300 * 24h) + ++last_number_};
  return lock;
}

KeptVersion OldBuckets::new_object(bool locks) {
  KeptVersion version;
  version.write = ++last_number_;
  version.multipart = rng_.chance(0.2);
  const auto parts = static_cast<uint32_t>(version.multipart ? 1 + rng_.below(3) : 1);
  for (uint32_t number = 1; number <= parts; ++number) {
    size_t bytes = 1 + rng_.below(kInlineBytesMax);
    if (rng_.chance(0.65)) bytes += kInlineBytesMax + rng_.below(40'000);
    // Small parts stand in the manifest. A batch has to fit into a quarter of a journal file.
    if (bytes <= kInlineBytesMax)
      bytes = std::min<size_t>(bytes, world_.knobs.journal_file_bytes / 5 / parts);
    if (rng_.chance(world_.knobs.huge / 2)) bytes += kBlockBytes + rng_.below(kBlockBytes);
    if (number == parts && rng_.chance(0.05)) bytes = 0;
    version.body.push_back({version.write, number, bytes});
  }
  // A store that encrypts has ETags that say nothing of the bytes.
  const bool opaque = rng_.chance(0.1);
  version.etag = !opaque             ? true_etag(version)
                 : version.multipart ? upload_etag(version.body)
                                     : chunk_etag(version.body[0]);
  if (rng_.chance(0.3)) version.tag = fmt::format("t{}", version.write);
  if (locks && rng_.chance(0.3)) version.lock = new_lock();
  return version;
}

// ---- what clients do

void OldBuckets::add_bucket(bool with_versions) {
  const std::string name = fmt::format("old-{}", buckets_.size());
  KeptBucket& bucket = buckets_[name];
  bucket.created = new_date();
  bucket.lock = with_versions && rng_.chance(0.5);
  if (bucket.lock || (with_versions && rng_.chance(0.4))) bucket.versioning = Versioning::kEnabled;
  tell(name, "", bucket.lock ? "made, with object lock" : "made");
}

// The first bucket never has versions.
void OldBuckets::change_versioning(const std::string& name) {
  KeptBucket& bucket = buckets_.at(name);
  if (bucket.lock || name == buckets_.begin()->first) return;
  const bool on = bucket.versioning == Versioning::kEnabled;
  if (on && rng_.chance(0.5)) return;
  bucket.versioning = on ? Versioning::kSuspended : Versioning::kEnabled;
  tell(name, "", std::string(versioning_name(bucket.versioning)));
}

void OldBuckets::put(const std::string& name, const std::string& key, KeptVersion version) {
  KeptBucket& bucket = buckets_.at(name);
  if (version.marker && bucket.versioning == Versioning::kNever) return remove(name, key, kOldNull);
  version.id = bucket.versioning == Versioning::kEnabled ? new_id() : kOldNull;
  version.modified = new_date();
  KeptVersions& versions = bucket.keys[key];
  std::erase_if(versions, [&](const KeptVersion& one) { return one.id == version.id; });
  const std::string what = fmt::format("{:.50} is write {} of {} bytes, dated {}", version.id,
                                       version.write, version.size(), version.modified.ms);
  versions.insert(versions.begin(), std::move(version));
  tell(name, key, what);
}

void OldBuckets::remove(const std::string& name, const std::string& key, const std::string& id) {
  auto& keys = buckets_.at(name).keys;
  const std::string what = fmt::format("{:.50} is removed", id);
  const auto named = std::find_if(keys[key].begin(), keys[key].end(),
                                  [&](const KeptVersion& one) { return one.id == id; });
  if (named != keys[key].end()) keys[key].erase(named);
  if (keys[key].empty()) keys.erase(key);
  tell(name, key, what);
}

void OldBuckets::set_tag(const std::string& name, const std::string& key, const std::string& tag) {
  buckets_.at(name).keys.at(key).front().tag = tag;
  tell(name, key, fmt::format("has tag '{}'", tag));
}

void OldBuckets::change_details(const std::string& name, const std::string& key,
                                KeptVersion& version) {
  // Where no listing shows such a change, an import may miss it.
  if (version.marker || (!knobs_.details && !in_history_)) return;
  if (buckets_.at(name).lock && version.lock.mode != Retention::kCompliance && rng_.chance(0.5)) {
    version.lock = new_lock();
  } else {
    version.tag = rng_.chance(0.2) ? "" : fmt::format("t{}", ++last_number_);
  }
  tell(name, key, fmt::format("{:.50} has tag '{}', or another lock", version.id, version.tag));
}

void OldBuckets::change_key(const std::string& name, const std::string& key) {
  KeptBucket& bucket = buckets_.at(name);
  const auto found = bucket.keys.find(key);
  const size_t count = found == bucket.keys.end() ? 0 : found->second.size();
  const uint64_t dice = count == 0 ? 0 : count >= kKeptVersionsMax ? 70 : rng_.below(100);
  if (dice < 50) {
    put(name, key, new_object(bucket.lock));
    // A version that comes from the store's own replica goes in by its date.
    KeptVersions& versions = bucket.keys.at(key);
    if (knobs_.odd_dates && versions.size() > 1 && versions[0].id != kOldNull && rng_.chance(0.2))
      std::rotate(versions.begin(), versions.begin() + 1,
                  versions.begin() + 2 + static_cast<ptrdiff_t>(rng_.below(versions.size() - 1)));
    return;
  }
  if (dice < 62) return put(name, key, KeptVersion{.marker = true});
  KeptVersion& version = found->second[rng_.below(count)];
  if (dice >= 82) return change_details(name, key, version);
  if (version.lock.mode != Retention::kCompliance) remove(name, key, version.id);
}

void OldBuckets::change() {
  const bool settings = in_history_ || knobs_.new_settings;
  if (settings && buckets_.size() < kOldBucketsMax && rng_.chance(0.02)) return add_bucket(true);
  const std::string name = fmt::format("old-{}", rng_.below(buckets_.size()));
  if (settings && rng_.chance(in_history_ ? 0.2 : 0.06)) return change_versioning(name);
  const std::string key = kOldKeys[rng_.below(std::size(kOldKeys))];
  if (alone_ != std::pair(name, key)) change_key(name, key);
}

}  // namespace covey::sim
