#include "tests/sim/cluster/link_log.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>

#include "store/objects/versions/version_name.h"

namespace covey::sim {
namespace {

using DeedKind = LinkDeed::Kind;

std::string tag_of(const ObjectInfo& info) {
  const auto tag = info.tags.find("t");
  return tag == info.tags.end() ? std::string() : tag->second;
}

std::string lock_text(const ObjectLock& lock) {
  return fmt::format("{} until {}, hold {}", retention_name(lock.mode), lock.until.ms,
                     lock.legal_hold ? (*lock.legal_hold ? "on" : "off") : "never set");
}

// What never changes of a version.
std::string fixed_text(const SiteVersion& version, bool seeded) {
  const ObjectInfo& info = version.info;
  const int64_t date = seeded && info.version_id == kNullVersion ? 0 : info.modified.ms;
  return fmt::format("marker {}, date {}, ETag {}, {} bytes, {} parts, checksum {} {}, {}, {}",
                     version.marker, date, info.etag, info.size, info.parts,
                     info.checksum.algorithm, info.checksum.value, info.headers,
                     info.user_metadata);
}

bool ended_before(const LinkDeed& a, const LinkDeed& b) { return a.returned_ns < b.called_ns; }

bool is_lock(const LinkDeed& deed) {
  return deed.lock.mode != Retention::kNone || deed.lock.legal_hold.value_or(false);
}

// Whether the site of `later` knew of `earlier` for certain.
bool had_seen(const LinkDeed& later, const LinkDeed& earlier) {
  switch (earlier.kind) {
    case DeedKind::kWrite: return true;
    case DeedKind::kTags:
      if (tag_of(later.saw) == earlier.tag) return true;
      break;
    case DeedKind::kAcl:
      if (later.saw.acl == earlier.acl) return true;
      break;
    case DeedKind::kRetain:
      if (is_lock(earlier) && later.saw.lock.until == earlier.lock.until) return true;
      break;
    default: break;
  }
  return later.site == earlier.site && ended_before(earlier, later);
}

template <class Test>
bool any_deed(const std::vector<const LinkDeed*>& deeds, Test test) {
  return std::any_of(deeds.begin(), deeds.end(), [&](const LinkDeed* one) { return test(*one); });
}

}  // namespace

int linked_write(const ObjectInfo& info) {
  auto it = info.user_metadata.find("w");
  return it == info.user_metadata.end() ? 0 : std::atoi(it->second.c_str());
}

bool had_no_effect(ErrorCode code) {
  return code == ErrorCode::kUnavailable || code == ErrorCode::kConflict ||
         code == ErrorCode::kOverloaded || code == ErrorCode::kNoSpace ||
         code == ErrorCode::kDenied || code == ErrorCode::kInvalid ||
         code == ErrorCode::kNoSuchVersion || code == ErrorCode::kPreconditionFailed;
}

// ---- what is to reach whom

bool LinkLog::reaches(size_t from, size_t to) const { return from <= to || knobs_.both_ways; }

bool LinkLog::removal_reaches(size_t from, size_t to) const {
  if (knobs_.onward_only && from > to) return false;
  return from == to || (knobs_.removals && reaches(from, to) && (aged_ || !is_backup(to)));
}

bool LinkLog::can_return(const LinkDeed& removal, size_t site) const {
  for (size_t other = 0; other < knobs_.sites; ++other)
    if (reaches(other, site) && !removal_reaches(removal.site, other))
      return knobs_.short_graves || ageing_;
  return false;
}

// Also on its way: a site in between passes on only what it has.
bool LinkLog::may_be_removed(const Story& story, size_t site) const {
  return any_deed(story.deeds, [&](const LinkDeed& deed) {
    return deed.kind == Kind::kRemove && reaches(deed.site, site);
  });
}

// Where removals stay at their site, no lock undoes them, and that site passes no lock on.
bool LinkLog::lock_reaches(const LinkDeed& lock, size_t site) const {
  const auto stops = [&](const LinkDeed& deed) {
    return deed.kind == Kind::kRemove && deed.key == lock.key && deed.version == lock.version &&
           deed.site != lock.site && deed.site >= std::min(lock.site, site) &&
           deed.site <= std::max(lock.site, site);
  };
  return reaches(lock.site, site) &&
         (knobs_.removals || std::none_of(deeds_.begin(), deeds_.end(), stops));
}

bool LinkLog::Story::has_had_wanted_tag() const {
  return (at[0] && at[0]->info.tags.contains(kWantedTag)) ||
         any_deed(deeds, [](const LinkDeed& deed) { return deed.wanted && deed.acknowledged; });
}

bool LinkLog::mirrors(size_t a, size_t b) const {
  return std::all_of(deeds_.begin(), deeds_.end(), [&](const LinkDeed& deed) {
    if (deed.kind != Kind::kRemove) return reaches(deed.site, a) == reaches(deed.site, b);
    return removal_reaches(deed.site, a) && removal_reaches(deed.site, b) && !can_return(deed, a) &&
           (!knobs_.short_graves || deed.called_ns > linked_ns_);
  });
}

// ---- one version at one site

std::string LinkLog::is_kept(const Story& story, size_t site) const {
  const bool leaked = knobs_.by_tag && site > 0 &&
                      !any_deed(story.deeds, [](const LinkDeed& deed) { return deed.wanted; });
  if (story.at[site]) return leaked ? "has never had the rule's tag" : "";
  if (site > 0 && knobs_.by_tag && !story.has_had_wanted_tag()) return {};
  const auto tried_here = [&](Kind kind) {
    return any_deed(story.deeds,
                    [&](const LinkDeed& deed) { return deed.site == site && deed.kind == kind; });
  };
  const bool was_here = tried_here(Kind::kTags) || tried_here(Kind::kAcl);
  if (is_backup(site) && !ageing_ && was_here && !tried_here(Kind::kRemove))
    return "has left the backup before its time";
  if (may_be_removed(story, site)) return {};
  const bool owed = any_deed(story.deeds, [&](const LinkDeed& deed) {
    // Before a bucket has versions, a write takes the place of the last one.
    const bool makes = deed.kind == Kind::kWrite || deed.kind == Kind::kMarker;
    return makes && deed.acknowledged && deed.version != kNullVersion && reaches(deed.site, site);
  });
  return owed ? "was acknowledged, and is missing" : "";
}

std::string LinkLog::stays_removed(const Story& story, size_t site) const {
  if (!story.at[site]) return {};
  for (const LinkDeed* removal : story.deeds) {
    if (removal->kind != Kind::kRemove || !removal->acknowledged ||
        !removal_reaches(removal->site, site))
      continue;
    if (can_return(*removal, site) || (knobs_.short_graves && removal->called_ns <= linked_ns_))
      continue;
    const bool outweighed = any_deed(story.deeds, [&](const LinkDeed& deed) {
      if (!is_lock(deed) || !reaches(deed.site, site)) return false;
      // A backup has the last word: nobody bypasses its locks from outside.
      return !had_seen(*removal, deed) || (is_backup(site) && site != removal->site);
    });
    if (!outweighed) return fmt::format("stands after its removal at site {}", removal->site);
  }
  return {};
}

std::string LinkLog::Story::has_default_retention(bool ended) const {
  const bool has_own = any_deed(deeds, [](const LinkDeed& deed) {
    return deed.lock.mode != Retention::kNone || deed.version == kNullVersion;
  });
  if (has_own) return {};
  if (const SiteVersion* here = at.back()) {
    const bool free = !here->marker && here->info.lock.mode == Retention::kNone;
    return free ? "lacks the default retention" : "";
  }
  const bool was_here = any_deed(deeds, [](const LinkDeed& deed) { return deed.was_at_last_site; });
  return was_here && !ended ? "has gone before its default retention ended" : "";
}

std::string LinkLog::locks_bind(const Story& story, size_t site) const {
  const SiteVersion* here = story.at[site];
  for (const LinkDeed* lock : story.deeds) {
    if (!lock->acknowledged || !is_lock(*lock) || !lock_reaches(*lock, site)) continue;
    const auto may_end = [&](auto ends) {
      return any_deed(story.deeds, [&](const LinkDeed& deed) {
        return ends(deed) && reaches(deed.site, site) && !ended_before(deed, *lock);
      });
    };
    const bool held = lock->lock.legal_hold.value_or(false) &&
                      !may_end([](const LinkDeed& deed) { return deed.kind == Kind::kRelease; });
    const bool complies = lock->lock.mode == Retention::kCompliance;
    const bool governed = lock->lock.mode == Retention::kGovernance &&
                          !may_end([](const LinkDeed& deed) { return deed.bypass; });
    if (!held && !complies && !governed) continue;
    const ObjectLock shown = here ? here->info.lock : ObjectLock();
    // Of several retentions the one that ends last is shown. complies() is for the others.
    const bool binds = (!held || shown.legal_hold.value_or(false)) &&
                       (!(complies || governed) || shown.until >= lock->lock.until);
    if (!binds)
      return fmt::format("was locked at site {} ({}), and {}", lock->site, lock_text(lock->lock),
                         here ? "has " + lock_text(shown) : "is missing");
  }
  return {};
}

// `kind`: kTags or kAcl.
std::string LinkLog::has_last_detail(const Story& story, size_t site, Kind kind) const {
  const SiteVersion* here = story.at[site];
  if (!here || here->marker) return {};
  const bool tags = kind == Kind::kTags;
  const std::string shown = tags ? tag_of(here->info) : here->info.acl;
  const auto set = std::find_if(story.deeds.begin(), story.deeds.end(), [&](const LinkDeed* deed) {
    return (deed->kind == kind || deed->kind == Kind::kWrite) && reaches(deed->site, site) &&
           (tags ? deed->tag : deed->acl) == shown;
  });
  if (set == story.deeds.end()) return fmt::format("has '{}', which nobody gave it", shown);
  // What was changed at a site that then removed the version may never have left that site.
  if (may_be_removed(story, site)) return {};
  for (const LinkDeed* deed : story.deeds)
    if (deed != *set && deed->kind == kind && deed->acknowledged && reaches(deed->site, site) &&
        had_seen(*deed, **set))
      return fmt::format("has '{}', which '{}' has replaced", shown, tags ? deed->tag : deed->acl);
  return {};
}

// ---- one version at both ends of a link

std::string LinkLog::has_arrived(const Story& story, size_t from, size_t to) const {
  const SiteVersion *source = story.at[from], *target = story.at[to];
  if (!source || (!target && knobs_.by_tag && !story.has_had_wanted_tag())) return {};
  const bool removed_beyond = any_deed(story.deeds, [&](const LinkDeed& deed) {
    if (deed.kind != Kind::kRemove || !reaches(deed.site, to)) return false;
    const bool forgotten = knobs_.short_graves && deed.called_ns <= linked_ns_;
    const bool may_stay = !removal_reaches(deed.site, from) || can_return(deed, from);
    return (removal_reaches(deed.site, to) && may_stay) || forgotten;
  });
  if (!target) return removed_beyond ? "" : fmt::format("is missing, and stands at site {}", from);
  const auto differ = [from](const std::string& there, const std::string& here) {
    return here == there ? "" : fmt::format("has {}, and at site {} {}", here, from, there);
  };
  std::string wrong =
      differ(fixed_text(*source, knobs_.seeded), fixed_text(*target, knobs_.seeded));
  // The source's own changes expire with its grave, so a version that returns lacks them. A target
  // that kept the version still has them.
  const auto expired_at_source = [&](const LinkDeed& change) {
    if (knobs_.both_ways || change.site != from || (knobs_.removals && !is_backup(to)))
      return false;
    return any_deed(story.deeds, [&](const LinkDeed& deed) {
      return deed.kind == Kind::kRemove && deed.site == from && !ended_before(deed, change) &&
             can_return(deed, from);
    });
  };
  const auto shared = [&](std::initializer_list<Kind> kinds) {
    return !any_deed(story.deeds, [&](const LinkDeed& deed) {
      return std::count(kinds.begin(), kinds.end(), deed.kind) > 0 && reaches(deed.site, to) &&
             (!reaches(deed.site, from) || expired_at_source(deed));
    });
  };
  if (wrong.empty() && shared({Kind::kTags}))
    wrong = differ("tag " + tag_of(source->info), "tag " + tag_of(target->info));
  if (wrong.empty() && shared({Kind::kAcl}))
    wrong = differ("ACL " + source->info.acl, "ACL " + target->info.acl);
  // Beside the version's own retention a default one may bind.
  ObjectLock shown = target->info.lock;
  if (retains(to) && shown.until > source->info.lock.until)
    shown.mode = source->info.lock.mode, shown.until = source->info.lock.until;
  if (wrong.empty() && shared({Kind::kRetain, Kind::kHold, Kind::kRelease}))
    wrong = differ(lock_text(source->info.lock), lock_text(shown));
  return wrong;
}

// ---- all versions

std::string LinkLog::only_what_was_written(const SiteListing& listing, size_t site) const {
  std::set<const LinkDeed*> used;
  const SiteVersion* above = nullptr;
  for (const SiteVersion& one : listing) {
    const ObjectInfo& info = one.info;
    const auto fits = [&](const LinkDeed& deed, const std::string& version) {
      if (deed.key != info.key || deed.version != version || used.contains(&deed)) return false;
      if (!reaches(deed.site, site)) return false;
      return one.marker ? deed.kind == Kind::kMarker
                        : deed.kind == Kind::kWrite && deed.write == linked_write(info);
    };
    auto made = std::find_if(deeds_.begin(), deeds_.end(),
                             [&](const LinkDeed& deed) { return fits(deed, info.version_id); });
    if (made == deeds_.end())
      made = std::find_if(deeds_.begin(), deeds_.end(),
                          [&](const LinkDeed& deed) { return fits(deed, ""); });
    if (made == deeds_.end())
      return fmt::format("{} {} was not written, or stands twice", info.key, info.version_id);
    used.insert(&*made);
    // The id says where a version belongs, so equal ids are listed in the same order.
    const auto order = [](const SiteVersion& version) {
      return parse_version(version.info.version_id).value().order;
    };
    if (above && above->info.key == info.key && order(*above) <= order(one))
      return fmt::format("{} {} is listed in the wrong place", info.key, info.version_id);
    above = &one;
  }
  return {};
}

std::string LinkLog::gather(const std::vector<SiteListing>& sites, Stories& stories) const {
  std::map<int, std::string> ids;  // by write
  const auto story_of = [&](const std::string& key, const std::string& version) -> Story& {
    Story& story = stories[{key, version}];
    story.at.resize(sites.size());
    return story;
  };
  for (size_t site = 0; site < sites.size(); ++site) {
    if (std::string wrong = only_what_was_written(sites[site], site); !wrong.empty())
      return fmt::format("site {}: {}", site, wrong);
    for (const SiteVersion& one : sites[site]) {
      story_of(one.info.key, one.info.version_id).at[site] = &one;
      if (one.marker) continue;
      const auto known = ids.emplace(linked_write(one.info), one.info.version_id).first;
      if (known->second != one.info.version_id)
        return fmt::format("write {} has two ids", known->first);
    }
  }
  for (const LinkDeed& deed : deeds_) {
    const auto listed = ids.find(deed.write);
    const std::string& id = listed == ids.end() ? deed.version : listed->second;
    if (!id.empty()) story_of(deed.key, id).deeds.push_back(&deed);
  }
  return {};
}

std::string LinkLog::verdict(const std::vector<SiteListing>& sites) const {
  Stories stories;
  if (std::string wrong = gather(sites, stories); !wrong.empty()) return wrong;
  for (const auto& [name, story] : stories) {
    for (size_t site = 0; site < sites.size(); ++site) {
      std::vector<std::string> found{
          is_kept(story, site), stays_removed(story, site), locks_bind(story, site),
          has_last_detail(story, site, Kind::kTags), has_last_detail(story, site, Kind::kAcl)};
      if (retains(site)) found.push_back(story.has_default_retention(ageing_));
      if (site > 0) found.push_back(has_arrived(story, site - 1, site));
      if (site + 1 < sites.size() && knobs_.both_ways)
        found.push_back(has_arrived(story, site + 1, site));
      for (const std::string& wrong : found)
        if (!wrong.empty())
          return fmt::format("site {}: {} {} {}", site, name.first, name.second, wrong);
    }
  }
  return {};
}

bool LinkLog::complies(const ObjectInfo& version, size_t site) const {
  return std::any_of(deeds_.begin(), deeds_.end(), [&](const LinkDeed& deed) {
    return deed.key == version.key && deed.version == version.version_id && deed.acknowledged &&
           deed.lock.mode == Retention::kCompliance && lock_reaches(deed, site);
  });
}

VersionDeeds LinkLog::acknowledged_at(size_t site) const {
  VersionDeeds all;
  for (const LinkDeed& deed : deeds_) {
    if (deed.site != site || !deed.acknowledged || deed.version == kNullVersion) continue;
    if (deed.kind == Kind::kWrite || deed.kind == Kind::kMarker)
      all.made[deed.version] = {deed.key, deed.called_ns, deed.returned_ns};
  }
  return all;
}

}  // namespace covey::sim
