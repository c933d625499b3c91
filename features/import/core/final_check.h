// FinalCheck: the check that `finish` makes before the old store is forgotten. It asks only whether
// every version of the old store is here, by the listings: it compares no metadata, tags, locks or
// bytes.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "features/import/core/check.h"

namespace covey {

class FinalCheck {
 public:
  // Compares one page. After an error it can be called again. REQUIRES: !is_done().
  Task<Status> step(CheckedImport import);
  bool is_done() const { return done_; }
  // Why the import must not finish, and what to do; empty: it may. REQUIRES: is_done().
  std::string refusal() const;

 private:
  std::string cursor_;
  bool done_ = false;
  uint64_t old_versions_ = 0;
  std::optional<ImportCheck::Difference> obstacle_;
};

}  // namespace covey
