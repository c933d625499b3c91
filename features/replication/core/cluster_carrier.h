// The carrier to another Covey cluster: every version keeps its id, date and ETag.
#pragma once

#include <memory>
#include <string>

#include "features/replication/core/carrier.h"

namespace covey {

// The connection of one node to the other cluster. features/replication/carriers has the real one,
// which posts to /BUCKET?covey-link; the simulation has its own.
class LinkLine {
 public:
  // REQUIRES: no post() is under way.
  virtual ~LinkLine() = default;
  // Brings `bytes` bytes of `body` to Links::serve() of that bucket, and returns what that has
  // returned. Calls may overlap. It ends when nothing has moved for a minute. The message of an
  // error is for people and has no secret. Errors: those of `body`; kDenied, kNoSuchBucket,
  // kNotImplemented (the other side is no Covey, or an older one); else any.
  virtual Task<Result<std::string>> post(std::string bucket, std::unique_ptr<BodyReader> body,
                                         uint64_t bytes) = 0;
  // Every post() under way is to end soon. Nothing is sent afterwards.
  virtual void interrupt() = 0;
};

std::unique_ptr<Carrier> cluster_carrier(std::unique_ptr<LinkLine> line, CarrierDeps deps);

}  // namespace covey
