// ImportClients: clients of the imported buckets, from the switch on. They read and change the
// versions of the old store while bodies still come, and judge each answer at once.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "tests/sim/cluster/import_log.h"
#include "tests/sim/cluster/world.h"

namespace covey::sim {

class ImportClients {
 public:
  using At = std::shared_ptr<Incarnation>;
  // `log` outlives it.
  ImportClients(World& world, ImportLog& log, SimRng rng) : world_(world), log_(log), rng_(rng) {}

  // One client's work. REQUIRES: the log is frozen.
  Task<void> run(Scope& scope);
  size_t copies() const { return copies_; }

  // Lists the versions of the key, and complains if they are not the right ones.
  Task<Result<SiteListing>> list(At at, BucketRef bucket, std::string key);
  // Reads what the request names, and complains if that is wrong. A missing object is no error.
  Task<Status> read(At at, GetRequest request);

 private:
  Task<Result<OpenBucket>> open(At at, std::string name);
  Task<void> operate(At at, OpenBucket bucket, std::string key);
  std::optional<std::string> pick_id(const ImportedKey& key);
  Task<Status> read_body(GetResult got, KeptVersion version, uint32_t part);
  ImportDeed new_write(const BucketState& bucket);
  Task<void> put(At at, OpenBucket bucket, std::string key);
  Task<void> copy(At at, OpenBucket bucket, std::string key);
  Task<void> remove(At at, OpenBucket bucket, std::string key, std::optional<std::string> id);
  Task<void> set_tag(At at, OpenBucket bucket, std::string key, std::optional<std::string> id);
  // Takes the answer down: the version that it names, or an error.
  void record(const At& at, const ImportedKey& key, ImportDeed& deed, Result<std::string> answer);
  void judge(const ImportedKey& key, const std::string& wrong);

  World& world_;
  ImportLog& log_;
  SimRng rng_;
  int last_number_ = 5'000'000;  // other clients' writes have lower numbers
  size_t copies_ = 0;
};

}  // namespace covey::sim
