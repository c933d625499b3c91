#include "tests/sim/cluster/old_line.h"

#include <algorithm>
#include <utility>

namespace covey::sim {
namespace {

using namespace std::chrono_literals;

constexpr Duration kOldAwayMax = 15s;
constexpr Duration kOldStallMax = 5s;
constexpr Duration kOldCalmDelay = 20ms;
constexpr size_t kOldPiecesMax = 4;  // in which a body comes, about

std::unexpected<Error> no_old_bucket() { return fail(ErrorCode::kNoSuchBucket, "no such bucket"); }

KeptVersion hidden_version() { return {.etag = "hidden"}; }

rows::HeadRow tags_and_lock_of(const KeptVersion& version) {
  rows::HeadRow row;
  if (!version.tag.empty()) (*row.mutable_tags())["t"] = version.tag;
  if (!version.lock.empty()) *row.mutable_lock() = to_message(version.lock);
  return row;
}

// Without `versions`, as a listing of objects shows it.
OldKey listed_key(const std::string& key, const KeptVersions& kept, bool versions, bool details) {
  OldKey listed{key, {}, {}};
  for (const KeptVersion& one : kept) {
    if (!versions && (one.marker || !listed.versions.empty())) break;
    OldVersion& version = listed.versions.emplace_back();
    if (versions && one.id != kOldNull) version.id = one.id;
    version.deletion = one.marker, version.modified = one.modified;
    if (one.marker) continue;
    version.size = one.size(), version.etag = one.etag, version.storage_class = "STANDARD";
    if (!details) continue;
    version.tags_and_lock = tags_and_lock_hash(tags_and_lock_of(one));
    version.details = fmt::format("{} {} {}", one.write, one.tag,
                                  hex_encode(to_message(one.lock).SerializeAsString()));
  }
  return listed;
}

}  // namespace

class OldLine::Changes final : public OldChanges {
 public:
  Changes(OldLine& line, const Incarnation& from, Event& interrupted)
      : line_(line), from_(from), interrupted_(interrupted) {
    line_.followers_.push_back(this);
  }
  ~Changes() override { std::erase(line_.followers_, this); }

  Task<Result<std::vector<Change>>> next() override {
    SimLoop& loop = line_.world_.loop;
    if (untold.empty()) (void)co_await interrupted_.wait_until(loop, loop.after(line_.up_to(1s)));
    const Status came = co_await line_.travel(from_, interrupted_);
    if (!came) broken_ = came;
    if (line_.strikes(0.5)) broken_ = fail(ErrorCode::kUnavailable, "the stream broke");
    CO_TRY_STATUS(Status(broken_));
    co_return std::exchange(untold, {});
  }

  bool is_reliable() const override { return !line_.drops_changes_; }

  std::vector<Change> untold;

 private:
  OldLine& line_;
  const Incarnation& from_;
  Event& interrupted_;
  Status broken_;
};

class OldLine::Body final : public BodyReader {
 public:
  Body(OldLine& line, const Incarnation& from, Event& interrupted, std::string bytes)
      : line_(line), from_(from), interrupted_(interrupted), bytes_(std::move(bytes)) {}

  Task<Result<Blob>> next() override {
    if (at_ == bytes_.size()) co_return Blob();
    SimLoop& loop = line_.world_.loop;
    const Duration delay = line_.up_to(line_.calm_ ? kOldCalmDelay : line_.piece_delay_max_);
    (void)co_await interrupted_.wait_until(loop, loop.after(delay));
    CO_TRY_STATUS(co_await line_.travel(from_, interrupted_));
    if (line_.strikes(1)) co_return fail(ErrorCode::kUnavailable, "the body was cut off");
    const size_t wanted = 1 + line_.rng_.below(1 + 2 * bytes_.size() / kOldPiecesMax);
    const size_t take = std::min({wanted, bytes_.size() - at_, size_t{kBlockBytes}});
    at_ += take;
    co_return Blob::own(bytes_.substr(at_ - take, take));
  }

 private:
  OldLine& line_;
  const Incarnation& from_;
  Event& interrupted_;
  const std::string bytes_;
  size_t at_ = 0;
};

class OldLine::Client final : public OldStore {
 public:
  Client(OldLine& line, Incarnation& from) : line_(line), from_(from) {}

  Task<Result<std::vector<OldBucket>>> buckets() override {
    CO_TRY_STATUS(co_await travel());
    std::vector<OldBucket> all;
    for (const auto& [name, bucket] : line_.old_.all()) all.push_back({name, bucket.created});
    CO_TRY_STATUS(co_await travel());
    co_return all;
  }

  Task<Result<OldSettings>> settings(std::string name) override {
    CO_TRY(const KeptBucket* bucket, co_await reach(name));
    OldSettings all;
    if (bucket->versioning != Versioning::kNever)
      all["versioning"] = versioning_name(bucket->versioning);
    if (bucket->lock) all["object-lock"] = "Enabled";
    CO_TRY_STATUS(co_await travel());
    co_return all;
  }

  Task<Status> bring_users() override { return travel(); }

  Task<Result<OldPage>> list(std::string name, bool versions, std::string cursor,
                             size_t entries) override {
    CO_TRY(const KeptBucket* bucket, co_await reach(name));
    const size_t page_keys = entries == kOldPageEntries ? line_.knobs_.page_keys : 1 + entries % 4;
    std::map<std::string, KeptVersions> keys = bucket->keys;
    if (versions && line_.shows_hidden(name, Evidence::kOtherListing))
      keys[kHiddenKey].push_back(hidden_version());
    std::map<std::string, OldKey> left;  // by the cursor that follows it
    for (const auto& [key, kept] : keys) {
      const std::string place = line_.knobs_.unsorted ? std::string(key.rbegin(), key.rend()) : key;
      OldKey listed = listed_key(key, kept, versions, line_.knobs_.details);
      if (place > cursor && !listed.versions.empty()) left[place] = std::move(listed);
    }
    OldPage page;
    for (auto& [place, listed] : left) {
      page.keys.push_back(std::move(listed));
      if (page.keys.size() == page_keys) page.next = place;
      if (!page.next.empty()) break;
    }
    CO_TRY_STATUS(co_await travel());
    co_return page;
  }

  Task<Result<OldCount>> count(std::string name) override {
    CO_TRY(const KeptBucket* bucket, co_await reach(name));
    OldCount count;
    count.keys = bucket->keys.size() + line_.shows_hidden(name, Evidence::kCount);
    for (const auto& [key, kept] : bucket->keys)
      for (const KeptVersion& one : kept) count.objects += !one.marker;
    CO_TRY_STATUS(co_await travel());
    co_return count;
  }

  Task<Result<OldKey>> look_up(std::string name, bool versions, std::string key) override {
    CO_TRY(const KeptBucket* bucket, co_await reach(name));
    OldKey listed{key, {}, {}};
    if (bucket->keys.contains(key))
      listed = listed_key(key, bucket->keys.at(key), versions, line_.knobs_.details);
    CO_TRY_STATUS(co_await travel());
    co_return listed;
  }

  Task<Result<OldObject>> describe(OldName name, bool with_body) override {
    CO_TRY(const KeptVersion version, co_await ask(name));
    OldObject object;
    object.row = tags_and_lock_of(version);
    (*object.row.mutable_user_metadata())["w"] = std::to_string(version.write);
    (*object.row.mutable_headers())["content-type"] = fmt::format("text/{}", version.write);
    if (version.multipart) object.row.set_parts(static_cast<uint32_t>(version.body.size()));
    CHECK(!with_body || version.size() <= kInlineBytesMax);
    if (with_body) object.body = version.bytes(0, version.size());
    if (name.key != kHiddenKey) co_await line_.on_describe(from_, std::move(name));
    co_return object;
  }

  Task<Result<std::unique_ptr<BodyReader>>> open(OldName name, uint64_t first,
                                                 uint64_t length) override {
    CO_TRY(const KeptVersion version, co_await ask(name));
    CHECK(length > 0 && first + length <= version.size());
    line_.world_.trace.line("old store: n{} reads {} bytes of write {} from {} on", from_.number(),
                            length, version.write, first);
    ++line_.world_.counts.old_reads;
    std::unique_ptr<BodyReader> body =
        std::make_unique<Body>(line_, from_, interrupted_, version.bytes(first, length));
    co_return body;
  }

  Task<Result<std::vector<uint64_t>>> part_sizes(OldName name, uint32_t parts) override {
    CO_TRY(const KeptVersion version, co_await ask(name));
    CHECK(version.multipart && parts == version.body.size());
    std::vector<uint64_t> sizes;
    for (const Chunk& part : version.body)
      if (line_.knobs_.part_sizes) sizes.push_back(part.bytes);
    co_return sizes;
  }

  Task<Result<std::unique_ptr<OldChanges>>> follow() override {
    CO_TRY_STATUS(co_await travel());
    if (!line_.knobs_.follow) co_return fail(ErrorCode::kNotImplemented, "it tells no changes");
    std::unique_ptr<OldChanges> changes = std::make_unique<Changes>(line_, from_, interrupted_);
    co_return changes;
  }

  void interrupt() override { interrupted_.set(); }

 private:
  Task<Status> travel() { return line_.travel(from_, interrupted_); }
  Task<Result<const KeptBucket*>> reach(std::string name) {
    CO_TRY_STATUS(co_await travel());
    if (!line_.old_.all().contains(name)) co_return no_old_bucket();
    co_return &line_.old_.all().at(name);
  }
  Task<Result<KeptVersion>> ask(OldName name) {
    CO_TRY_STATUS(co_await travel());
    Result<KeptVersion> version = line_.find(name);
    CO_TRY_STATUS(co_await travel());
    co_return version;
  }

  OldLine& line_;
  Incarnation& from_;
  Event interrupted_;
};

OldLine::OldLine(World& world, OldBuckets& old, SimRng rng)
    : world_(world),
      knobs_(world.knobs.import),
      old_(old),
      rng_(rng),
      delay_max_(rng_.chance(0.7) ? kOldCalmDelay : 200ms),
      piece_delay_max_(rng_.chance(0.4) ? kOldCalmDelay : 800ms),
      trouble_(0.015 * static_cast<double>(rng_.below(4))),
      drops_changes_(rng_.chance(0.3)) {
  if (rng_.chance(0.3)) evidence_ = rng_.chance(0.5) ? Evidence::kOtherListing : Evidence::kCount;
  old_.on_change = [this](const OldChanges::Change& change) {
    if (drops_changes_ && rng_.chance(0.5)) return;
    for (Changes* follower : followers_) follower->untold.push_back(change);
  };
}

std::unique_ptr<OldStore> OldLine::store_of(Incarnation& from) {
  return std::make_unique<Client>(*this, from);
}

Duration OldLine::up_to(Duration most) {
  return Duration(1 + static_cast<int64_t>(rng_.below(static_cast<uint64_t>(most.count()))));
}

Task<Status> OldLine::travel(const Incarnation& from, Event& interrupted) {
  SimLoop& loop = world_.loop;
  const Duration delay = up_to(strikes(0.2) ? kOldStallMax : calm_ ? kOldCalmDelay : delay_max_);
  (void)co_await interrupted.wait_until(loop, loop.after(delay));
  co_await loop.yield();  // never inside of interrupt()
  if (interrupted.is_set()) co_return fail(ErrorCode::kCancelled);
  if (from.dead()) co_return fail(ErrorCode::kUnavailable, "the process has died");
  if (loop.now() >= away_until_ && strikes(0.03)) away_until_ = loop.after(up_to(kOldAwayMax));
  if (off_ || (!calm_ && loop.now() < away_until_))
    co_return fail(ErrorCode::kUnavailable, "the old store is away");
  if (strikes(0.2)) co_return fail(ErrorCode::kTimeout, "the old store does not answer");
  co_return Status();
}

Result<KeptVersion> OldLine::find(const OldName& name) {
  const auto bucket = old_.all().find(name.bucket);
  if (bucket == old_.all().end()) return no_old_bucket();
  if (world_.loop.now() >= refused_until_ && strikes(0.3))
    refused_key_ = name.key, refused_until_ = world_.loop.after(up_to(kOldAwayMax));
  if (!calm_ && world_.loop.now() < refused_until_ && name.key == refused_key_)
    return fail(ErrorCode::kInvalid, kOldRefusal);
  if (name.key == kHiddenKey && evidence_ != Evidence::kNone) return hidden_version();
  if (const auto key = bucket->second.keys.find(name.key); key != bucket->second.keys.end()) {
    for (const KeptVersion& one : key->second) {
      if (!name.version.empty() && one.id != name.version) continue;
      if (!one.marker && one.etag == name.etag) return one;
      break;
    }
  }
  return fail(ErrorCode::kStale, "the version is not there");
}

}  // namespace covey::sim
