// ImportApi: /v1/import: the import from another store. docs/guide/migration.md describes the
// commands behind it.
#pragma once

#include <string>

#include "admin/core.h"
#include "features/import/admin/import_health.h"
#include "features/import/source/survey.h"
#include "features/replication/core/links.h"

namespace covey {

class ImportApi {
 public:
  struct Sources : AdminCore {
    Runtime runtime;
    Imports& imports;
    Links& links;
  };
  // Everything outlives it.
  ImportApi(AdminRegistry& admin, Sources sources);

 private:
  // import_api.cpp
  // Asks how far the import is, if there is one. After an error the figures stay as they were.
  Task<Status> look(TimePoint deadline);
  Task<void> look_briefly();
  // As of the last look(), for `covey status`, the problems and /metrics.
  ImportFigures figures() const;
  Task<Result<api::ImportState>> status(api::ImportQuestion request);
  Task<api::ImportWayBack> way_back();
  Task<Result<api::ImportUploads>> open_uploads();
  Task<Result<api::ImportCheckStep>> check(api::ImportCheckRequest request);
  Task<Result<api::ImportState>> adjust(std::optional<bool> paused, api::ImportChange request);
  Task<Result<api::ImportAttempt>> pass_on(rows::ImportRow::Action action, api::ImportStep request);
  // Asks the other nodes first. Errors: kNotFound, kUnavailable.
  Task<Result<ImportRef>> find();

  // import_start.cpp
  Task<Result<api::ImportSurvey>> preview(api::NewImport request);
  Task<Result<api::ImportPlan>> start(api::NewImport request);
  Task<Result<rows::ImportRow>> checked_import(const api::NewImport& request);
  api::ImportPlan plan_of(const rows::ImportRow& import, const std::string& owner,
                          bool started) const;
  // The id of the user who will own the buckets; empty: that user has yet to be made.
  Task<Result<std::string>> known_owner(rows::ImportRow import, std::string named);
  Task<Status> check_no_own_buckets(AccessKey root);
  Task<Result<std::string>> make_owner(rows::ImportRow import);

  Sources sources_;
  rows::ImportState state_;
};

}  // namespace covey
