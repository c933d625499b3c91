// ClassesApi: /v1/classes: the profiles of storage classes.
#pragma once

#include "gossip/ring/topology.h"
#include "report/json.h"
#include "s3gw/http/http.h"
#include "store/erasure/classes.h"

namespace covey {

class ClassesApi {
 public:
  // Everything outlives it.
  ClassesApi(const Clock& clock, const Topology& topology, StorageClasses& classes)
      : clock_(clock), topology_(topology), classes_(classes) {}

  // GET: all. POST "set" with {"name"} and "coded" or "slow", of which the missing one stays;
  // "pause"; "resume".
  Task<HttpResponse> answer(std::string method, std::string verb, Json wanted);

 private:
  Task<Status> change(std::string verb, Json wanted);

  const Clock& clock_;
  const Topology& topology_;
  StorageClasses& classes_;
};

// The class as S3 writes it, whatever its case. Errors: kInvalid, with all names.
Result<std::string> storage_class_named(std::string name);
// Errors: kInvalid (a node runs a release without profiles).
Status check_erasure_level(const Topology& topology);

}  // namespace covey
