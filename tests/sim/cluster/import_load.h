// ImportLoad: an import from another store, from its start to its end, amid the cluster's faults.
//
// ImportKnobs says what the old store is like. An operator starts the import while clients write to
// the old store (old_buckets.h), and switches. Clients then work here (import_clients.h). In the
// end the operator finishes, goes back, or cancels. import_log.h says what must stand.
#pragma once

#include <set>
#include <string>

#include "features/import/core/imports.h"
#include "tests/sim/cluster/import_clients.h"
#include "tests/sim/cluster/import_strays.h"
#include "tests/sim/cluster/way_back.h"

namespace covey::sim {

class ImportLoad {
 public:
  ImportLoad(World& world, SimRng rng);

  // The operator works until the import has ended, or until stop().
  void start();
  // Before the nodes end.
  void stop();
  // Keeps the world's load, and so its faults, going while the operator works: for a limited time.
  void spawn_clients(Scope& scope);
  // The faults end.
  void calm();
  // After the faults: waits for the end of the import. Then the old store is off, and everything
  // is listed and read. It may be called again.
  void check();

  // The imported buckets that have versions.
  const std::set<BucketId>& with_versions() const { return with_versions_; }
  size_t copies() const { return clients_.copies(); }

 private:
  using At = std::shared_ptr<Incarnation>;
  using Action = rows::ImportRow::Action;
  using Phase = rows::ImportState::Phase;
  Task<bool> think();
  Task<void> linger();
  Task<void> write_there();
  void freeze();

  Task<void> operate();
  Task<bool> begin();
  Task<Result<ImportStatus>> status();
  Task<bool> reach(Phase phase);
  Task<void> adjust(bool paused);
  Task<Result<bool>> request(Action action, bool force = false);
  Task<bool> insist(Action action);
  Task<bool> switch_over();
  Task<void> work_here();
  Task<bool> finish();

  Task<void> compare();
  Task<Status> look_at_bucket(At at, std::string name, bool at_rest);
  Task<void> look_at_all(bool at_rest);
  void look_at_old_store();

  World& world_;
  const ImportKnobs& knobs_;
  SimRng rng_;
  OldBuckets old_;
  OldLine line_;
  ImportLog log_;
  WayBack way_back_;
  ImportStrays strays_;
  ImportClients clients_;
  std::set<BucketId> with_versions_;
  std::string waits_for_ = "the start", last_seen_;  // for a complaint
  std::string refusal_;                              // of the last request
  bool lingered_ = false, checked_ = false, ended_ = false;
  Scope here_;  // the clients
  Scope scope_;
};

}  // namespace covey::sim
