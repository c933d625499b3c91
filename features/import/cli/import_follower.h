// ImportFollower: gives the import a wish, and shows progress until it is answered. It prints no
// errors, so that a command can undo its steps first.
#pragma once

#include <functional>
#include <string>

#include "base/os/uv_loop.h"
#include "cli/commands.h"
#include "features/import/cli/interruption.h"

namespace covey {

// Errors of all: kCancelled (Ctrl-C), kUnavailable (this node does not answer), kOverloaded (too
// few others do), and kInvalid for the rest.
class ImportFollower {
 public:
  explicit ImportFollower(const CliOptions& options) : options_(options) {}

  // Stores the wish, and returns the answer of the node.
  Result<Json> wish(const std::string& verb, bool force) const;
  // Until that wish was carried out. Returns the state then. Errors: also kDenied (it was refused).
  Result<Json> await(const Json& stored);
  Result<Json> carry_out(const std::string& verb, bool force);
  // Until `reached` is true of the state, or the import has ended. It outlasts a restart of the
  // node or of the old store, but gives up when either fails for minutes.
  Result<Json> until(const std::function<bool(const Json&)>& reached,
                     std::chrono::milliseconds every);

  TimePoint now() const { return clock_.now(); }
  Interruption& interruption() { return interruption_; }

 private:
  Result<Json> ask(const std::string& method, const std::string& target, const Json& body) const;

  const CliOptions& options_;
  UvLoop clock_{"covey"};
  Interruption interruption_;
};

// Prints the error, and returns the exit code.
int import_failed(const Error& error, const std::string& then = {});

}  // namespace covey
