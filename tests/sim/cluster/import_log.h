// ImportLog: what the old store held at the switch, what clients did here since, and whether an
// answer fits that. It knows nothing of how an import works.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "tests/sim/cluster/link_log.h"
#include "tests/sim/cluster/old_buckets.h"

namespace covey::sim {

using ImportedKey = std::pair<std::string, std::string>;  // the bucket and the key

// A version of the old store, or a client's request here.
struct ImportDeed {
  enum class Kind { kOld, kWrite, kRemove, kTags };
  Kind kind = Kind::kWrite;
  // kRemove: only its id; kTags: its id and tag. An empty id: a new version, and nobody was told.
  KeptVersion version;
  bool without_effect = false;
  // It takes effect in between. A request without an answer never ends.
  int64_t called_ns = 0, returned_ns = INT64_MAX;
};

class ImportLog {
 public:
  // When a client asked. The answer has just come.
  struct Asked {
    ImportedKey key;
    int64_t from_ns = 0;
  };

  // The old store's clients have stopped.
  void freeze(const KeptBuckets& old);
  bool frozen() const { return !buckets_.empty(); }
  const KeptBuckets& buckets() const { return buckets_; }
  // From now on no imported version may stand.
  void cancelled() { cancelled_ = true; }

  // Before the request is sent. The caller notes the answer in the deed, which stays in its place.
  ImportDeed& add(const ImportedKey& key, ImportDeed deed);
  bool has_writes() const { return has_writes_; }
  // The object that has this number in its metadata; nullptr: there is none.
  const ImportDeed* made(const ImportedKey& key, int write) const;

  // Each says what is wrong; empty: nothing.
  std::string of_listing(const Asked& asked, const SiteListing& listing) const;
  std::string of_version(const Asked& asked, const SiteVersion& shown) const;
  // The client named no version. `shown`: nullptr if the key had no object.
  std::string of_current(const Asked& asked, const SiteVersion* shown) const;
  std::string of_missing(const Asked& asked, const std::string& id) const;
  // What the old store has as the key's object, when the way back has sent everything.
  std::string of_way_back(const Asked& asked, const KeptVersion* there) const;

 private:
  using Deeds = std::deque<ImportDeed>;  // the old versions come first, in their order
  const Deeds& deeds(const ImportedKey& key) const;
  bool must_stand(const Asked& asked, const ImportDeed& made) const;
  bool must_be_gone(const Asked& asked, const ImportDeed& made, const std::string& id) const;
  std::string of_tag(const Asked& asked, const ImportDeed& made, const ObjectInfo& info) const;
  std::string of_top(const Asked& asked, const ImportDeed* made) const;
  const ImportDeed* maker(const Asked& asked, const SiteVersion& shown) const;

  KeptBuckets buckets_;
  std::map<ImportedKey, Deeds> deeds_;
  bool cancelled_ = false, has_writes_ = false;
};

}  // namespace covey::sim
