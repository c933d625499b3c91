// BlockReferences: rows that let a copy use the data of its source without moving them. They stand
// beside the source's head, in the partition that holds its blocks.
#pragma once

#include <vector>

#include "base/async/runtime.h"
#include "base/core/ids.h"
#include "base/core/result.h"

namespace covey {

class Heads;
class Registers;
struct HeadAt;
namespace rows {
class ManifestPart;
}

class BlockReferences {
 public:
  // Everything outlives it.
  BlockReferences(Runtime runtime, Scope& scope, Registers& registers, Heads& heads)
      : runtime_(runtime), scope_(scope), registers_(registers), heads_(heads) {}

  // Lets `holder` use the data behind `parts`: writes block references at their owners, after which
  // the source was still there. Errors: kConflict (it was not: there are no references).
  Task<Status> add(std::vector<rows::ManifestPart>& parts, const HeadAt& source, VersionId holder,
                   TimePoint deadline);
  // Of a copy whose row was not written, nor will be. The client does not wait for it: what cannot
  // be given back stays, and keeps blocks that nobody needs, no more.
  void give_back(std::vector<rows::ManifestPart> parts);

 private:
  // The references behind `parts`.
  Task<Status> put(const std::vector<rows::ManifestPart>& parts, bool stand, TimePoint deadline);
  Task<void> remove(std::vector<rows::ManifestPart> parts);
  Task<Status> still_there(const HeadAt& source, TimePoint deadline);

  Runtime runtime_;
  Scope& scope_;
  Registers& registers_;
  Heads& heads_;
  size_t removing_ = 0;
};

}  // namespace covey
