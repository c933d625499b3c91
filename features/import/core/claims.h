// BucketClaims: the buckets that an import has made. Each says which import works on it, under
// which term, and whether clients may use it. A change of that fences older writes out.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "features/import/core/term.h"

namespace covey {

class BucketClaims {
 public:
  explicit BucketClaims(const ImportTerm& term) : term_(term) {}

  // Finds the import's buckets. From then on no write of an earlier term is taken there.
  Task<Status> claim_all();
  // Makes the buckets and their settings equal to those of the old store. What would act on a
  // closed bucket is held back until it opens. A bucket that the old store has lost is removed.
  Task<Status> follow_old_store();

  // By name. Those that clients have deleted since the opening may still be among them.
  const std::map<std::string, BucketRef>& all() const { return buckets_; }
  // The buckets of the old store that cannot come, each with the reason.
  const std::map<std::string, std::string>& refused() const { return refused_; }
  // Rises when a bucket is new, or has got versions.
  uint64_t news() const { return news_; }
  // For the import's own writes, which are refused once the term is over. nullopt: not its bucket.
  std::optional<OpenBucket> find(const std::string& name) const;

  using SettingsMap = std::map<std::string, std::string>;
  using Change = std::function<void(SettingsMap&)>;
  // Changes the settings while the term holds. Succeeds for a bucket that is gone.
  Task<Status> change(std::string name, Change change);
  // Runs `work` for each bucket, for a few at once.
  Task<Status> for_each(std::function<Task<Status>(std::string name)> work);

  Task<Status> set_closed(std::string name, bool closed);
  // The settings that were held back begin to count.
  Task<Status> use_held_back(std::string name);
  // Removes the imported versions, or only the far ones.
  Task<Status> discard_versions(std::string name, bool far_only);
  // Removes the bucket if it is empty, and else releases it.
  Task<Status> remove(std::string name);
  // It becomes a bucket like any other.
  Task<Status> release(std::string name);

 private:
  Task<Status> follow_bucket(OldBucket there);
  Task<Status> create(OldBucket there, SettingsMap settings);
  BucketImport mark(bool closed) const;

  const ImportTerm& term_;
  std::map<std::string, BucketRef> buckets_;
  std::map<std::string, std::string> refused_;
  std::set<std::string> in_doubt_;  // their last change has failed, but may have been made
  uint64_t news_ = 0;
};

// The name under which a setting waits for the opening.
inline std::string held_back(std::string_view setting) { return "import-" + std::string(setting); }
// Takes the import's own settings away.
void forget_import(std::map<std::string, std::string>& settings);

}  // namespace covey
