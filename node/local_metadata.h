// LocalMetadata: who this node is, and the metadata on its own disks. Both belong together: an
// identity whose metadata is gone must not speak for what that had promised, so it goes, too.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/async/disk_waits.h"
#include "base/async/jobs.h"
#include "base/async/runtime.h"
#include "box/check_note.h"
#include "config/config.h"
#include "peer/identity/secrets.h"
#include "report/problems.h"
#include "store/meta/compactor.h"
#include "store/meta/snapshots.h"

namespace covey {

class LocalMetadata {
 public:
  // Everything outlives it. `fatal` is told that a disk failed.
  LocalMetadata(const Config& config, Runtime runtime, std::function<void(const Error&)> fatal);
  // REQUIRES: close() has completed if open() was called.
  ~LocalMetadata() = default;

  // Opens both, or makes them at the first start. REQUIRES: the folders are there, and locked.
  // Errors: kCorrupt (also damaged()), kDenied (they are another node's), kIo, kNoSpace.
  Task<Status> open(const SecretRing& secrets);
  // Begins to check the metadata, to copy it for a rebuild, and to keep its file small.
  void start(Jobs& jobs);
  void request_stop() { scope_.request_stop(); }
  Task<void> close();

  const NodeIdentity& identity() const { return identity_; }
  struct Start {
    uint64_t boot = 0;
    bool fresh = false;  // the id was made at this start
  };
  const Start& this_start() const { return start_; }
  Kv& kv() { return *kv_; }
  // Of the metadata, and of blocks, too.
  DiskWaits& disk_waits() { return disk_waits_; }
  Verifier& verifier() { return *verifier_; }
  Snapshots& snapshots() { return *snapshots_; }
  // The metadata was found damaged (says how). It is known at the latest after close().
  const std::optional<std::string>& damaged() const { return damaged_; }
  // Told once when metadata in use is found damaged. Set it before start().
  std::function<void(const std::string& what)> on_damage = [](const std::string&) {};
  std::vector<Problem> problems() const;

 private:
  Task<Status> open_store(const SecretRing& secrets);
  void met_damage(const Error& error);
  bool is_own(const std::string& data_dir) const;

  const Config& config_;
  Runtime runtime_;
  std::function<void(const Error&)> fatal_;
  CheckNote check_note_;
  NodeIdentity identity_;
  Start start_;
  std::optional<std::string> damaged_;
  bool started_ = false;
  DiskWaits disk_waits_{runtime_.clock};
  std::unique_ptr<Kv> kv_;
  std::unique_ptr<Verifier> verifier_;
  std::unique_ptr<Snapshots> snapshots_;
  std::optional<Compactor> compactor_;
  Scope scope_;
};

}  // namespace covey
