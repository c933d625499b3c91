// EncryptionApi: /v1/kms: the keys that encrypt objects.
#pragma once

#include <string>

#include "gossip/ring/topology.h"
#include "report/json.h"
#include "store/crypt/encryption_keys.h"
#include "store/objects/objects.h"
#include "store/objects/rewrapper.h"
#include "store/objects/users/users.h"

namespace covey {

class EncryptionApi {
 public:
  struct Sources {
    EncryptionKeys& keys;
    Rewrapper& rewrapper;
    ObjectStore& objects;
    Users& users;
    const Topology& topology;
  };
  // Everything outlives it.
  EncryptionApi(const Clock& clock, Sources sources) : clock_(clock), sources_(sources) {}

  // GET: all. POST {"name", "verb"}: "create" (with a "secret" in base64: import; with "external":
  // the name of a key of the key management service), "rotate", "disable", "enable", "delete".
  // "rotate" with {"rewrap": true} takes what there is along.
  Task<HttpResponse> answer(std::string method, std::string verb, Json wish);

 private:
  // {"name"}, and where to go on: what an earlier answer had in "next". Counts for a second.
  Task<HttpResponse> count(Json wish);
  Task<Status> create_external(Json wish);

  const Clock& clock_;
  Sources sources_;
};

}  // namespace covey
