// The one way to ask for a version of a key: by readers, by copies that look at their source again,
// and by whoever gives data back. The head is asked first or at the same time, for it says which
// past versions count.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "store/objects/versions/version_name.h"
#include "store/register/registers.h"

namespace covey {

// Reads a register; with its small body if there is one and `with_inline` says so.
using ReadRow = std::function<Task<Result<ReadResult>>(RegisterKey key, bool with_inline)>;

struct FoundVersion {
  rows::HeadRow row;
  std::optional<std::string> inline_body;
};

// Linearizable. `read` outlives the call. Errors: kNoSuchVersion; those of `read`.
Task<Result<FoundVersion>> find_version(const ReadRow& read, RegisterKey head,
                                        rows::VersionMessage target, bool with_inline);

}  // namespace covey
