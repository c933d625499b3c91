#include "features/import/core/check.h"

#include <fmt/core.h>

#include <algorithm>
#include <map>
#include <set>
#include <span>

#include "base/core/human.h"
#include "features/import/core/key_pairs.h"
#include "features/import/core/term.h"

namespace covey {
namespace {

constexpr size_t kCheckKeysAtOnce = 16, kSamplesPerPage = 16;
constexpr uint64_t kSampleBytes = 256 * kKiB;
// A step of Depth::kAll begins no more comparisons after this, since a page can take hours.
constexpr Duration kDetailsOfStepWithin = std::chrono::seconds(10);
// What differs may be on its way, in either direction.
constexpr int kCheckLooksMax = 4;
constexpr Duration kLookAgainAfter = std::chrono::seconds(1);
// Primes below kOldPageEntries, so that the pages of the three listings end at different keys.
constexpr size_t kCheckPageEntries = 887, kCrossCheckPageEntries = 769;

using Depth = ImportCheck::Depth;
using Risk = ImportCheck::Risk;
using Differences = std::vector<ImportCheck::Difference>;

// Where a check stands, and what it has found in that bucket so far.
struct CheckCursor {
  enum Stage : uint8_t { kSettings, kListing, kOtherListing };
  std::string bucket;
  uint8_t stage = kSettings;
  bool versions = false;   // the bucket has versions in the old store
  std::string page;        // PairedPage::next
  OldCount found;          // in the old store, by kListing
  uint64_t sent_back = 0;  // keys whose current version there was written by the way back
  // Current objects of the old store that are not here, by kListing and by kOtherListing.
  uint64_t missing = 0, missing_in_other = 0;
  // Depth::kAll has compared the details on this page up to this version. Empty: of none.
  std::string details_key;
  uint64_t details_order = 0;

  std::string text() const {
    std::string bytes;
    Writer w(bytes);
    w.bytes(bucket), w.u8(stage), w.u8(versions ? 1 : 0), w.bytes(page);
    for (const uint64_t number : {found.keys, found.objects, sent_back, missing, missing_in_other})
      w.varint(number);
    w.bytes(details_key), w.varint(details_order);
    return bytes;
  }
  static Result<CheckCursor> parse(std::string_view text) {
    CheckCursor at;
    if (text.empty()) return at;
    Reader r(text);
    at.bucket = r.bytes(), at.stage = r.u8(), at.versions = r.u8() != 0, at.page = r.bytes();
    for (uint64_t* number :
         {&at.found.keys, &at.found.objects, &at.sent_back, &at.missing, &at.missing_in_other})
      *number = r.varint();
    at.details_key = r.bytes(), at.details_order = r.varint();
    if (!r.done() || at.stage > kOtherListing)
      return fail(ErrorCode::kInvalid, "invalid check cursor");
    return at;
  }
};

bool has_opened(const CheckedImport& import) {
  return import.status.state.phase() > rows::ImportState::FOLLOWING;
}

std::string shown_old_id(const OldVersion& version) {
  return version.id.empty() ? "null" : version.id;
}

std::string refused_there(const Error& error) {
  return "cannot be compared because the source store rejected the request: " + error.message;
}

const char* what_differs(const ListedVersion& here, const OldVersion& there) {
  if (here.deletion != there.deletion)
    return "the version is a delete marker in only one of the stores";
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

// The versions with a body that both sides list alike, by key and order.
std::vector<const ListedVersion*> common_objects(const std::vector<KeyPair>& pairs,
                                                 bool with_details) {
  std::vector<const ListedVersion*> common;
  for (const KeyPair& pair : pairs) {
    std::map<VersionId, const OldVersion*> theirs;
    for (const OldVersion& there : pair.there.versions) theirs[imported_id(there)] = &there;
    for (const ListedVersion& here : pair.here) {
      const auto there = theirs.find(here.id);
      if (here.deletion || there == theirs.end()) continue;
      if (!with_details || here.imported.starts_with(listing_hash(*there->second)))
        common.push_back(&here);
    }
  }
  std::ranges::sort(common, {},
                    [](const ListedVersion* one) { return std::tie(one->object.key, one->order); });
  return common;
}

bool is_same_object(const OldVersion& a, const OldVersion& b) {
  return !a.deletion && !b.deletion && a.size == b.size && a.etag == b.etag;
}

// Whether the key has a current object in the old store, and no version here has its size and ETag.
bool lacks_current(const KeyPair& pair) {
  if (pair.there.versions.empty() || pair.there.versions[0].deletion) return false;
  const OldVersion& there = pair.there.versions[0];
  return std::ranges::none_of(pair.here, [&](const ListedVersion& here) {
    return !here.deletion && here.object.size == there.size && here.object.etag == there.etag;
  });
}

bool is_known_there(const KeyPair& pair) {
  return !pair.there.versions.empty() || !pair.there.refused.empty();
}

bool has_risk(const Differences& found) {
  return std::ranges::any_of(found, [](const auto& one) { return one.risk != Risk::kNone; });
}

// `changed`: clients have written the key here. Then the way back has added versions there, and may
// have replaced "null".
Differences compare_versions(const KeyPair& pair, const std::vector<VersionId>& removed,
                             bool changed) {
  Differences found;
  auto add = [&](std::string id, std::string what, Risk risk) {
    found.push_back({{}, pair.there.key, std::move(id), std::move(what), risk});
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
    if (here) add(shown_old_id(there), what_differs(*here.mapped(), there), Risk::kLoss);
    if (!here) add(shown_old_id(there), "missing from this cluster", Risk::kMissing);
  }
  for (const auto& [id, version] : unmatched)
    if (!changed || id != "null") add(id, "missing from the source store", Risk::kNone);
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
  // Everything outlives it. It adds what it finds to `at` and to `result`.
  PageCheck(const CheckedImport& import, const BucketPair& bucket, CheckCursor& at,
            ImportCheck& result)
      : import_(import), bucket_(bucket), at_(at), result_(result) {}

  // A page of the listing that shows all that the bucket has. False: the next step has to go on
  // with the same page.
  Task<Result<bool>> compare(std::vector<KeyPair> pairs) {
    std::vector<const ListedVersion*> common = common_objects(pairs, !has_opened(import_));
    if (import_.depth == Depth::kAll) {
      CO_TRY(const bool whole, co_await compare_rest(common));
      if (!whole) co_return false;
    } else {
      CO_TRY_STATUS(co_await compare_sample(std::move(common)));
    }
    std::vector<Suspect> suspects;
    for (const KeyPair& pair : pairs) {
      const auto imported = static_cast<size_t>(
          std::ranges::count_if(pair.here, [](const auto& one) { return !one.imported.empty(); }));
      result_.versions += std::max(pair.here.size(), pair.there.versions.size());
      result_.old_versions += std::max(imported, pair.there.versions.size());
      count(pair);
      if (!pair.there.refused.empty() && pair.here.empty()) {
        add({{}, pair.there.key, {}, pair.there.refused});
      } else if (!lists_the_same(pair, !has_opened(import_))) {
        Suspect& suspect = suspects.emplace_back();
        suspect.key = pair.there.key, suspect.counted = is_known_there(pair);
        suspect.lacks_current = lacks_current(pair);
      }
    }
    CO_TRY_STATUS(co_await judge_all(suspects));
    for (Suspect& suspect : suspects) {
      at_.missing += suspect.lacks_current && has_risk(suspect.found);
      for (ImportCheck::Difference& one : suspect.found) add(std::move(one));
    }
    co_return true;
  }

  // A page of the other call: current objects of a bucket with versions, and the other way round.
  Task<Status> cross_check(std::vector<KeyPair> pairs) {
    std::vector<Suspect> suspects;
    for (const KeyPair& pair : pairs) {
      if (!lacks_current(pair)) continue;
      Suspect& suspect = suspects.emplace_back();
      suspect.key = pair.there.key, suspect.witness = pair.there.versions[0];
    }
    CO_TRY_STATUS(co_await judge_all(suspects));
    for (Suspect& suspect : suspects) {
      at_.missing_in_other += has_risk(suspect.found);
      // The first listing may have named this key already. Then only the numbers are compared.
      if (at_.missing > 0) continue;
      for (ImportCheck::Difference& one : suspect.found)
        if (std::exchange(one.risk, Risk::kLoss) != Risk::kNone) add(std::move(one));
    }
    co_return Status();
  }

 private:
  struct Suspect {
    std::string key;
    bool counted = true;  // in CheckCursor::found
    bool lacks_current = false;
    std::optional<OldVersion> witness;  // the current object, as the other call has listed it
    std::optional<std::string> seen;    // of the side that takes the writes
    Differences found;
  };
  TimePoint soon() const { return import_.runtime.clock.after(kImportCallWithin); }
  void add(ImportCheck::Difference difference) {
    difference.bucket = bucket_.here->name;
    result_.differences.push_back(std::move(difference));
  }
  void count(const KeyPair& pair) {
    if (!is_known_there(pair)) return;
    ++at_.found.keys;
    for (const OldVersion& version : pair.there.versions) at_.found.objects += !version.deletion;
    if (pair.here.empty() || !pair.here[0].imported.empty() || pair.there.versions.empty()) return;
    at_.sent_back += pair.there.versions[0].modified.ms >= import_.status.state.opened_ms();
  }

  // Only those stay that differ at each look.
  Task<Status> judge_all(std::vector<Suspect>& suspects) {
    for (int look = 0; look < kCheckLooksMax && !suspects.empty(); ++look) {
      if (look > 0) co_await import_.runtime.clock.sleep(kLookAgainAfter);
      auto one = [&](size_t i) { return judge(suspects[i]); };
      CO_TRY_STATUS(
          co_await for_each_at_once(import_.runtime.loop, suspects.size(), kCheckKeysAtOnce, one));
      std::erase_if(suspects, [](const Suspect& suspect) { return suspect.found.empty(); });
    }
    co_return Status();
  }

  Task<Status> judge(Suspect& suspect) {
    CO_TRY(KeyPair pair, co_await look_up_pair(bucket_, suspect.key));
    if (!std::exchange(suspect.counted, true)) count(pair);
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
    // A key that the old store refuses has no versions that could be compared.
    std::string what = pair.there.refused;
    if (what.empty()) suspect.found = compare_versions(pair, removed, changed);
    if (what.empty() && !opened && suspect.found.empty() && !lists_the_same(pair, true))
      what = "the tags, locks or version order differ";
    if (what.empty() && changed && !import_.status.import->no_way_back()) {
      CO_TRY(what, co_await compare_current(pair));
    }
    const Risk risk = opened && (changed || !pair.here.empty()) ? Risk::kNone : Risk::kLoss;
    if (!what.empty()) suspect.found.push_back({{}, suspect.key, {}, std::move(what), risk});
    if (!suspect.witness || changed || has_risk(suspect.found)) co_return Status();
    co_return co_await judge_witness(suspect, pair);
  }

  // A look-up is a listing too, and may hide the same object. A read of it decides.
  Task<Status> judge_witness(Suspect& suspect, const KeyPair& pair) {
    const auto is_witness = [&](const auto& one) { return is_same_object(one, *suspect.witness); };
    if (std::ranges::any_of(pair.there.versions, is_witness)) co_return Status();
    OldName name{bucket_.here->name, suspect.key, "", suspect.witness->etag, suspect.witness->size};
    const Result<OldObject> read = co_await import_.old.describe(std::move(name), false);
    if (read.is(ErrorCode::kStale)) co_return Status();
    if (!read && !read.is(ErrorCode::kInvalid)) co_return std::unexpected(read.error());
    suspect.found.push_back(
        {{},
         suspect.key,
         {},
         "missing from this cluster and omitted from one of the source store's listings"});
    co_return Status();
  }

  Task<Result<std::string>> compare_current(const KeyPair& pair) {
    const bool here = !pair.here.empty() && !pair.here[0].deletion;
    const bool there = !pair.there.versions.empty() && !pair.there.versions[0].deletion;
    if (!here)
      co_return there ? "deleted in this cluster but still present in the source store" : "";
    if (!there) co_return "written to this cluster but missing from the source store";
    const OldVersion& theirs = pair.there.versions[0];
    const char* other = "written to this cluster, but the source store has a different object";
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
    if (!got) co_return std::unexpected(got.error());
    if (got->refused || got->info.version != version.version) co_return "";
    const Result<std::string> ours = co_await read_all(std::move(got->body));
    if (ours.is(ErrorCode::kCorrupt)) co_return differs;
    if (!ours) co_return std::unexpected(ours.error());
    auto stream = co_await import_.old.open(std::move(name), first, length);
    if (stream.is(ErrorCode::kStale)) co_return "";
    if (stream.is(ErrorCode::kInvalid)) co_return refused_there(stream.error());
    if (!stream) co_return std::unexpected(stream.error());
    CO_TRY(const std::string theirs, co_await read_all(std::move(*stream)));
    co_return *ours == theirs ? "" : differs;
  }

  Task<Status> compare_sample(std::vector<const ListedVersion*> versions) {
    const size_t count =
        import_.depth == Depth::kSample ? std::min(versions.size(), kSamplesPerPage) : 0;
    for (size_t i = 0; i < count; ++i)
      std::swap(versions[i], versions[i + import_.runtime.rng.below(versions.size() - i)]);
    result_.unsampled += versions.size() - count;
    auto one = [&](size_t i) { return compare_details(*versions[i]); };
    co_return co_await for_each_at_once(import_.runtime.loop, count, kCheckKeysAtOnce, one);
  }

  // The details of the versions behind the cursor. False: the step's time has ended before.
  Task<Result<bool>> compare_rest(std::span<const ListedVersion* const> versions) {
    const auto is_done = [this](const ListedVersion* one) {
      return std::tie(one->object.key, one->order) <= std::tie(at_.details_key, at_.details_order);
    };
    versions = {std::ranges::partition_point(versions, is_done), versions.end()};
    const TimePoint end = import_.runtime.clock.after(kDetailsOfStepWithin);
    while (!versions.empty()) {
      if (import_.runtime.clock.now() >= end) co_return false;
      const size_t count = std::min(versions.size(), kCheckKeysAtOnce);
      auto one = [&](size_t i) { return compare_details(*versions[i]); };
      CO_TRY_STATUS(co_await for_each_at_once(import_.runtime.loop, count, count, one));
      at_.details_key = versions[count - 1]->object.key;
      at_.details_order = versions[count - 1]->order;
      versions = versions.subspan(count);
    }
    at_.details_key.clear(), at_.details_order = 0;
    co_return true;
  }

  Task<Status> compare_details(const ListedVersion& version) {
    const std::string& key = version.object.key;
    std::string what;
    bool described = false;
    for (int look = 0; look < kCheckLooksMax; ++look) {
      if (look > 0) co_await import_.runtime.clock.sleep(kLookAgainAfter);
      CO_TRY(const VersionOrGrave now,
             co_await import_.store.linked().find(bucket_.here, key, version.order, soon()));
      if (!now.version || id_of(*now.version) != version.id.view()) co_return Status();
      const OldName name = old_name(*bucket_.here, key, *now.version);
      const Result<OldObject> there = co_await import_.old.describe(name, false);
      if (there.is(ErrorCode::kStale)) co_return Status();
      if (!there && !there.is(ErrorCode::kInvalid)) co_return std::unexpected(there.error());
      what = there ? "the metadata, tags or locks differ" : refused_there(there.error());
      if (!there) continue;
      // Clients may have changed its tags or locks here. The way back brings only some of that.
      const bool changed_here = !now.version->imported().ends_with(details_hash(*now.version));
      described = !changed_here;
      if (!changed_here && !now.version->imported().ends_with(details_hash(there->row))) continue;
      CO_TRY(what, co_await compare_bytes(version, name, "the data differs"));
      if (!version.far) ++result_.bodies;
      break;
    }
    result_.details += described;
    if (!what.empty()) add({{}, key, version.version_id, std::move(what)});
    co_return Status();
  }

  const CheckedImport& import_;
  const BucketPair& bucket_;
  CheckCursor& at_;
  ImportCheck& result_;
};

struct CheckedBucket {
  BucketRef here;          // null: the import has no such bucket here
  WallTime created_there;  // of such a bucket
};

// The buckets that either side has, by name.
Task<Result<std::map<std::string, CheckedBucket>>> buckets_to_check(const CheckedImport& import) {
  std::map<std::string, CheckedBucket> all;
  CO_TRY(const std::vector<OldBucket> theirs, co_await import.old.buckets());
  for (const OldBucket& bucket : theirs)
    if (is_wanted(*import.status.import, bucket.name))
      all[bucket.name].created_there = bucket.created;
  CO_TRY(const std::vector<BucketRef> ours,
         co_await import.store.buckets().all(import.runtime.clock.after(kImportCallWithin)));
  for (const BucketRef& bucket : ours)
    if (bucket->import.id == import.status.import->id()) all[bucket->name].here = bucket;
  co_return all;
}

// At most so many objects were removed or replaced in the old store by the way back.
Task<uint64_t> removed_by_way_back(const CheckedImport& import, const CheckCursor& at) {
  if (!import.links) co_return 0;
  const Links::Reports reports =
      co_await import.links->reports(import.runtime.clock.after(kImportCallWithin));
  uint64_t sent = 0;
  for (const rows::LinkReport& report : reports.all)
    if (report.link() == kImportName && report.bucket() == at.bucket) sent += report.sent();
  co_return sent - std::min(sent, at.sent_back);
}

// What the numbers say against the first listing of a bucket. Empty: nothing.
Task<Result<std::string>> doubt_of_counts(const CheckedImport& import, const CheckCursor& at) {
  if (at.missing_in_other > at.missing && at.missing == 0) co_return "";  // the keys are named
  if (at.missing_in_other > at.missing)
    co_return fmt::format(
        "a second listing of the source store shows {} missing from this cluster; copy the other "
        "missing objects, then run the check again to list these keys",
        human_count(at.missing_in_other - at.missing, "more object"));
  CO_TRY(const OldCount count, co_await import.old.count(at.bucket));
  const bool by_keys = count.keys > at.found.keys;
  const uint64_t counted = by_keys ? count.keys : count.objects;
  const uint64_t listed = by_keys ? at.found.keys : at.found.objects;
  if (counted <= listed) co_return "";
  // The count may be older than a removal, and a key may be written behind the listing's cursor.
  const uint64_t excused = co_await removed_by_way_back(import, at);
  if (counted - listed <= excused) co_return "";
  co_return fmt::format(
      "the source store reports {} in this bucket but lists only {}. Either its listing is "
      "incomplete or its count is out of date; see \"Hidden objects\" in docs/guide/migration.md",
      human_count(counted, by_keys ? "key" : "version"), listed);
}

// One page of the bucket. False: it was the last.
Task<Result<bool>> check_page(const CheckedImport& import, BucketRef here, CheckCursor& at,
                              ImportCheck& result) {
  const BucketPair bucket{import.runtime.clock, import.store, import.old,
                          OpenBucket(here),     at.versions,  kCheckPageEntries};
  PageCheck check(import, bucket, at, result);
  if (at.stage == CheckCursor::kListing) {
    CO_TRY(PairedPage page, co_await pair_page(bucket, at.page));
    CO_TRY(const bool whole, co_await check.compare(std::move(page.pairs)));
    if (!whole) co_return true;
    at.page = std::move(page.next);
    if (at.page.empty()) at.stage = CheckCursor::kOtherListing;
    co_return true;
  }
  BucketPair other = bucket;
  other.versions_there = !at.versions, other.page_entries = kCrossCheckPageEntries;
  Result<PairedPage> page = co_await pair_page(other, at.page);
  // Not every store has both calls, and not every key may use both.
  if (at.page.empty() && (page.is(ErrorCode::kNotImplemented) || page.is(ErrorCode::kInvalid)))
    page = PairedPage();
  if (!page) co_return std::unexpected(page.error());
  CO_TRY_STATUS(co_await check.cross_check(std::move(page->pairs)));
  at.page = std::move(page->next);
  if (!at.page.empty()) co_return true;
  CO_TRY(std::string doubt, co_await doubt_of_counts(import, at));
  if (!doubt.empty()) result.differences.push_back({at.bucket, {}, {}, std::move(doubt)});
  co_return false;
}

}  // namespace

Task<Result<ImportCheck>> check_import(const CheckedImport& import, std::string cursor) {
  CO_TRY(CheckCursor at, CheckCursor::parse(cursor));
  CO_TRY(const auto all, co_await buckets_to_check(import));
  ImportCheck result;
  const auto found = all.lower_bound(at.bucket);
  if (found == all.end()) co_return result;
  const auto& [name, bucket] = *found;
  if (std::next(found) != all.end()) result.next = CheckCursor{std::next(found)->first}.text();
  if (name != at.bucket) at = CheckCursor{name};
  if (!bucket.here) {
    // A bucket that came before the switch was deleted here by a client.
    const rows::ImportState& state = import.status.state;
    const bool came = state.failed() == 0 && bucket.created_there.ms < state.opened_ms();
    result.differences.push_back({name,
                                  {},
                                  {},
                                  "the bucket is missing from this cluster",
                                  came ? Risk::kNone : Risk::kLoss});
    co_return result;
  }
  if (at.stage == CheckCursor::kSettings) {
    const Result<OldSettings> settings = co_await import.old.settings(name);
    if (settings.is(ErrorCode::kNoSuchBucket)) {
      result.differences.push_back(
          {name, {}, {}, "the bucket is missing from the source store", Risk::kNone});
      co_return result;
    }
    if (!settings) co_return std::unexpected(settings.error());
    at.versions = settings->contains("versioning") || settings->contains("object-lock");
    at.stage = CheckCursor::kListing;
  }
  CO_TRY(const bool more, co_await check_page(import, bucket.here, at, result));
  if (more) result.next = at.text();
  co_return result;
}

}  // namespace covey
