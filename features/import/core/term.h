// ImportTerm: what all parts of a running import work with. It lasts as long as one node's term.
#pragma once

#include <chrono>
#include <memory>

#include "base/async/together.h"
#include "features/import/core/import_table.h"
#include "features/import/core/ledger.h"
#include "features/import/core/pacer.h"
#include "store/objects/store.h"

namespace covey {

// For one call of the store, with all its steps.
inline constexpr Duration kImportCallWithin = std::chrono::seconds(30);

// Everything outlives the parts.
struct ImportTerm {
  Runtime runtime;
  Scope& scope;  // is asked to stop when the term is over
  Store& store;
  const ImportSettings& settings;
  const ImportRef import;  // as it was when the term began. Its request and its pace may be old
  const std::shared_ptr<OldStore> old;
  ImportLedger& ledger;
  ImportPacer& pacer;

  TimePoint now() const { return runtime.clock.now(); }
  TimePoint soon() const { return runtime.clock.after(kImportCallWithin); }
  // Errors: kCancelled (the term is over).
  Task<Status> sleep(Duration time) const {
    const bool goes_on = co_await scope.sleep(runtime.clock, time);
    if (!goes_on)
      co_return fail(ErrorCode::kCancelled, "this node is no longer running the import");
    co_return Status();
  }
};

// Whether the import wants the old store's bucket of this name.
inline bool is_wanted(const rows::ImportRow& import, std::string_view bucket) {
  const auto& named = import.buckets();
  return named.empty() || std::find(named.begin(), named.end(), bucket) != named.end();
}

}  // namespace covey
