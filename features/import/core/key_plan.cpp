#include "features/import/core/key_plan.h"

#include <map>

#include "store/objects/imported/imported_versions.h"
#include "store/objects/versions/order.h"

namespace covey {

// A version that stands keeps its order, and so its body, unless a new version has to go below it
// and finds no room there.
std::vector<KeyStep> plan_key(const KeyPair& pair, bool has_versions, bool thorough) {
  const std::vector<OldVersion>& theirs = pair.there.versions;
  std::multimap<VersionId, const ListedVersion*> unwanted;
  for (const ListedVersion& version : pair.here) unwanted.emplace(version.id, &version);
  std::vector<KeyStep> writes;
  uint64_t below = 0;
  for (size_t i = has_versions ? theirs.size() : std::min<size_t>(theirs.size(), 1); i-- > 0;) {
    KeyStep step{KeyStep::Kind::kAdd, 0, i, i > 0 ? theirs[i - 1].modified.ms : 0, {}};
    const auto same = unwanted.find(imported_id(theirs[i]));
    if (same == unwanted.end() || (has_versions && same->second->order <= below)) {
      if (has_versions) step.order = below = imported_order(theirs[i].modified, below);
      writes.push_back(std::move(step));
      continue;
    }
    step.kind = KeyStep::Kind::kUpdate, step.order = below = same->second->order;
    step.imported = same->second->imported;
    unwanted.erase(same);
    const bool may_differ = thorough && !theirs[i].deletion && theirs[i].details.empty();
    if (may_differ || !step.imported.starts_with(listing_hash(theirs[i])))
      writes.push_back(std::move(step));
  }
  std::vector<KeyStep> steps;
  steps.reserve(unwanted.size() + writes.size());
  for (const auto& [id, version] : unwanted) steps.push_back({.order = version->order});
  steps.insert(steps.end(), writes.begin(), writes.end());
  return steps;
}

}  // namespace covey
