// The requests of the register protocol, one type for each verb. messages.h has their encoding.
// A coroutine that takes a request by reference needs it until it completes.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/core/check.h"
#include "store/register/entry.h"
#include "store/register/registers.h"

namespace covey {

enum class Verb : uint8_t {
  kPing = 1,
  kPrepare = 2,
  kLearn = 3,
  kAccept = 4,
  kRead = 5,
  kRange = 6,
  kCommitted = 7,
  kPutAttachments = 8,
  kReadAttachment = 9,
  kFence = 10,
  kPropose = 11,
  kLookUp = 12,
  kSettle = 13,
  kLearnRows = 14,
  kLearnPositions = 15,
  kStored = 16,
  kLease = 17,
  kConfirm = 18,
  kRevoke = 19,
  kForget = 20,
  kReadLeased = 21,
  kRangeLeased = 22,
};

enum class Want : uint8_t { kRank = 0, kRow = 1, kRowInline = 2, kAll = 3 };
enum class RangeWant : uint8_t { kDigest = 0, kRanks = 1, kRows = 2 };

struct CommitNotice {
  RegisterKey key;
  Rank rank;
};

class Request {
 public:
  virtual ~Request() = default;
  Verb verb() const { return verb_; }
  template <class T>
  T& as() {
    CHECK(verb_ == T::kVerb);
    return static_cast<T&>(*this);
  }
  template <class T>
  const T& as() const {
    CHECK(verb_ == T::kVerb);
    return static_cast<const T&>(*this);
  }

  uint32_t epoch = 0;  // the layout epoch that the sender has adopted
  RegisterKey key;     // a range begins here; a request about a whole partition names only that

 protected:
  explicit Request(Verb verb) : verb_(verb) {}
  Request(const Request&) = default;
  Request(Request&&) = default;
  Request& operator=(const Request&) = default;
  Request& operator=(Request&&) = default;

 private:
  Verb verb_;
};

// `Shared` has the fields that several verbs have in common.
struct NoFields {};
template <Verb kOfType, class Shared = NoFields>
struct RequestOf : Request, Shared {
  static constexpr Verb kVerb = kOfType;
  using SharedFields = Shared;
  RequestOf() : Request(kVerb) {}
};

// A request of another verb with the same epoch, key and shared fields.
template <class To, class From>
To convert_request(const From& from) {
  To to;
  to.epoch = from.epoch, to.key = from.key;
  static_cast<typename To::SharedFields&>(to) = from;
  return to;
}

using PingRequest = RequestOf<Verb::kPing>;

// ---- to a replica

struct BallotFields {
  Ballot ballot;
};
using PrepareRequest = RequestOf<Verb::kPrepare, BallotFields>;
using LearnRequest = RequestOf<Verb::kLearn, BallotFields>;

struct LearnRowsRequest : RequestOf<Verb::kLearnRows, BallotFields> {
  std::string end;
  uint64_t limit = 0;  // of rows that exist
};

// From kEventsLevel on. The key is the bucket's id.
struct LearnPositionsRequest : RequestOf<Verb::kLearnPositions, BallotFields> {
  Rank above;
  uint64_t limit = 0;
};

struct AcceptRequest : RequestOf<Verb::kAccept> {
  Entry entry;
  Companions companions;  // those that `entry` names
  std::vector<Attachment> attachments;
  Fence fence;
  bool repair = false;  // no new row, so it may use the share of the reserve for repairs
  Guard guard;          // from kOneRoundTripLevel on
};

struct CommittedRequest : RequestOf<Verb::kCommitted> {
  std::vector<CommitNotice> notices;
};

struct ReadFields {
  Want want = Want::kRank;
  Fence fence;
};
using ReadRequest = RequestOf<Verb::kRead, ReadFields>;

struct RangeFields {
  std::string end;
  std::string stop;  // the walk ends after this key; empty: at `end`
  uint64_t limit = 0;
  std::string delimiter;
  uint32_t delimiter_from = 0;
  bool with_hidden = false;
  RangeWant range_want = RangeWant::kDigest;
  Fence fence;
};
using RangeRequest = RequestOf<Verb::kRange, RangeFields>;

struct PutAttachmentsRequest : RequestOf<Verb::kPutAttachments> {
  std::vector<Attachment> attachments;
  Fence fence;
};

struct ReadAttachmentRequest : RequestOf<Verb::kReadAttachment> {
  AttachmentName name;
};

struct FenceRequest : RequestOf<Verb::kFence> {
  Fence fence;
};

// ---- to a holder

struct OperationFields {
  OperationId operation;
  std::string body;
  Fence fence;
  uint32_t budget_ms = 0;
};

struct ProposeRequest : RequestOf<Verb::kPropose, OperationFields> {
  std::vector<Attachment> attachments;
  uint32_t from_boot = 0, to_boot = 0;  // boot epochs of the sender and the holder (proposals.h)
  uint64_t number = 0;
  std::optional<Ballot> up_to;  // as in Mutation; from kSlowLinesLevel on
  // From kOneRoundTripLevel on.
  std::optional<BlockUnderWay> block;
  std::optional<NearAnswer> near;
  bool wants_stored = false;  // the gateway listens for a StoredRequest
};

struct LookUpRequest : RequestOf<Verb::kLookUp, OperationFields> {
  Rank above;  // as `known` of Holder::find
};

struct SettleRequest : RequestOf<Verb::kSettle> {
  Rank above;  // the key is to get a higher rank
  uint32_t budget_ms = 0;
};

// From kOneRoundTripLevel on, to a gateway: its proposal is durable on the holder's replica.
struct StoredRequest : RequestOf<Verb::kStored> {
  uint32_t from_boot = 0;
  uint64_t number = 0;
  Rank rank;
  std::string reply;  // of the table
};

// ---- from kLocalReadsLevel on, to a grantor

struct LeaseRequest : RequestOf<Verb::kLease> {
  uint32_t from_boot = 0;
  uint64_t number = 0;
  std::vector<PartitionId> partitions;  // all on which the sender wants a lease
};

// The store keys up to `end` have this digest at the sender.
struct ConfirmRequest : RequestOf<Verb::kConfirm> {
  std::string end;
  uint64_t digest = 0;
  Fence fence;
};

// These holders' leases are not renewed. The answer comes when they have expired.
struct RevokeRequest : RequestOf<Verb::kRevoke> {
  NodeMask holders = 0;
};

// ---- from kLocalReadsLevel on, to a lease holder

using ForgetRequest = RequestOf<Verb::kForget>;  // drops its confirmations in the partition
using ReadLeasedRequest = RequestOf<Verb::kReadLeased, ReadFields>;
using RangeLeasedRequest = RequestOf<Verb::kRangeLeased, RangeFields>;

}  // namespace covey
