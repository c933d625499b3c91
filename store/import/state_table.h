// The register in which an import keeps how far it is: one rows::ImportState for each import.
#pragma once

#include <string>

#include "proto/import.pb.h"
#include "store/objects/tables/tables.h"

namespace covey {

// The first byte of a mutation. An ImportState follows.
inline constexpr char kTakeImport = 't';  // raises the term, for its `node`. Replies with the row
inline constexpr char kSaveImport = 's';  // kPreconditionFailed: its term is over

class ImportStateTable final : public PlainTable {
 public:
  TableId id() const override { return TableId::kImports; }
  Result<Write> apply(const std::optional<std::string>& current,
                      const Mutation& mutation) const override;
};

RegisterKey import_state_key(const Topology& topology, std::string id);
// Errors: kCorrupt.
Result<rows::ImportState> parse_import_state(std::string_view row);

}  // namespace covey
