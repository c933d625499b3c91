// What nodes say to each other about profiles (PeerService::kErasure).
#pragma once

#include <string>
#include <vector>

#include "base/core/ids.h"
#include "base/core/result.h"
#include "gossip/ring/columns.h"

namespace covey {

inline constexpr size_t kErasureItemsMax = 1024;  // in one message

// A version that is to be coded.
struct Coding {
  VersionId version;
  uint32_t blocks = 0;  // from the first on
  bool slow = false;
  ErasureCode code = ErasureCode::kNarrow;
};

// A copy in another partition that shares the blocks of `version`.
struct CopyClass {
  VersionId version;
  VersionId owner, holder;  // of its block reference
  std::string storage_class;
};

struct ErasureMessage {
  enum class Kind : uint8_t {
    // Reply: '1' for each of `codings` whose column the node has, under this very epoch.
    kHasColumn = 1,
    // The sender has heard that of all others. It is no command: the node asks for itself.
    kAllHave = 2,
    kCopyClasses = 3,
  };
  Kind kind = Kind::kHasColumn;
  PartitionId home = 0;
  uint32_t epoch = 0;
  std::vector<Coding> codings = {};
  std::vector<CopyClass> copies = {};
};

std::string encode_erasure_message(const ErasureMessage& message);
Result<ErasureMessage> decode_erasure_message(std::string_view bytes);  // kInvalid

}  // namespace covey
