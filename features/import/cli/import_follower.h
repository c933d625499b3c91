// ImportFollower: gives the import a request, and shows progress until it is answered. It prints no
// errors, so that a command can undo its steps first.
#pragma once

#include <functional>
#include <string>

#include "base/os/uv_loop.h"
#include "cli/client.h"
#include "cli/interruption.h"

namespace covey {

using ImportStepCall = api::Call<api::ImportStep, api::ImportAttempt>;

// Errors of all: kCancelled (Ctrl-C), kUnavailable (this node does not answer), kOverloaded (too
// few others do), and kInvalid for the rest.
class ImportFollower {
 public:
  explicit ImportFollower(const Cli& cli) : cli_(cli) {}

  // Stores the request, and returns the answer of the node.
  Result<api::ImportAttempt> request(ImportStepCall step, bool force) const;
  // Until that request was carried out. Returns the state then. Errors: also kDenied (it was
  // refused).
  Result<api::ImportState> await(const api::ImportAttempt& stored);
  Result<api::ImportState> carry_out(ImportStepCall step, bool force);
  // Until `reached` is true of the state, or the import has ended. It outlasts a restart of the
  // node or of the old store, but gives up when either fails for minutes.
  Result<api::ImportState> until(const std::function<bool(const api::ImportState&)>& reached,
                                 std::chrono::milliseconds every);

  TimePoint now() const { return clock_.now(); }
  Interruption& interruption() { return interruption_; }

 private:
  const Cli& cli_;
  UvLoop clock_{"covey"};
  Interruption interruption_;
};

// Prints the error, and returns the exit code.
int import_failed(const Error& error, const std::string& then = {});

}  // namespace covey
