// ImportService: the door to imports.h on a node. The node that writes the buckets' rows also runs
// the import. Every node reads far bodies for its own clients.
//
// Loop thread only.
#pragma once

#include <memory>
#include <set>

#include "base/async/jobs.h"
#include "features/events/core/events.h"
#include "features/import/core/imports.h"
#include "features/import/core/settings.h"
#include "features/replication/core/links.h"
#include "store/register/service.h"

namespace covey {

class ImportRun;

class ImportService final : public Imports {
 public:
  // Everything outlives it.
  struct Deps {
    Runtime runtime;
    RegisterService& registers;
    const Topology& topology;
    Store& store;
    Links& links;
    Events& events;
    ImportTable& table;
    const ControlTables& control;  // in which that is stored
    const ImportSettings& settings;
    NodeId self;
    OldStoreMaker make_old_store;  // empty: this node cannot import
  };
  explicit ImportService(Deps deps);

  // The caller has to run it.
  Job job();
  // Requests wait for no switch any more, and another node is to run the import.
  void end_waiting();
  // Likewise, and nothing is read from the old store any more.
  void request_stop();

  ImportRef current() const override { return deps_.table.current(); }
  Task<Result<std::string>> may_start(rows::ImportRow import, TimePoint deadline) override;
  Task<Status> start(rows::ImportRow import, TimePoint deadline) override;
  Task<Status> adjust(ImportRef before, rows::LinkRow old, bool fast, TimePoint deadline) override;
  Task<Result<uint64_t>> request(rows::ImportRow::Action action, bool force,
                                 TimePoint deadline) override;
  Task<Result<ImportStatus>> status(TimePoint deadline) override;
  Task<Result<ImportCheck>> check(std::string cursor, ImportCheck::Depth depth,
                                  TimePoint deadline) override;
  Task<Result<BucketRef>> wait_until_open(BucketRef bucket) override;

 private:
  bool is_first() const;
  Task<Status> run();
  // One that request_stop() interrupts. Null: this node stops, or cannot import.
  std::shared_ptr<OldStore> make(const rows::ImportRow& import);
  // The one for clients and operators of this node.
  std::shared_ptr<OldStore> shared_old_store();
  Task<Result<std::vector<OldBucket>>> ask_buckets(const rows::ImportRow& import,
                                                   TimePoint deadline);

  const Deps deps_;
  bool waits_ = true, stopping_ = false;
  ImportRun* run_ = nullptr;
  ImportRef shared_of_;
  std::shared_ptr<OldStore> shared_;
  std::vector<std::weak_ptr<OldStore>> made_;
  size_t held_ = 0;  // requests that wait for the switch
};

}  // namespace covey
