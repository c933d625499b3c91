// Carrier: brings the state of keys to the other side of one link. It compares states, so the same
// thing may be carried twice, and things may be carried in any order. One kind speaks to Covey
// (cluster_carrier.h), another to any S3 store (features/replication/carriers).
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "features/events/core/sink.h"
#include "features/replication/core/link_table.h"
#include "features/replication/core/rules.h"
#include "features/replication/core/throttle.h"
#include "store/objects/store.h"

namespace covey {

// What has changed, or may have.
struct Changed {
  enum class Why : uint8_t {
    kMade,     // a version was made or removed, or a key without versions was written or deleted
    kDetails,  // its tags, its ACL or a lock
    kExists,   // a walk has met it: rules without `existing` ask is_in_time()
  };
  std::string key;
  std::optional<uint64_t> order;  // of the version; nullopt: any version of the key
  Why why = Why::kMade;
  // Of a key without versions: a client has deleted it. Such a key leaves no trace.
  bool deleted = false;
};

struct Carried {
  // kTaken: the other side has the state, or no rule wants it. kRefused: it cannot be read (SSE-C),
  // or the other side does not take it. kAway: the line or the other store fails, or this cluster
  // has no quorum. kFault: as SendOutcome says.
  SendOutcome outcome;
  bool sent = false;      // the other side was changed
  bool hopeless = false;  // of kRefused: no other try can help
};

inline bool needs_client_key(const rows::HeadRow& version) {
  return version.encryption().kind() == static_cast<uint32_t>(Encryption::Kind::kClient);
}
inline constexpr std::string_view kUnderClientKey =
    "objects encrypted with SSE-C cannot be replicated without the client's key";

// What the other side says of a bucket.
struct Greeting {
  std::string said;        // for people: "Covey, the bucket has versions", "an S3 store"
  rows::LinkAnswer hello;  // empty from a plain S3 store
  // Of a plain S3 store, for LinkRow. nullopt: they could not be tried, or were not.
  std::optional<std::vector<std::string>> refused_headers;
  std::string warning;  // for people: what has failed in that try
};

// One step of a comparison of both sides.
struct CheckPage {
  struct Difference {
    std::string key;
    std::string version_id;  // empty over a plain link
    std::string what;        // for people: "missing there", "only there", "its tags differ"
  };
  uint64_t compared = 0;
  std::vector<Difference> differences;
  // What only the other side has, where the rules send no removals. It is no fault.
  uint64_t only_there = 0;
  std::string next;  // printable: where the next step begins; empty: this was the last one
};

class Carrier {
 public:
  // REQUIRES: no call is under way.
  virtual ~Carrier() = default;

  // The most things of one carry().
  virtual size_t batch_max() const = 0;
  // One result for each thing, in their order. Calls may overlap, but no two of them have the same
  // key. It tries once. It may take hours for a large body, and the next call goes on with a body
  // where this one broke off. REQUIRES: !to.empty().
  virtual Task<std::vector<Carried>> carry(BucketRef bucket, Destination to,
                                           std::vector<Changed> things) = 0;
  // Whether the other side answers, has the bucket, and takes the link's key. It changes nothing.
  // `path`: LinkCall::path. Without one, a plain store is also tried for what it refuses. The
  // message of an error says what to do next.
  virtual Task<Result<Greeting>> greet(std::string bucket, std::vector<std::string> path) = 0;
  // Compares about a thousand things. `from`: CheckPage::next, or empty. REQUIRES: !to.empty().
  virtual Task<Result<CheckPage>> check(BucketRef bucket, Destination to, std::string from) = 0;
  // For people: what it leaves out of the objects, as far as it knows that the other side refuses
  // it.
  virtual std::vector<std::string> left_out() const { return {}; }
  // Every call under way is to end soon. Nothing is sent afterwards.
  virtual void interrupt() = 0;
};

// Everything outlives the carrier.
struct CarrierDeps {
  Runtime runtime;
  Store& store;
  Throttle& throttle;
  uint64_t piece_bytes = kCipherBlockBytes;  // LinkSettings'
};
// Never null, and never blocks: what is wrong with the link shows in the results.
using CarrierMaker = std::function<std::unique_ptr<Carrier>(LinkRef link, CarrierDeps deps)>;

}  // namespace covey
