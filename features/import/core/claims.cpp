#include "features/import/core/claims.h"

#include "base/core/seeded_bug.h"

namespace covey {
namespace {

constexpr size_t kBucketsAtOnce = 8, kDiscardsAtOnce = 16;
// Lifecycle rules would remove what the old store still has, and a quota might refuse it.
constexpr const char* kHeldBackSettings[] = {"lifecycle", "quota", kReplicationSetting};
constexpr const char* kSettingsOfOldStore[] = {"versioning", "object-lock", "lifecycle",  "policy",
                                               "tagging",    "cors",        "encryption", "quota"};

void take_settings(BucketClaims::SettingsMap& here, const OldSettings& there) {
  for (const std::string name : kSettingsOfOldStore) {
    const bool waits = name == "lifecycle" || name == "quota";
    const auto value = there.find(name);
    if (value != there.end()) {
      here[waits ? held_back(name) : name] = value->second;
    } else if (name != "versioning" && name != "object-lock") {  // no bucket loses its versions
      here.erase(waits ? held_back(name) : name);
    }
  }
}

Status check_term(const BucketImport& stored, const BucketImport& own) {
  if (stored.id != own.id)
    return fail(ErrorCode::kNoSuchBucket, "the bucket is no longer part of the import");
  if (stored.term > own.term && !SEEDED_BUG("import-unfenced"))
    return fail(ErrorCode::kCancelled, "another node has taken over the import");
  return {};
}

Task<Status> discard_listed(const ImportTerm& term, OpenBucket bucket, ListedVersion version) {
  Status gone = co_await term.store.imported().discard(std::move(bucket), version.object.key,
                                                       version.order, version.version, term.soon());
  // A client has changed it, or its body has come. The next walk sees what stands.
  if (gone.is(ErrorCode::kPreconditionFailed)) co_return Status();
  co_return gone;
}

}  // namespace

void forget_import(std::map<std::string, std::string>& settings) {
  settings.erase(kImportSetting);
  for (const char* name : kHeldBackSettings) settings.erase(held_back(name));
}

BucketImport BucketClaims::mark(bool closed) const {
  return {term_.import->id(), term_.ledger.state.term(), closed};
}

std::optional<OpenBucket> BucketClaims::find(const std::string& name) const {
  const auto known = buckets_.find(name);
  if (known == buckets_.end()) return std::nullopt;
  // Its writes mean something else in a bucket with versions.
  return OpenBucket(known->second,
                    [own = mark(true),
                     versions = known->second->has_versions()](const BucketState& now) -> Status {
                      TRY_STATUS(check_term(now.import, own));
                      if (now.has_versions() == versions || !now.import.closed) return {};
                      return fail(ErrorCode::kConflict,
                                  "the bucket's versioning state changed during the operation");
                    });
}

Task<Status> BucketClaims::for_each(std::function<Task<Status>(std::string)> work) {
  std::vector<std::string> names;
  for (const auto& [name, bucket] : buckets_) names.push_back(name);
  auto one = [&names, &work](size_t i) { return work(names[i]); };
  co_return co_await for_each_at_once(term_.runtime.loop, names.size(), kBucketsAtOnce, one);
}

Task<Status> BucketClaims::change(std::string name, Change change) {
  auto guarded = [own = mark(true), change = std::move(change)](SettingsMap& settings) -> Status {
    BucketImport stored = parse_bucket_import(settings[kImportSetting]);
    TRY_STATUS(check_term(stored, own));
    stored.term = own.term;
    settings[kImportSetting] = to_string(stored);
    change(settings);
    return {};
  };
  const Result<BucketRef> now =
      co_await term_.store.buckets().change_settings(name, std::move(guarded), term_.soon());
  if (!now && !now.is(ErrorCode::kNoSuchBucket)) {
    in_doubt_.insert(name);
    co_return std::unexpected(now.error());
  }
  in_doubt_.erase(name);
  if (!now || (*now)->import.id.empty()) {
    buckets_.erase(name);
    co_return Status();
  }
  BucketRef& known = buckets_[name];
  if (!known || known->has_versions() != (*now)->has_versions()) ++news_;
  known = *now;
  co_return Status();
}

Task<Status> BucketClaims::claim_all() {
  CO_TRY(const std::vector<BucketRef> all, co_await term_.store.buckets().all(term_.soon()));
  buckets_.clear();
  for (const BucketRef& bucket : all)
    if (bucket->import.id == term_.import->id()) buckets_[bucket->name] = bucket;
  auto claim = [this](std::string name) { return change(std::move(name), [](SettingsMap&) {}); };
  co_return co_await for_each(claim);
}

Task<Status> BucketClaims::follow_old_store() {
  CO_TRY(std::vector<OldBucket> theirs, co_await term_.old->buckets());
  std::erase_if(theirs,
                [this](const OldBucket& one) { return !is_wanted(*term_.import, one.name); });
  refused_.clear();
  auto follow = [this, &theirs](size_t i) { return follow_bucket(theirs[i]); };
  CO_TRY_STATUS(
      co_await for_each_at_once(term_.runtime.loop, theirs.size(), kBucketsAtOnce, follow));
  std::set<std::string> lost;
  for (const auto& [name, bucket] : buckets_) lost.insert(name);
  for (const OldBucket& one : theirs) lost.erase(one.name);
  for (const std::string& name : lost) {
    // A store that is starting may list too few buckets.
    const Result<OldPage> page = co_await term_.old->list(name, false, "", kOldPageEntries);
    if (page) continue;
    if (!page.is(ErrorCode::kNoSuchBucket)) co_return std::unexpected(page.error());
    CO_TRY_STATUS(co_await remove(name));
  }
  term_.ledger.state.set_buckets(static_cast<uint32_t>(buckets_.size()));
  co_return Status();
}

Task<Status> BucketClaims::follow_bucket(OldBucket there) {
  const Result<OldSettings> settings = co_await term_.old->settings(there.name);
  if (settings.is(ErrorCode::kInvalid)) refused_[there.name] = settings.error().message;
  if (settings.is(ErrorCode::kInvalid) || settings.is(ErrorCode::kNoSuchBucket)) co_return Status();
  if (!settings) co_return std::unexpected(settings.error());
  const auto known = buckets_.find(there.name);
  SettingsMap wanted = known == buckets_.end() ? SettingsMap() : known->second->settings;
  take_settings(wanted, *settings);
  if (known == buckets_.end()) co_return co_await create(std::move(there), std::move(wanted));
  if (wanted == known->second->settings && !in_doubt_.contains(there.name)) co_return Status();
  Change take = [&settings](SettingsMap& here) { take_settings(here, *settings); };
  co_return co_await change(there.name, std::move(take));
}

Task<Status> BucketClaims::create(OldBucket there, SettingsMap settings) {
  NewBucket bucket;
  bucket.name = there.name, bucket.owner = term_.import->owner(), bucket.created = there.created;
  bucket.settings = std::move(settings);
  bucket.settings[kImportSetting] = to_string(mark(true));
  bucket.settings[kImportedSetting] = "1";
  const Result<BucketRef> made =
      co_await term_.store.buckets().create(std::move(bucket), term_.soon());
  if (made) {
    buckets_[there.name] = *made, ++news_;
    co_return Status();
  }
  if (!made.is(ErrorCode::kBucketAlreadyExists) && !made.is(ErrorCode::kBucketAlreadyOwnedByYou))
    co_return std::unexpected(made.error());
  // An earlier try may have made it.
  Change nothing = [](SettingsMap&) {};
  CO_TRY_STATUS(co_await change(there.name, std::move(nothing)));
  if (!buckets_.contains(there.name))
    refused_[there.name] =
        "a bucket with this name already exists in this cluster; delete it to allow the import";
  co_return Status();
}

Task<Status> BucketClaims::set_closed(std::string name, bool closed) {
  return change(std::move(name), [text = to_string(mark(closed))](SettingsMap& settings) {
    settings[kImportSetting] = text;
  });
}

Task<Status> BucketClaims::use_held_back(std::string name) {
  return change(std::move(name), [](SettingsMap& settings) {
    for (const char* setting : kHeldBackSettings)
      if (auto waiting = settings.extract(held_back(setting)))
        settings[setting] = std::move(waiting.mapped());
  });
}

Task<Status> BucketClaims::discard_versions(std::string name, bool far_only) {
  const std::optional<OpenBucket> bucket = find(name);
  ListVersionsRequest request;
  // A removal moves other versions of its key, so the walk is repeated until it finds nothing.
  for (bool found = false; bucket;) {
    request.bucket = *bucket;
    auto page = co_await term_.store.list_versions(request, term_.soon());
    if (page.is(ErrorCode::kNoSuchBucket)) break;
    if (!page) co_return std::unexpected(page.error());
    std::erase_if(page->versions, [&](const ListedVersion& version) {
      if (far_only || version.far) return !version.far;
      // The way back may have replaced it in the old store.
      const bool last_copy =
          term_.ledger.state.opened_ms() != 0 && !version.latest && version.version_id == "null";
      return version.imported.empty() || last_copy;
    });
    auto discard = [&](size_t i) { return discard_listed(term_, *bucket, page->versions[i]); };
    CO_TRY_STATUS(co_await for_each_at_once(term_.runtime.loop, page->versions.size(),
                                            kDiscardsAtOnce, discard));
    CO_TRY_STATUS(co_await term_.sleep(Duration(0)));
    found = found || !page->versions.empty();
    request.key_marker = page->next_key, request.version_marker = page->next_version;
    if (!page->truncated && !std::exchange(found, false)) break;
  }
  co_return Status();
}

Task<Status> BucketClaims::remove(std::string name) {
  CO_TRY_STATUS(co_await discard_versions(name, false));
  CO_TRY_STATUS(co_await set_closed(name, true));  // shows that it is still the import's
  if (!buckets_.contains(name)) co_return Status();
  const Status removed = co_await term_.store.buckets().remove(name, term_.soon());
  if (removed.is(ErrorCode::kBucketNotEmpty)) co_return co_await release(std::move(name));
  if (!removed && !removed.is(ErrorCode::kNoSuchBucket)) co_return removed;
  buckets_.erase(name);
  co_return Status();
}

Task<Status> BucketClaims::release(std::string name) {
  return change(std::move(name), forget_import);
}

}  // namespace covey
