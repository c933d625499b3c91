#include "tests/sim/cluster/import_log.h"

#include <algorithm>

namespace covey::sim {
namespace {

using ImportKind = ImportDeed::Kind;

bool makes_version(const ImportDeed& deed) {
  return !deed.without_effect && deed.kind <= ImportKind::kWrite;
}

// A new version "null" takes the place of the last one.
bool ends_version(const ImportDeed& deed, const std::string& id) {
  if (deed.without_effect || deed.version.id != id) return false;
  return deed.kind == ImportKind::kRemove || (deed.kind == ImportKind::kWrite && id == kOldNull);
}

// What never changes of an imported version.
std::string old_text(const KeptVersion& version) {
  if (version.marker) return fmt::format("a marker of {}", version.modified.ms);
  return fmt::format("date {}, ETag {}, type text/{}, lock {} until {}, hold {}",
                     version.modified.ms, version.etag, version.write,
                     retention_name(version.lock.mode), version.lock.until.ms,
                     version.lock.legal_hold.value_or(false));
}

std::string old_text(const SiteVersion& shown) {
  const ObjectInfo& info = shown.info;
  const auto type = info.headers.find("content-type");
  KeptVersion version{.marker = shown.marker, .etag = info.etag, .modified = info.modified};
  if (type != info.headers.end()) version.write = std::atoi(type->second.c_str() + 5);
  version.lock = info.lock;
  return old_text(version);
}

}  // namespace

void ImportLog::freeze(const KeptBuckets& old) {
  buckets_ = old;
  for (const auto& [name, bucket] : old)
    for (const auto& [key, versions] : bucket.keys)
      for (const KeptVersion& version : versions)
        deeds_[{name, key}].push_back({ImportKind::kOld, version, false, 0, 0});
}

ImportDeed& ImportLog::add(const ImportedKey& key, ImportDeed deed) {
  has_writes_ = true;
  return deeds_[key].emplace_back(std::move(deed));
}

const ImportLog::Deeds& ImportLog::deeds(const ImportedKey& key) const {
  static const Deeds kNone;
  const auto found = deeds_.find(key);
  return found == deeds_.end() ? kNone : found->second;
}

const ImportDeed* ImportLog::made(const ImportedKey& key, int write) const {
  for (const ImportDeed& deed : deeds(key))
    if (makes_version(deed) && !deed.version.marker && deed.version.write == write) return &deed;
  return nullptr;
}

// ---- one version

bool ImportLog::must_stand(const Asked& asked, const ImportDeed& made) const {
  if (!makes_version(made) || made.returned_ns >= asked.from_ns) return false;
  if (cancelled_ && made.kind == ImportKind::kOld) return false;
  const Deeds& all = deeds(asked.key);
  return std::none_of(all.begin(), all.end(), [&](const ImportDeed& deed) {
    return &deed != &made && ends_version(deed, made.version.id) &&
           deed.returned_ns >= made.called_ns;
  });
}

bool ImportLog::must_be_gone(const Asked& asked, const ImportDeed& made,
                             const std::string& id) const {
  // The way back may have replaced a past version "null" in the old store, so that one may stay.
  const bool kept = id == kOldNull && buckets_.at(asked.key.first).versioning != Versioning::kNever;
  if (cancelled_ && made.kind == ImportKind::kOld && !kept) return true;
  const Deeds& all = deeds(asked.key);
  return std::any_of(all.begin(), all.end(), [&](const ImportDeed& deed) {
    return ends_version(deed, id) && deed.returned_ns < asked.from_ns &&
           (id != kOldNull || deed.called_ns > made.returned_ns);
  });
}

// Of several markers that fit, one that may stand.
const ImportDeed* ImportLog::maker(const Asked& asked, const SiteVersion& shown) const {
  const ImportDeed* best = nullptr;
  const std::string& id = shown.info.version_id;
  for (const ImportDeed& deed : deeds(asked.key)) {
    const KeptVersion& version = deed.version;
    if (!makes_version(deed) || version.marker != shown.marker) continue;
    if (version.write != linked_write(shown.info)) continue;
    if (version.id != id && (!version.id.empty() || id == kOldNull)) continue;
    const bool old = deed.kind == ImportKind::kOld;
    if (old && id == kOldNull && version.marker && version.modified != shown.info.modified)
      continue;
    if (!best || (best->version.id.empty() && version.id == id) || must_be_gone(asked, *best, id))
      best = &deed;
  }
  return best;
}

std::string ImportLog::of_tag(const Asked& asked, const ImportDeed& made,
                              const ObjectInfo& info) const {
  const std::string shown = info.tags.empty() ? "" : info.tags.begin()->second;
  std::vector<const ImportDeed*> changes;
  const ImportDeed* set = shown == made.version.tag ? &made : nullptr;
  for (const ImportDeed& deed : deeds(asked.key)) {
    if (deed.kind != ImportKind::kTags || deed.without_effect) continue;
    if (deed.version.id != info.version_id || deed.returned_ns < made.called_ns) continue;
    changes.push_back(&deed);
    if (deed.version.tag == shown) set = &deed;
  }
  if (!set) return fmt::format("has the tag '{}', and was given '{}'", shown, made.version.tag);
  for (const ImportDeed* change : changes)
    if (change->called_ns > set->returned_ns && change->returned_ns < asked.from_ns)
      return fmt::format("has the tag '{}', which '{}' has replaced", shown, change->version.tag);
  return {};
}

std::string ImportLog::of_version(const Asked& asked, const SiteVersion& shown) const {
  const ObjectInfo& info = shown.info;
  const ImportDeed* made = maker(asked, shown);
  std::string wrong;
  if (!made) {
    wrong = "was neither in the old store at the switch, nor written here";
  } else if (must_be_gone(asked, *made, info.version_id)) {
    wrong = "stands after it was removed or replaced";
  } else if (made->kind == ImportKind::kOld && old_text(shown) != old_text(made->version)) {
    wrong = fmt::format("has {}, and had {}", old_text(shown), old_text(made->version));
  } else if (info.size != made->version.size()) {
    wrong = fmt::format("has {} bytes of {}", info.size, made->version.size());
  } else if (!shown.marker) {
    wrong = of_tag(asked, *made, info);
  }
  if (wrong.empty()) return wrong;
  return fmt::format("{:.50} (write {}) {}", info.version_id, linked_write(info), wrong);
}

std::string ImportLog::of_missing(const Asked& asked, const std::string& id) const {
  for (const ImportDeed& deed : deeds(asked.key))
    if (deed.version.id == id && must_stand(asked, deed))
      return fmt::format("{:.50} (write {}) is missing", id, deed.version.write);
  return {};
}

// ---- one key

std::string ImportLog::of_current(const Asked& asked, const SiteVersion* shown) const {
  if (!shown) return of_top(asked, nullptr);
  const std::string wrong = of_version(asked, *shown);
  return wrong.empty() ? of_top(asked, maker(asked, *shown)) : wrong;
}

std::string ImportLog::of_way_back(const Asked& asked, const KeptVersion* there) const {
  const ImportDeed* deed = there ? made(asked.key, there->write) : nullptr;
  if (there && (!deed || must_be_gone(asked, *deed, deed->version.id)))
    return fmt::format("write {} stands after it was removed or replaced", there->write);
  return of_top(asked, deed);
}

// Whether this may be the key's object. nullptr: whether the key may have none.
std::string ImportLog::of_top(const Asked& asked, const ImportDeed* made) const {
  const Deeds& all = deeds(asked.key);
  if (made) {
    bool above = made->kind == ImportKind::kOld;
    for (const ImportDeed& deed : all) {
      above = above && &deed != made;
      if ((above || deed.called_ns > made->returned_ns) && must_stand(asked, deed))
        return fmt::format("write {} is current above {:.50}", made->version.write,
                           deed.version.id);
    }
    return {};
  }
  const auto may_hide = [&](const ImportDeed& deed) {
    return makes_version(deed) && deed.version.marker &&
           !must_be_gone(asked, deed, deed.version.id);
  };
  if (std::any_of(all.begin(), all.end(), may_hide)) return {};
  for (const ImportDeed& deed : all)
    if (must_stand(asked, deed)) return fmt::format("write {} is missing", deed.version.write);
  return {};
}

std::string ImportLog::of_listing(const Asked& asked, const SiteListing& listing) const {
  const Deeds& all = deeds(asked.key);
  std::vector<const ImportDeed*> makers;
  auto below = all.begin();  // the old versions that may still follow
  for (const SiteVersion& one : listing) {
    if (std::string wrong = of_version(asked, one); !wrong.empty()) return wrong;
    const ImportDeed* made = maker(asked, one);
    const auto is_it = [made](const ImportDeed& deed) { return &deed == made; };
    const bool old = made->kind == ImportKind::kOld;
    const bool in_place = old ? std::any_of(below, all.end(), is_it) : below == all.begin();
    if (!in_place) return fmt::format("{:.50} is listed in the wrong place", one.info.version_id);
    if (old) below = std::find_if(below, all.end(), is_it) + 1;
    makers.push_back(made);
  }
  for (const ImportDeed& deed : all) {
    const auto has_id = [&](const SiteVersion& one) {
      return one.marker && one.info.version_id == deed.version.id;
    };
    const bool listed = deed.version.marker ? std::any_of(listing.begin(), listing.end(), has_id)
                                            : std::count(makers.begin(), makers.end(), &deed) == 1;
    if (!listed && must_stand(asked, deed))
      return fmt::format("{:.50} (write {}) is missing", deed.version.id, deed.version.write);
  }
  return {};
}

}  // namespace covey::sim
