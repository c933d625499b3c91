// The carrier of the plain link by which an import sends clients' writes back to the old store. As
// the real one does, it makes the current object of a key equal to the one here.
#pragma once

#include <cstdint>
#include <map>
#include <memory>

#include "features/replication/core/carrier.h"
#include "tests/sim/cluster/import_log.h"
#include "tests/sim/cluster/old_line.h"

namespace covey::sim {

class WayBack {
 public:
  // Everything outlives it.
  WayBack(World& world, OldBuckets& old, OldLine& line, const ImportLog& log)
      : world_(world), old_(old), line_(line), log_(log) {}

  // It outlives the carrier.
  std::unique_ptr<Carrier> carrier_of(Incarnation& from, CarrierDeps deps);
  // What a GET of the key gives in the old store; nullptr: nothing.
  const KeptVersion* current(const ImportedKey& key) const;

 private:
  class Plain;

  World& world_;
  OldBuckets& old_;
  OldLine& line_;
  const ImportLog& log_;
  // A plain link does not promise that a late request of a replaced holder is refused. This one
  // refuses it, so that the judge can be exact.
  uint64_t last_look_ = 0;
  std::map<ImportedKey, uint64_t> newest_look_;
};

}  // namespace covey::sim
