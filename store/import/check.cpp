#include "store/import/check.h"

#include <algorithm>
#include <map>
#include <set>

#include "store/import/key_pairs.h"
#include "store/import/term.h"

namespace covey {
namespace {

constexpr size_t kCheckKeysAtOnce = 16, kSamplesPerPage = 16;
constexpr uint64_t kSampleBytes = 256 * kKiB;
// What differs may be on its way, in either direction.
constexpr int kCheckLooksMax = 4;
constexpr Duration kLookAgainAfter = std::chrono::seconds(1);

using Differences = std::vector<ImportCheck::Difference>;

bool has_opened(const CheckedImport& import) {
  return import.status.state.phase() > rows::ImportState::FOLLOWING;
}

std::string shown_old_id(const OldVersion& version) {
  return version.id.empty() ? "null" : version.id;
}

std::string refused_there(const Error& error) {
  return "it cannot be compared, since the old store refuses it: " + error.message;
}

const char* what_differs(const ListedVersion& here, const OldVersion& there) {
  if (here.deletion != there.deletion) return "it is a delete marker on one side only";
  if (here.object.size != there.size) return "the size differs";
  return here.object.etag != there.etag ? "the ETag differs" : "the date differs";
}

bool lists_the_same(const KeyPair& pair, bool with_details) {
  return std::equal(pair.here.begin(), pair.here.end(), pair.there.versions.begin(),
                    pair.there.versions.end(), [=](const ListedVersion& a, const OldVersion& b) {
                      return a.id == imported_id(b) &&
                             (!with_details || a.imported.starts_with(listing_hash(b)));
                    });
}

// `changed`: clients have written the key here. Then the way back has added versions there, and may
// have replaced "null".
Differences compare_versions(const KeyPair& pair, const std::vector<VersionId>& removed,
                             bool changed) {
  Differences found;
  auto add = [&](std::string id, std::string what) {
    found.push_back({{}, pair.there.key, std::move(id), std::move(what)});
  };
  std::map<std::string, const ListedVersion*> unmatched;
  for (const ListedVersion& version : pair.here)
    if (!version.imported.empty()) unmatched[version.version_id] = &version;
  bool below_imported = false;
  for (const OldVersion& there : pair.there.versions) {
    const VersionId id = imported_id(there);
    const auto here = unmatched.extract(shown_old_id(there));
    const bool same = here && here.mapped()->id == id;
    const bool was_removed = std::find(removed.begin(), removed.end(), id) != removed.end();
    below_imported = below_imported || same || was_removed;
    if (same || was_removed || (changed && (!below_imported || there.id.empty()))) continue;
    add(shown_old_id(there), here ? what_differs(*here.mapped(), there) : "it is missing here");
  }
  for (const auto& [id, version] : unmatched)
    if (!changed || id != "null") add(id, "it is missing in the old store");
  return found;
}

Task<Result<std::string>> read_all(std::unique_ptr<BodyReader> reader) {
  std::string bytes;
  while (bytes.size() <= kSampleBytes) {
    CO_TRY(const Blob piece, co_await reader->next());
    if (piece.empty()) break;
    bytes += piece.view();
  }
  co_return bytes;
}

class PageCheck {
 public:
  PageCheck(const CheckedImport& import, const BucketPair& bucket, ImportCheck& result)
      : import_(import), bucket_(bucket), result_(result) {}

  Task<Status> compare(std::vector<KeyPair> pairs) {
    std::vector<Suspect> suspects;
    std::vector<const ListedVersion*> samples;
    for (const KeyPair& pair : pairs) {
      result_.versions += std::max(pair.here.size(), pair.there.versions.size());
      if (!lists_the_same(pair, !has_opened(import_))) {
        suspects.push_back({pair.there.key, {}, {}});
        continue;
      }
      for (const ListedVersion& version : pair.here)
        if (!version.deletion) samples.push_back(&version);
    }
    const size_t count = std::min(samples.size(), kSamplesPerPage);
    for (size_t i = 0; i < count; ++i)
      std::swap(samples[i], samples[i + import_.runtime.rng.below(samples.size() - i)]);
    auto sample = [&](size_t i) { return compare_sample(*samples[i]); };
    CO_TRY_STATUS(co_await for_each_at_once(import_.runtime.loop, count, kCheckKeysAtOnce, sample));
    for (int look = 0; look < kCheckLooksMax && !suspects.empty(); ++look) {
      if (look > 0) co_await import_.runtime.clock.sleep(kLookAgainAfter);
      auto one = [&](size_t i) { return judge(suspects[i]); };
      CO_TRY_STATUS(
          co_await for_each_at_once(import_.runtime.loop, suspects.size(), kCheckKeysAtOnce, one));
      std::erase_if(suspects, [](const Suspect& suspect) { return suspect.found.empty(); });
    }
    for (Suspect& suspect : suspects)
      for (ImportCheck::Difference& one : suspect.found) add(std::move(one));
    co_return Status();
  }

 private:
  struct Suspect {
    std::string key;
    std::optional<std::string> seen;  // of the side that takes the writes
    Differences found;
  };
  TimePoint soon() const { return import_.runtime.clock.after(kImportCallWithin); }
  void add(ImportCheck::Difference difference) {
    difference.bucket = bucket_.here->name;
    result_.differences.push_back(std::move(difference));
  }

  Task<Status> judge(Suspect& suspect) {
    CO_TRY(const KeyPair pair, co_await look_up_pair(bucket_, suspect.key));
    const bool opened = has_opened(import_);
    std::string seen;
    for (const ListedVersion& version : pair.here) seen += opened ? version.id.view() : "";
    for (const OldVersion& version : pair.there.versions)
      seen += opened ? "" : listing_hash(version);
    // A key that is written all the time is never equal on both sides at one moment.
    const bool busy = suspect.seen && *suspect.seen != seen;
    suspect.seen = std::move(seen), suspect.found.clear();
    if (busy) co_return Status();
    std::vector<VersionId> removed;
    if (opened) {
      CO_TRY(removed,
             co_await import_.store.imported().removed_of_key(bucket_.here, suspect.key, soon()));
    }
    const bool changed = !removed.empty() ||
                         std::any_of(pair.here.begin(), pair.here.end(),
                                     [](const auto& version) { return version.imported.empty(); });
    suspect.found = compare_versions(pair, removed, changed);
    std::string what = pair.there.refused;
    if (!opened && suspect.found.empty() && !lists_the_same(pair, true))
      what = "the tags, the locks or the order of the versions differ";
    if (changed && !import_.status.import->no_way_back()) {
      CO_TRY(what, co_await compare_current(pair));
    }
    if (!what.empty()) suspect.found.push_back({{}, suspect.key, {}, std::move(what)});
    co_return Status();
  }

  Task<Result<std::string>> compare_current(const KeyPair& pair) {
    const bool here = !pair.here.empty() && !pair.here[0].deletion;
    const bool there = !pair.there.versions.empty() && !pair.there.versions[0].deletion;
    if (!here) co_return there ? "it was deleted here, but the old store has it" : "";
    if (!there) co_return "it was written here, but the old store lacks it";
    const OldVersion& theirs = pair.there.versions[0];
    const char* other = "it was written here, but the old store has another object";
    if (pair.here[0].object.size != theirs.size) co_return other;
    // The ETag also differs after an upload in other parts, and in a bucket that encrypts.
    if (pair.here[0].object.etag == theirs.etag) co_return "";
    OldName name{bucket_.here->name, pair.there.key, theirs.id, theirs.etag};
    co_return co_await compare_bytes(pair.here[0], std::move(name), other);
  }

  // What is wrong with a range that is drawn at random: `differs`, or that the old store refuses
  // it. Empty also if the version has gone meanwhile.
  Task<Result<std::string>> compare_bytes(const ListedVersion& version, OldName name,
                                          const char* differs) {
    const uint64_t length = std::min(version.object.size, kSampleBytes);
    if (length == 0 || version.far) co_return "";
    const uint64_t first = import_.runtime.rng.below(version.object.size - length + 1);
    GetRequest request;
    request.bucket = bucket_.here, request.key = version.object.key;
    request.version = version.version_id;
    request.range = RangeSpec{first, first + length - 1, std::nullopt};
    Result<GetResult> got = co_await import_.store.get(std::move(request), soon());
    if (got.is(ErrorCode::kNoSuchKey) || got.is(ErrorCode::kNoSuchVersion)) co_return "";
    if (got.is(ErrorCode::kCorrupt)) co_return differs;
    if (!got) co_return tl::unexpected(got.error());
    if (got->refused || got->info.version != version.version) co_return "";
    const Result<std::string> ours = co_await read_all(std::move(got->body));
    if (ours.is(ErrorCode::kCorrupt)) co_return differs;
    if (!ours) co_return tl::unexpected(ours.error());
    auto stream = co_await import_.old.open(std::move(name), first, length);
    if (stream.is(ErrorCode::kStale)) co_return "";
    if (stream.is(ErrorCode::kInvalid)) co_return refused_there(stream.error());
    if (!stream) co_return tl::unexpected(stream.error());
    CO_TRY(const std::string theirs, co_await read_all(std::move(*stream)));
    co_return *ours == theirs ? "" : differs;
  }

  Task<Status> compare_sample(const ListedVersion& version) {
    const std::string& key = version.object.key;
    std::string what;
    for (int look = 0; look < kCheckLooksMax; ++look) {
      if (look > 0) co_await import_.runtime.clock.sleep(kLookAgainAfter);
      CO_TRY(const VersionOrGrave now,
             co_await import_.store.linked().find(bucket_.here, key, version.order, soon()));
      if (!now.version || id_of(*now.version) != version.id.view()) co_return Status();
      const OldName name = old_name(*bucket_.here, key, *now.version);
      const Result<OldObject> there = co_await import_.old.describe(name, false);
      if (there.is(ErrorCode::kStale)) co_return Status();
      if (!there && !there.is(ErrorCode::kInvalid)) co_return tl::unexpected(there.error());
      what = there ? "the metadata, the tags or the locks differ" : refused_there(there.error());
      if (!there) continue;
      // Clients may have changed its tags or locks here. The way back brings only some of that.
      const bool changed_here = !now.version->imported().ends_with(details_hash(*now.version));
      if (!changed_here && !now.version->imported().ends_with(details_hash(there->row))) continue;
      CO_TRY(what, co_await compare_bytes(version, name, "the bytes differ"));
      if (!version.far) ++result_.bodies;
      break;
    }
    if (!what.empty()) add({{}, key, version.version_id, std::move(what)});
    co_return Status();
  }

  const CheckedImport& import_;
  const BucketPair& bucket_;
  ImportCheck& result_;
};

// The buckets that either side has, by name. Null: the import has no such bucket here.
Task<Result<std::map<std::string, BucketRef>>> buckets_to_check(const CheckedImport& import) {
  std::map<std::string, BucketRef> all;
  CO_TRY(const std::vector<OldBucket> theirs, co_await import.old.buckets());
  for (const OldBucket& bucket : theirs)
    if (is_wanted(*import.status.import, bucket.name)) all[bucket.name] = nullptr;
  CO_TRY(const std::vector<BucketRef> ours,
         co_await import.store.buckets().all(import.runtime.clock.after(kImportCallWithin)));
  for (const BucketRef& bucket : ours)
    if (bucket->import.id == import.status.import->id()) all[bucket->name] = bucket;
  co_return all;
}

}  // namespace

// The cursor is hexadecimal: a bucket's name, a slash, whether it has versions there, and the
// cursor of its pages.
Task<Result<ImportCheck>> check_import(const CheckedImport& import, std::string cursor) {
  const std::optional<std::string> raw = hex_decode(cursor);
  if (!raw) co_return fail(ErrorCode::kInvalid, "this is no cursor of a check");
  const size_t slash = std::min(raw->find('/'), raw->size());
  std::string within = raw->substr(std::min(slash + 1, raw->size()));
  CO_TRY(const auto all, co_await buckets_to_check(import));
  ImportCheck result;
  const auto at = all.lower_bound(raw->substr(0, slash));
  if (at == all.end()) co_return result;
  const auto& [name, here] = *at;
  if (std::next(at) != all.end()) result.next = hex_encode(std::next(at)->first);
  if (name != raw->substr(0, slash)) within.clear();
  if (within.empty() && here) {
    const Result<OldSettings> settings = co_await import.old.settings(name);
    if (!settings && !settings.is(ErrorCode::kNoSuchBucket))
      co_return tl::unexpected(settings.error());
    if (settings)
      within = settings->contains("versioning") || settings->contains("object-lock") ? "v" : "-";
  }
  if (!here || within.empty()) {
    result.differences.push_back(
        {name, {}, {}, here ? "the old store lacks the bucket" : "the bucket is missing here"});
    co_return result;
  }
  const BucketPair bucket{import.runtime.clock, import.store, import.old, OpenBucket(here),
                          within[0] == 'v'};
  CO_TRY(PairedPage page, co_await pair_page(bucket, within.substr(1)));
  if (!page.next.empty()) result.next = hex_encode(name + "/" + within[0] + page.next);
  PageCheck check(import, bucket, result);
  CO_TRY_STATUS(co_await check.compare(std::move(page.pairs)));
  co_return result;
}

}  // namespace covey
