// LinkLog: what clients did at linked sites, and whether what the sites hold at rest keeps the
// promise. It knows nothing of how links work: only which site's deeds are to reach which.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <vector>

#include "store/objects/model/requests.h"
#include "tests/sim/cluster/event_log.h"
#include "tests/sim/cluster/knobs.h"

namespace covey::sim {

inline constexpr const char* kLinkedKeys[] = {"a", "d/1", "d/2"};
inline constexpr const char* kNullVersion = "null";
// The rule of LinkKnobs::by_tag wants this tag, with the value "1".
inline constexpr const char* kWantedTag = "wanted";

// The number in the metadata of an object; 0: it has none.
int linked_write(const ObjectInfo& info);
// Whether a request that failed so has changed nothing.
bool had_no_effect(ErrorCode code);

// A version as a site shows it. A delete marker has only its key, id and date.
struct SiteVersion {
  ObjectInfo info;
  bool marker = false;
};
// By key, the newest first.
using SiteListing = std::vector<SiteVersion>;

// A request that was acknowledged, or that may have had an effect.
struct LinkDeed {
  enum class Kind { kWrite, kMarker, kRemove, kTags, kAcl, kRetain, kHold, kRelease };
  Kind kind = Kind::kWrite;
  size_t site = 0;
  std::string key;
  std::string version;  // empty: a new one whose id nobody was told
  int write = 0;        // kWrite
  // No two deeds have the same tag, ACL or end of a retention. A write may have all of them.
  std::string tag, acl;
  ObjectLock lock;
  bool wanted = false;  // it gives the version kWantedTag
  bool bypass = false;
  bool was_at_last_site = false;  // kRemove, if that site has a default retention
  ObjectInfo saw;                 // the version at that site, just before
  bool acknowledged = false;
  int64_t called_ns = 0, returned_ns = INT64_MAX;  // it may take effect at any time in between
};

class LinkLog {
 public:
  explicit LinkLog(const LinkKnobs& knobs) : knobs_(knobs) {}

  void add(LinkDeed deed) { deeds_.push_back(std::move(deed)); }
  size_t size() const { return deeds_.size(); }
  // From now on every link is on.
  void linked(int64_t now_ns) { linked_ns_ = now_ns; }
  // Graves, and what a backup keeps, have had their time.
  void aged() { aged_ = true; }
  // The time of a backup has passed. It removes versions whenever its nodes next look.
  void begin_ageing() { ageing_ = true; }
  bool may_lose_versions(size_t site) const { return ageing_ && is_backup(site); }

  // What is wrong; empty: nothing. One listing for each site.
  std::string verdict(const std::vector<SiteListing>& sites) const;
  // Whether the two sites must be alike in everything: nothing reached only one of them.
  bool mirrors(size_t a, size_t b) const;
  // Whether nobody may remove the version there, whatever lock it shows.
  bool complies(const ObjectInfo& version, size_t site) const;
  // For the judge of events.
  VersionDeeds acknowledged_at(size_t site) const;

 private:
  using Kind = LinkDeed::Kind;
  // One version: the deeds that concern it, and what each site shows (nullptr: nothing).
  struct Story {
    std::vector<const LinkDeed*> deeds;
    std::vector<const SiteVersion*> at;

    // For certain, whichever tags it has in the end.
    bool has_had_wanted_tag() const;
    // Of the last site, which has a default retention. `ended`: its time may be over.
    std::string has_default_retention(bool ended) const;
  };
  using Stories = std::map<std::pair<std::string, std::string>, Story>;  // by key and version

  bool reaches(size_t from, size_t to) const;
  bool retains(size_t site) const { return knobs_.retains && site + 1 == knobs_.sites; }
  // A default retention holds removals back, too.
  bool is_backup(size_t site) const {
    return retains(site) || (knobs_.backup && site + 1 == knobs_.sites);
  }
  bool removal_reaches(size_t from, size_t to) const;
  // Once the grave has expired, a site that the removal never reached may send the version again.
  bool can_return(const LinkDeed& removal, size_t site) const;
  bool lock_reaches(const LinkDeed& lock, size_t site) const;
  bool may_be_removed(const Story& story, size_t site) const;

  std::string gather(const std::vector<SiteListing>& sites, Stories& stories) const;
  std::string only_what_was_written(const SiteListing& listing, size_t site) const;
  std::string is_kept(const Story& story, size_t site) const;
  std::string stays_removed(const Story& story, size_t site) const;
  std::string locks_bind(const Story& story, size_t site) const;
  std::string has_last_detail(const Story& story, size_t site, Kind kind) const;
  std::string has_arrived(const Story& story, size_t from, size_t to) const;

  const LinkKnobs knobs_;
  std::deque<LinkDeed> deeds_;
  int64_t linked_ns_ = INT64_MAX;
  bool ageing_ = false, aged_ = false;
};

}  // namespace covey::sim
