// ImportTable: what the operator wants of the import. Every node has it, in a control table, sealed
// by the cluster's secret. There is one import at a time.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "features/replication/core/link_table.h"
#include "proto/import.pb.h"

namespace covey {

class OldStore;

using ImportRef = std::shared_ptr<const rows::ImportRow>;
// It never fails or blocks: what is wrong with the row shows in the results of the calls.
using OldStoreMaker = std::function<std::unique_ptr<OldStore>(const rows::ImportRow&)>;

class ImportTable final : public SealedRows<rows::ImportRow> {
 public:
  // `tables` outlives it. REQUIRES: sodium_init() was called.
  ImportTable(ControlTables& tables, const std::vector<std::string>& cluster_secrets)
      : SealedRows(tables, cluster_secrets, {"imports", "covey imports 1", "import", 1}) {}

  // Null: there is none.
  ImportRef current() const { return find(kImportName); }
};

}  // namespace covey
