// WayBack: from the opening until the end of an import, what clients write here also goes to the
// old store. That is a plain link (features/replication/core) with a rule in each bucket.
#pragma once

#include <string>

#include "features/events/core/events.h"
#include "features/import/core/claims.h"
#include "features/replication/core/links.h"

namespace covey {

class WayBack {
 public:
  // Everything outlives it.
  WayBack(const ImportTerm& term, BucketClaims& claims, Links& links, Events& events)
      : term_(term), claims_(claims), links_(links), events_(events) {}

  // Stores the link, and holds each bucket's rule back. So the opening needs no answer of the old
  // store.
  Task<Status> prepare();
  // The link takes a new address or key of the old store, if there is a link.
  Task<Status> renew_link();
  // Every later write of the bucket is sent, if its rule counts.
  Task<Status> follow(std::string bucket);
  // Why the old store lacks some writes; empty: it has all.
  Task<std::string> why_behind();
  Task<Status> retry();
  // Removes the rules and the link.
  Task<Status> end();

 private:
  rows::LinkRow link() const;
  Task<Status> prepare_bucket(std::string name);
  Task<Status> end_bucket(std::string name);

  const ImportTerm& term_;
  BucketClaims& claims_;
  Links& links_;
  Events& events_;
};

}  // namespace covey
