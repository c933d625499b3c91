// OldBuckets: what the store holds from which an import takes its buckets, and what its clients do
// to that. old_line.h has the way to it.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "store/objects/imported/old_store.h"
#include "tests/sim/cluster/bodies.h"
#include "tests/sim/cluster/world.h"

namespace covey::sim {

inline constexpr const char* kOldKeys[] = {"a", "d/1", "d/2", "m m", "z"};
inline constexpr const char* kOldNull = "null";

// A version or a delete marker.
struct KeptVersion {
  std::string id = kOldNull;
  bool marker = false;
  int write = 0;  // in its metadata. No two objects have the same
  std::vector<Chunk> body;
  bool multipart = false;
  std::string etag;
  WallTime modified;
  std::string tag;
  ObjectLock lock;

  uint64_t size() const;
  std::string bytes(uint64_t first, uint64_t length) const;
};
// The current one first.
using KeptVersions = std::vector<KeptVersion>;

struct KeptBucket {
  WallTime created;
  Versioning versioning = Versioning::kNever;
  bool lock = false;
  std::map<std::string, KeptVersions> keys;  // none without versions
};
using KeptBuckets = std::map<std::string, KeptBucket>;

class OldBuckets {
 public:
  // With buckets that have a history.
  OldBuckets(World& world, SimRng rng);

  const KeptBuckets& all() const { return buckets_; }
  // What a client there does next.
  void change();
  // As a PUT or a DELETE without a version does. It gives the version its id and date.
  void put(const std::string& bucket, const std::string& key, KeptVersion version);
  void remove(const std::string& bucket, const std::string& key, const std::string& id);
  // Of the current object. REQUIRES: there is one.
  void set_tag(const std::string& bucket, const std::string& key, const std::string& tag);
  // change() passes over the key from now on.
  void leave_alone(const std::string& bucket, const std::string& key) { alone_ = {bucket, key}; }

  std::function<void(const OldChanges::Change&)> on_change = [](const OldChanges::Change&) {};

 private:
  void add_bucket(bool with_versions);
  void change_versioning(const std::string& name);
  void change_key(const std::string& name, const std::string& key);
  void change_details(const std::string& name, const std::string& key, KeptVersion& version);
  KeptVersion new_object(bool locks);
  ObjectLock new_lock();
  std::string new_id();
  WallTime new_date();
  void tell(const std::string& bucket, const std::string& key, const std::string& what);

  World& world_;
  const ImportKnobs& knobs_;
  SimRng rng_;
  KeptBuckets buckets_;
  std::pair<std::string, std::string> alone_;
  bool in_history_ = true;
  int last_number_ = 4'000'000;  // other clients' writes have lower numbers
  WallTime last_date_;
};

}  // namespace covey::sim
