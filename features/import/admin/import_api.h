// ImportApi: /v1/import: the import from another store. docs/guide/migration.md describes the
// commands behind it.
#pragma once

#include <string>

#include "admin/feature.h"
#include "features/import/admin/import_health.h"
#include "features/import/source/survey.h"
#include "features/replication/core/links.h"

namespace covey {

class ImportApi {
 public:
  struct Sources : Feature::Core {
    Runtime runtime;
    Imports& imports;
    Links& links;
  };
  // Everything outlives it.
  explicit ImportApi(Sources sources) : sources_(std::move(sources)) {}

  //   GET          import_json(). With {"brief": true} it lacks the way back, and is quicker
  //   GET uploads  the multipart uploads that are open in the old store
  //   GET check    {"from"}: one step
  //   POST survey, start       what import_of() reads, and "owner". A survey changes nothing
  //   POST pause, resume, set  answer as GET
  //   POST prepare, copy, switch, back, finish, cancel
  //                {"force"}: stores that wish, and answers its number as "attempt". GET shows it
  //                as "answered" once it was carried out, or with a "refusal"
  // Address and secret key stand in "secrets", which the audit log leaves out.
  Task<HttpResponse> answer(std::string method, std::string verb, Json wish);

  // Asks how far the import is, if there is one. After an error the figures stay as they were.
  Task<Status> look(TimePoint deadline);
  // As of the last look(), for `covey status`, the problems and /metrics.
  ImportFigures figures() const;

 private:
  // import_api.cpp
  Task<Result<Json>> status(bool brief);
  Task<Json> way_back();
  Task<Result<Json>> open_uploads();
  Task<Result<Json>> check(std::string from, bool all);
  Task<Result<Json>> adjust(std::string verb, Json wish);
  Task<Result<Json>> pass_on(std::string verb, bool force);
  // Asks the other nodes first. Errors: kNotFound, kUnavailable.
  Task<Result<ImportRef>> find();
  TimePoint soon() const;

  // import_start.cpp
  Task<Result<Json>> begin(Json wish, bool starts);
  // The id of the user who will own the buckets; empty: that user has yet to be made.
  Task<Result<std::string>> known_owner(rows::ImportRow import, std::string named);
  Task<Status> check_no_own_buckets(AccessKey root);
  Task<Result<std::string>> make_owner(rows::ImportRow import);

  Sources sources_;
  rows::ImportState state_;
};

}  // namespace covey
