// ImportApi: /v1/import: the import from another store. docs/guide/migration.md describes the
// commands behind it.
#pragma once

#include <functional>
#include <string>

#include "admin/user_names.h"
#include "features/import/admin/import_watch.h"
#include "features/import/source/survey.h"
#include "features/replication/core/links.h"
#include "store/iam/session_keys.h"
#include "store/objects/buckets/buckets.h"

namespace covey {

// What the node has for imports. Everything outlives the admin API.
struct ServedImports {
  Imports& imports;
  SessionKeys& session_keys;  // for folders
  std::function<Task<Result<Survey>>(rows::ImportRow)> survey;
  // Brings MinIO's users, and returns the id that its root has here.
  std::function<Task<Result<std::string>>(rows::ImportRow)> bring_users;
  std::function<Task<Status>(std::string import_id)> remove_users;  // those that it has brought
};

class ImportApi {
 public:
  struct Sources {
    const Clock& clock;
    ServedImports node;
    ImportWatch& watch;
    Links& links;
    UserNames& names;
    Users& users;
    Buckets& buckets;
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
};

}  // namespace covey
