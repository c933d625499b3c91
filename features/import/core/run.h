// ImportRun: one node's term of running the import. It does what the phase asks for, and carries
// out the operator's requests (imports.h). Every step can be repeated, by this node or by the next.
//
// Loop thread only.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "features/import/core/bodies.h"
#include "features/import/core/final_check.h"
#include "features/import/core/names.h"
#include "features/import/core/way_back.h"

namespace covey {

class ImportRun {
 public:
  // Everything outlives it.
  struct Deps {
    Runtime runtime;
    Registers& registers;
    const Topology& topology;
    Store& store;
    Links& links;
    Events& events;
    ImportTable& table;
    const ImportSettings& settings;
    NodeId self;
    std::function<bool()> is_first;  // whether this node is the one to run the import
  };
  ImportRun(Deps deps, ImportRef import, std::shared_ptr<OldStore> old);

  // Until the import has ended, another node is to run it, or stop() is called.
  Task<Status> run();
  void stop();

 private:
  using State = rows::ImportState;
  // Watches the operator's row, and saves the figures.
  Task<void> keep_books();
  ImportRef newest_row() const;
  Task<Status> step();
  Task<Status> enter(State::Phase phase);
  Task<Status> answer(const rows::ImportRow& request, std::string refusal = {});
  // REQUIRES: the request has no answer yet.
  Task<Status> carry_out(ImportRef request);

  Task<Status> copy_names();
  Task<Status> refresh();
  Task<Status> prepare(ImportRef request);
  Task<Status> switch_over(ImportRef request);
  // False: the old store still changes, or there is a newer request.
  Task<Result<bool>> take_last_changes(const rows::ImportRow& request);
  Task<Status> open_bucket(std::string name);
  Task<Status> open();
  Task<Status> go_back(ImportRef request);
  Task<Status> finish(ImportRef request);
  Task<Status> discard_far();
  Task<Status> end();
  bool is_overdue() const;

  const Deps deps_;
  Scope scope_;
  ImportLedger ledger_;
  ImportPacer pacer_;
  const ImportTerm term_;
  BucketClaims claims_;
  OldFollower follower_;
  NameCopier names_;
  BodyJob bodies_;
  WayBack way_back_;
  FinalCheck final_check_;

  bool claimed_ = false;
  TimePoint next_pass_;
  uint64_t listed_for_ = 0;   // the request for which the last pass has begun
  uint64_t checked_for_ = 0;  // the request for which the final check has begun
  uint64_t attempt_ = 0;      // the request that is being carried out,
  TimePoint attempt_began_;   // and since when
};

// Whether both rows lead to the same store in the same way.
bool has_same_way(const rows::ImportRow& a, const rows::ImportRow& b);

}  // namespace covey
