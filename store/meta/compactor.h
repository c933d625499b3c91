// Compactor: gives the unused room in LMDB's file back to the file system, when the file has become
// far larger than its rows (docs/internals/formats/metadata.md, Room).
//
// Loop thread only.
#pragma once

#include <string>

#include "base/async/jobs.h"
#include "base/async/runtime.h"
#include "base/async/work_budget.h"
#include "store/meta/row_space.h"

namespace covey {

class Lmdb;

bool is_worth_compacting(RowSpace space);

class Compactor {
 public:
  struct Troubles {
    // The damage may be the copy's. A check tells whether the file in use has it.
    std::function<void()> check;
    std::function<void(const Error&)> fatal;  // as in KvOptions
  };
  // Everything outlives it. `dir` holds LMDB's file.
  Compactor(Runtime runtime, Lmdb& lmdb, std::string dir, Troubles troubles)
      : runtime_(runtime), lmdb_(lmdb), dir_(std::move(dir)), troubles_(std::move(troubles)) {}

  Job job();

 private:
  Task<Status> pass(Scope& scope);
  Task<Status> after_step(WorkBudget& budget, uint64_t copied_bytes);
  Task<Status> check_room();

  Runtime runtime_;
  Lmdb& lmdb_;
  std::string dir_;
  Troubles troubles_;
  TimePoint not_before_;
  bool running_ = false;
  uint64_t copied_bytes_ = 0;
};

}  // namespace covey
