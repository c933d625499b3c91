// OldLine: how nodes reach the old store of an import. Answers are slow, and old when they arrive.
// The store is away for a while or refuses a key, bodies are cut off, and the stream of changes
// breaks. Some stores drop changes from that stream, and some hide an object from their listing.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "tests/sim/cluster/old_buckets.h"

namespace covey::sim {

// What the old store says of a key that it refuses for a while.
inline constexpr const char* kOldRefusal = "access denied";
// The object that a listing may hide. It lies in the first bucket, which never has versions.
inline constexpr const char* kHiddenKey = "d/hidden";

class OldLine {
 public:
  // `old` outlives it.
  OldLine(World& world, OldBuckets& old, SimRng rng);

  // For one process. The line outlives it.
  std::unique_ptr<OldStore> store_of(Incarnation& from);
  // No more faults.
  void calm() { calm_ = true; }
  // The old store never answers again.
  void switch_off() { off_ = true; }
  // One request's way there or back. It ends early when `interrupted` is set.
  Task<Status> travel(const Incarnation& from, Event& interrupted);

  // What shows that the old store has kHiddenKey.
  enum class Evidence : uint8_t { kNone, kOtherListing, kCount };
  Evidence evidence() const { return evidence_; }
  void delete_hidden() { evidence_ = Evidence::kNone; }

  // A node is about to learn all that it needs to write this version. It waits for the task.
  std::function<Task<void>(Incarnation&, OldName)> on_describe;

 private:
  class Client;
  class Body;
  class Changes;
  Duration up_to(Duration most);
  bool strikes(double share) { return !calm_ && rng_.chance(share * trouble_); }
  bool shows_hidden(const std::string& bucket, Evidence by) const {
    return evidence_ == by && bucket == old_.all().begin()->first;
  }
  Result<KeptVersion> find(const OldName& name);

  World& world_;
  const ImportKnobs& knobs_;
  OldBuckets& old_;
  SimRng rng_;
  const Duration delay_max_, piece_delay_max_;
  const double trouble_;
  const bool drops_changes_;
  Evidence evidence_ = Evidence::kNone;
  bool calm_ = false, off_ = false;
  TimePoint away_until_, refused_until_;
  std::string refused_key_;
  std::vector<Changes*> followers_;
};

}  // namespace covey::sim
