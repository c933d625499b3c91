// ImportLedger: the state of the import in the node that runs it. What is saved here is what the
// next node goes on with, and what operators see.
//
// Loop thread only.
#pragma once

#include <functional>
#include <string>

#include "base/async/event.h"
#include "base/async/runtime.h"
#include "proto/import.pb.h"
#include "store/register/registers.h"

namespace covey {

using ImportFailures = google::protobuf::RepeatedPtrField<rows::ImportFailure>;
// Adds the failure unless enough are named. Long texts are cut, so that the state fits into a row.
void name_failure(ImportFailures& named, std::string_view bucket, std::string_view key,
                  std::string_view error);

class ImportLedger {
 public:
  // Everything outlives it.
  ImportLedger(Runtime runtime, Registers& registers, RegisterKey key)
      : runtime_(runtime), registers_(registers), key_(std::move(key)) {}

  // Begins a new term, and reads the state.
  Task<Status> take(NodeId self);
  // `state` is durable when it completes. Errors: kPreconditionFailed (the term is over), and those
  // of Registers::mutate.
  Task<Status> save();
  // Likewise, unless nothing has changed lately. So a state at rest does not wear a disk out.
  Task<Status> save_changes();
  bool is_replaced() const { return replaced_; }

  // The parts of the import fail and recover by themselves. The state shows the first that fails.
  enum class Part : uint8_t { kNames, kBodies };
  void note(Part part, const Status& outcome);

  rows::ImportState state;

 private:
  Runtime runtime_;
  Registers& registers_;
  const RegisterKey key_;
  Semaphore turn_{1};
  bool replaced_ = false;
  std::string saved_;  // empty: the last write has failed
  TimePoint saved_at_;
  std::string errors_[2];
};

}  // namespace covey
