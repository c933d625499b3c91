#include "features/import/core/state_table.h"

#include <fmt/core.h>

#include "base/core/seeded_bug.h"
#include "store/objects/model/digest.h"
#include "store/objects/tables/keys.h"

namespace covey {

Result<rows::ImportState> parse_import_state(std::string_view row) {
  rows::ImportState state;
  if (!state.ParseFromArray(row.data(), static_cast<int>(row.size())))
    return fail(ErrorCode::kCorrupt, "cannot decode the import state");
  return state;
}

RegisterKey import_state_key(const Topology& topology, std::string id) {
  return {TableId::kImports, buckets_partition(topology.layout()->current.partitions()),
          std::move(id)};
}

Task<Result<rows::ImportState>> read_import_state(Registers& registers, RegisterKey key,
                                                  TimePoint deadline) {
  CO_TRY(const ReadResult read, co_await registers.read(std::move(key), false, Fence{}, deadline));
  co_return parse_import_state(read.row.value_or(""));
}

Task<Result<std::string>> next_import_id(Registers& registers, const Topology& topology,
                                         TimePoint deadline) {
  for (uint64_t number = 1;; ++number) {  // one read for each import that the cluster has had
    if (SEEDED_BUG("import-own-id"))
      co_return hex_encode(digest(DigestKind::kMd5, topology.self().view()));
    const std::string name = fmt::format("import {} {}", topology.layout()->cluster.hex(), number);
    std::string id = hex_encode(digest(DigestKind::kMd5, name));
    CO_TRY(const rows::ImportState state,
           co_await read_import_state(registers, import_state_key(topology, id), deadline));
    if (state.phase() != rows::ImportState::ENDED) co_return id;
  }
}

Result<RegisterTable::Write> ImportStateTable::apply(const std::optional<std::string>& current,
                                                     const Mutation& mutation) const {
  if (mutation.body.empty())
    return fail(ErrorCode::kInvalid, "internal error: empty import state update");
  TRY(rows::ImportState now, parse_import_state(current.value_or("")));
  TRY(const rows::ImportState want, parse_import_state(std::string_view(mutation.body).substr(1)));
  Write write;
  if (mutation.body[0] == kTakeImport) {
    now.set_id(want.id()), now.set_node(want.node()), now.set_term(now.term() + 1);
    write.row = write.reply = now.SerializeAsString();
    return write;
  }
  if (want.term() != now.term())
    return fail(ErrorCode::kPreconditionFailed, "another node has taken over the import");
  if (want.serial() <= now.serial())
    return fail(ErrorCode::kConflict, "a newer import state has already been saved");
  write.row = mutation.body.substr(1);
  return write;
}

}  // namespace covey
