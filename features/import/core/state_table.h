// The register in which an import keeps how far it is: one rows::ImportState for each import.
#pragma once

#include <string>

#include "proto/import.pb.h"
#include "store/objects/tables/tables.h"
#include "store/register/registers.h"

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
// Errors: kCorrupt, and those of Registers::read.
Task<Result<rows::ImportState>> read_import_state(Registers& registers, RegisterKey key,
                                                  TimePoint deadline);
// The id of the cluster's first import that has not ended. Starts that do not know of each other
// get the same id, so they share one state and one set of buckets, whichever row wins.
Task<Result<std::string>> next_import_id(Registers& registers, const Topology& topology,
                                         TimePoint deadline);
// Errors: kCorrupt.
Result<rows::ImportState> parse_import_state(std::string_view row);

}  // namespace covey
