// SealedRows: a control table of named messages with secrets in them, which an operator defines.
// Every node has them all in memory. They are stored sealed by the cluster's secret.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/core/log.h"
#include "base/core/text.h"
#include "store/crypt/cluster_sealer.h"
#include "store/table/control.h"

namespace covey {

inline constexpr size_t kSealedNameBytesMax = 64;

// Letters, digits, '-' and '_'.
inline bool is_row_name(std::string_view name) { return is_word(name, "-_", kSealedNameBytesMax); }

// `Row` is a message with a field `name`.
template <class Row>
class SealedRows : public SealedTable {
 public:
  using Ref = std::shared_ptr<const Row>;
  struct Kind {
    const char* table;
    const char* purpose;  // ClusterSealer's
    const char* noun;     // for people
    size_t most;
  };
  // `tables` outlives it. REQUIRES: sodium_init() was called.
  SealedRows(ControlTables& tables, const std::vector<std::string>& cluster_secrets, Kind kind)
      : tables_(tables), kind_(kind), sealer_(kind.purpose) {
    use_secrets(cluster_secrets);
    tables_.on_change(kind_.table, [this](std::string_view name) { reload(name); });
  }

  // What this node knows now. Null: there is none. A change of the row makes another object.
  Ref find(std::string_view name) const {
    auto it = rows_.find(name);
    return it == rows_.end() ? nullptr : it->second;
  }
  // By name.
  std::vector<Ref> list() const {
    std::vector<Ref> all;
    all.reserve(rows_.size());
    for (const auto& [name, row] : rows_) all.push_back(row);
    return all;
  }
  // As ControlTables::confirm: before the absence of a row is an answer.
  Task<Status> confirm(TimePoint deadline) {
    Status sure = co_await tables_.confirm(deadline);
    if (!sure.is(ErrorCode::kUnavailable)) co_return sure;
    const std::string noun = kind_.noun;
    co_return fail(ErrorCode::kUnavailable,
                   "too few nodes are responding to verify the list of " + noun + "s");
  }

  // Adds the row, or replaces the one of its name. Errors: kInvalid (its name), kTooLarge (there
  // are too many), and those of ControlTables::put.
  Task<Status> put(Row row, TimePoint deadline) {
    CO_TRY(std::string sealed, seal(row));
    co_return co_await tables_.put(kind_.table, row.name(), std::move(sealed), deadline);
  }
  Task<Status> remove(std::string name, TimePoint deadline) {
    return tables_.remove(kind_.table, std::move(name), deadline);
  }
  // Like put(), or remove() without `row`, for a change that is based on `old`, the result of
  // find(). Errors: also those of ControlTables::replace.
  Task<Status> replace(Ref old, std::optional<Row> row, TimePoint deadline) {
    const std::string name = row ? row->name() : old->name();
    std::optional<std::string> sealed;
    if (row) {
      CO_TRY(sealed, seal(*row));
    }
    if (find(name) == old) {
      Status done = co_await tables_.replace(kind_.table, name, tables_.get(kind_.table, name),
                                             std::move(sealed), deadline);
      if (!done.is(ErrorCode::kConflict)) co_return done;
    }
    co_return fail(ErrorCode::kConflict,
                   std::string("the ") + kind_.noun + " was modified concurrently; try again");
  }

  void use_secrets(const std::vector<std::string>& cluster_secrets) final {
    sealer_.use_secrets(cluster_secrets);
    for (const auto& [name, row] : tables_.list(kind_.table)) reload(name);
  }
  size_t to_reseal() const override { return to_reseal_.size(); }
  Task<Status> reseal(TimePoint deadline) override {
    const std::vector<std::string> waiting(to_reseal_.begin(), to_reseal_.end());
    for (const std::string& name : waiting) {
      const Ref row = find(name);
      if (!row || !to_reseal_.contains(name)) continue;
      std::string sealed = sealer_.seal(row->SerializeAsString(), name);
      Status done = co_await tables_.rewrite(kind_.table, name, std::move(sealed), deadline);
      if (!done && !done.is(ErrorCode::kNotFound)) co_return done;
    }
    co_return Status();
  }

 private:
  Result<std::string> seal(const Row& row) const {
    const std::string noun = kind_.noun;
    if (!is_row_name(row.name()))
      return fail(ErrorCode::kInvalid,
                  noun + " names must consist of 1 to 64 letters, digits, '-' or '_'");
    if (!find(row.name()) && rows_.size() >= kind_.most)
      return fail(ErrorCode::kTooLarge, "a cluster can have at most " + std::to_string(kind_.most) +
                                            " " + noun + "s; remove one first");
    return sealer_.seal(row.SerializeAsString(), row.name());
  }

  void reload(std::string_view name) {
    const std::string key(name);
    rows_.erase(key);
    to_reseal_.erase(key);
    const auto sealed = tables_.get(kind_.table, name);
    if (!sealed) return;
    const auto opened = sealer_.open(*sealed, name);
    auto row = std::make_shared<Row>();
    if (!opened || !row->ParseFromString(opened->plain)) {
      log_error("cannot decrypt {} {} with the cluster secret; add it again", kind_.noun, name);
      return;
    }
    if (opened->under_other) to_reseal_.insert(key);
    rows_[key] = std::move(row);
  }

  ControlTables& tables_;
  const Kind kind_;
  ClusterSealer sealer_;
  std::map<std::string, Ref, std::less<>> rows_;
  std::set<std::string> to_reseal_;
};

}  // namespace covey
