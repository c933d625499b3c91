#include "store/objects/buckets/directory.h"

#include <chrono>

#include "proto/protocol.h"
#include "proto/rows.pb.h"
#include "proto/sorted_bytes.h"

namespace covey {
namespace {

constexpr size_t kKnownBucketsMax = 10000;
constexpr Duration kKnownFor = std::chrono::seconds(2);
constexpr Duration kSettingKnownFor = std::chrono::seconds(30);
constexpr const char* kPublished = "available-buckets";

bool describes(const rows::BucketRow& row, const BucketState& state) {
  return state.id.view() == row.id() && state.generation == row.generation();
}

}  // namespace

Status check_conditions_allowed(const BucketState& bucket, const Conditions& conditions) {
  if (!bucket.space.available || conditions.empty()) return {};
  return fail(
      ErrorCode::kNotImplemented,
      "Conditional writes require a bucket with strong consistency. This bucket uses 'available' "
      "consistency, so its sites accept writes while disconnected from each other.");
}

BucketRef bucket_from_row(std::string name, const rows::BucketRow& row, uint32_t partitions) {
  auto made = std::make_shared<BucketState>();
  BucketState& bucket = *made;
  bucket.name = std::move(name);
  bucket.id = BucketId::from_bytes(row.id()).value_or(BucketId{});
  bucket.generation = row.generation();
  bucket.owner = row.owner();
  bucket.created = {row.created_ms()};
  bucket.region = row.region();
  bucket.deleting = row.deleting();
  bucket.consistency = row.available() ? Consistency::kAvailable : Consistency::kStrong;
  for (const auto& [user, grant] : row.grants()) {
    bucket.grants[user] = {grant.read(), grant.write(), grant.owner()};
  }
  for (const auto& [setting, value] : row.settings()) bucket.settings[setting] = value;
  parse_settings(bucket);
  bucket.space = {bucket.id, row.index_shards(), partitions, row.available()};
  return made;
}

// nullptr: the bucket does not allow stale reads, or this site knows none of that name.
static BucketRef stale_state(std::string name, const ReadResult& read, uint32_t partitions) {
  rows::BucketRow row;
  if (!read.row || !row.ParseFromString(*read.row) || !row.settings().contains(kStaleReadsSetting))
    return nullptr;
  auto state = std::make_shared<BucketState>(*bucket_from_row(std::move(name), row, partitions));
  state->stale = true;
  return state;
}

// A stale read gives up on slow replicas early, so other buckets are spared it.
bool BucketDirectory::may_allow_stale(const std::string& name) const {
  if (topology_.layout()->level < kLocalReadsLevel) return false;
  const auto it = known_.find(name);
  return it == known_.end() || it->second.state->stale_reads ||
         runtime_.clock.now() - it->second.read > kSettingKnownFor;
}

Task<Result<ReadResult>> BucketDirectory::read(const std::string& name, ReadMode mode,
                                               TimePoint deadline) {
  RegisterKey key = bucket_key(name, topology_.layout()->current.partitions());
  return registers_.read_as(mode, std::move(key), false, Fence{}, deadline);
}

Task<Result<rows::BucketRow>> BucketDirectory::row(std::string name, TimePoint deadline) {
  Result<ReadResult> found = co_await read(name, ReadMode::kQuorum, deadline);
  co_return row_of(name, std::move(found));
}

Result<rows::BucketRow> BucketDirectory::row_of(const std::string& name, Result<ReadResult> found) {
  TRY(const ReadResult read, std::move(found));
  if (!read.row) {
    forget(name);
    return fail(ErrorCode::kNoSuchBucket, "no such bucket");
  }
  rows::BucketRow row;
  if (!row.ParseFromString(*read.row))
    return fail(ErrorCode::kCorrupt, "cannot decode bucket metadata");
  remember(name, row);
  return row;
}

BucketRef BucketDirectory::remember(const std::string& name, const rows::BucketRow& row) {
  if (known_.size() >= kKnownBucketsMax) known_.clear();
  Known& known = known_[name];
  known.read = runtime_.clock.now();
  const bool same = known.state && describes(row, *known.state);
  if (!same) known.state = bucket_from_row(name, row, topology_.layout()->current.partitions());
  return known.state;
}

Task<Result<BucketRef>> BucketDirectory::find(std::string name, Freshness freshness,
                                              TimePoint deadline, ReadMode mode) {
  if (freshness == Freshness::kCached) {
    auto it = known_.find(name);
    if (it != known_.end() && runtime_.clock.now() - it->second.read < kKnownFor)
      co_return it->second.state;
  }
  std::optional<rows::BucketRow> everywhere = published(name);
  if (everywhere && freshness == Freshness::kCached) {
    co_return remember(name, *everywhere);
  }
  if (mode == ReadMode::kStale && !may_allow_stale(name)) mode = ReadMode::kLocal;
  Result<ReadResult> found = co_await read(name, mode, deadline);
  if (found && found->stale) {
    BucketRef state = stale_state(name, *found, topology_.layout()->current.partitions());
    if (state) co_return state;
    found = co_await read(name, ReadMode::kLocal, deadline);
  }
  auto row = row_of(name, std::move(found));
  bool cut_off = row.is(ErrorCode::kUnavailable) || row.is(ErrorCode::kTimeout);
  if (cut_off && everywhere) {
    co_return remember(name, *everywhere);
  }
  if (row.is(ErrorCode::kNoSuchBucket) && everywhere) {
    Status gone = co_await withdraw(name, deadline);
    (void)gone;
  }
  if (!row) co_return std::unexpected<Error>(std::move(row).error());
  if (row->available() && (!everywhere || everywhere->generation() < row->generation())) {
    Status told = co_await publish(name, *row, deadline);
    (void)told;  // the next look tells again
  }
  auto it = known_.find(name);
  if (it == known_.end())
    co_return fail(ErrorCode::kUnavailable, "the bucket was modified concurrently");
  co_return it->second.state;
}

BucketRef BucketDirectory::expired(const std::string& name) const {
  if (!registers_.shortcuts()) return nullptr;
  const auto it = known_.find(name);
  if (it == known_.end() || runtime_.clock.now() - it->second.read < kKnownFor) return nullptr;
  const BucketRef& state = it->second.state;
  return state->space.available || state->deleting || state->import.closed ? nullptr : state;
}

Task<bool> BucketDirectory::is_current_at_site(BucketRef state) {
  SiteShortcuts* const site = registers_.shortcuts();
  if (!site) co_return false;
  const std::optional<std::string> stored =
      co_await site->guess(bucket_key(state->name, topology_.layout()->current.partitions()));
  rows::BucketRow row;
  co_return stored&& row.ParseFromString(*stored) && describes(row, *state);
}

std::optional<rows::BucketRow> BucketDirectory::published(const std::string& name) const {
  std::optional<rows::BucketRow> row;
  if (!control_) return row;
  auto stored = control_->get(kPublished, name);
  if (!stored || !row.emplace().ParseFromString(*stored)) return std::nullopt;
  return row;
}

std::vector<BucketRef> BucketDirectory::all_published() const {
  std::vector<BucketRef> all;
  if (!control_) return all;
  for (const auto& [name, stored] : control_->list(kPublished))
    if (rows::BucketRow row; row.ParseFromString(stored))
      all.push_back(bucket_from_row(name, row, topology_.layout()->current.partitions()));
  return all;
}

Task<Status> BucketDirectory::publish(std::string name, rows::BucketRow row, TimePoint deadline) {
  if (!control_) co_return Status();
  co_return co_await control_->put(kPublished, std::move(name), sorted_bytes(row), deadline);
}

Task<Status> BucketDirectory::withdraw(std::string name, TimePoint deadline) {
  if (!control_) co_return Status();
  co_return co_await control_->remove(kPublished, std::move(name), deadline);
}

}  // namespace covey
