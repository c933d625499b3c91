// What register nodes say to each other. A decoder takes nothing that is malformed, and nothing
// that is longer than the message says.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/core/result.h"
#include "store/register/entry.h"
#include "store/register/registers.h"

namespace covey {

inline constexpr size_t kMessageAttachmentsMax = 4096;
inline constexpr size_t kCommitNoticesMax = 512;  // in one message
inline constexpr size_t kLearnRowsMax = 1024;     // rows in one answer
inline constexpr size_t kRangeVisitsMax = 16384;  // keys in one answer

enum class Verb : uint8_t {
  kPing = 1,
  // To a replica.
  kPrepare = 2,
  kLearn = 3,
  kAccept = 4,
  kRead = 5,
  kRange = 6,
  kCommitted = 7,
  kPutAttachments = 8,
  kReadAttachment = 9,
  kFence = 10,
  // To a holder.
  kPropose = 11,
  kLookUp = 12,
  kSettle = 13,
  // To a replica.
  kLearnRows = 14,  // [key.key, end): up to `limit` that exist
  // From kEventsLevel on. key.key: the bucket's id; up to `limit` positions after `above`.
  kLearnPositions = 15,
  // From kOneRoundTripLevel on, to a gateway: the row of its proposal (`from_boot`, `number`) is
  // durable on the holder's replica. `above` is the row's rank, `body` the table's reply.
  kStored = 16,
  // From kLocalReadsLevel on. To a grantor:
  kLease = 17,    // all `partitions` on which the sender wants a lease of it
  kConfirm = 18,  // the store keys [key.key, end) have this `digest` at the sender
  kRevoke = 19,   // the leases of `holders` are not renewed; Yes when they have run out
  // To a lease holder:
  kForget = 20,  // it drops its confirmations in the partition
  kReadLeased = 21,
  kRangeLeased = 22,
};

enum class Want : uint8_t { kRank = 0, kRow = 1, kRowInline = 2, kAll = 3 };
enum class RangeWant : uint8_t { kDigest = 0, kRanks = 1, kRows = 2 };

struct CommitNotice {
  RegisterKey key;
  Rank rank;
};

// Which members a verb uses stands in messages.cpp, in the one function that codes both ways.
struct Request {
  Verb verb = Verb::kPing;
  uint32_t epoch = 0;  // the layout epoch the sender has adopted
  RegisterKey key;     // of ranges and partition-wide verbs: table and partition only
  Ballot ballot;
  Want want = Want::kRank;
  Entry entry;
  Companions companions;  // kAccept: what `entry` names
  bool repair = false;    // kAccept: no new row, it may use the share of the reserve for repairs
  Fence fence;
  std::vector<Attachment> attachments;
  OperationId operation;
  std::string body;
  uint32_t budget_ms = 0;
  // kSettle: the key is to have a rank above this one. kLookUp: as `known` of Holder::find.
  Rank above;
  // Proposals (proposals.h): the sender's boot epoch, its number, the holder's boot epoch.
  uint32_t from_boot = 0;
  uint32_t to_boot = 0;
  uint64_t number = 0;
  std::optional<Ballot> up_to;  // as in Mutation; from kSlowLinesLevel on
  // From kOneRoundTripLevel on.
  Guard guard;                     // kAccept; the block also of kPropose
  std::optional<NearAnswer> near;  // kPropose
  bool wants_stored = false;       // kPropose: the gateway listens for kStored
  std::vector<CommitNotice> notices;
  // Read leases. kLease is numbered like a proposal.
  std::vector<PartitionId> partitions;
  NodeMask holders = 0;
  uint64_t digest = 0;
  // Ranges: begin is key.key.
  std::string end;
  std::string stop;  // the walk ends after this key; empty: at `end`
  uint64_t limit = 0;
  std::string delimiter;
  uint32_t delimiter_from = 0;
  bool with_hidden = false;
  RangeWant range_want = RangeWant::kDigest;
};

enum class Answer : uint8_t {
  kYes = 1,
  kNack = 2,   // promised is higher, or the holder's ballot is above the proposal's
  kFloor = 3,  // the key is missing and the rank is not above the floor
  kStale = 4,  // the bucket's generation is fenced out
  kEpoch = 5,  // the layout epochs differ; `epoch` is the replica's
  kError = 6,
  kBoot = 7,  // the proposal is for another boot epoch of this holder; `epoch` is the present one
};

// One key that a range walk met.
struct Visit {
  std::string key;
  Rank rank;
  bool live = false;      // to kConfirm: it is no committed tombstone
  bool skipped = false;   // the walk went on behind the common prefix of this key
  bool in_doubt = false;  // not known to be committed
  std::string row;
};

struct Reply {
  Answer answer = Answer::kYes;
  uint32_t epoch = 0;
  Ballot promised;
  Rank floor;          // of a missing key; to a proposal with `up_to`: the holder's last rank
  bool never = false;  // of a Nack to an Accept: the replica has never accepted this very row
  bool present = false;
  NodeMask named = 0;      // of a Yes: the replicas that may hold a read lease of this one
  bool has_entry = false;  // else only rank, tombstone and committed of `entry` are set
  Entry entry;
  // To a Learn, and to a Read of all: what an entry in doubt names. They do not belong() to it if
  // one was written since: then so was a later entry. To kLearnRows: the rows.
  Companions companions;
  std::vector<Attachment> attachments;
  std::optional<std::string> text;  // a reply of the table, an attachment
  ErrorCode code = ErrorCode::kInvalid;
  std::string message, detail;
  // Ranges.
  uint64_t digest = 0;
  std::vector<Visit> visits;
  bool cut = false;  // the walk ended at a limit, after `last`
  std::string last;
};
inline bool is_stale(const Reply& reply) { return reply.answer == Answer::kStale; }
// REQUIRES: a Yes with the whole row, if there is one.
inline KeySummary summary_of(const Reply& reply) {
  const Entry& entry = reply.entry;
  return {entry.rank, reply.floor,
          !reply.present || (entry.tombstone && entry.committed && entry.row.empty())};
}

std::string encode_request(const Request& request);
Result<Request> decode_request(std::string_view bytes);
std::string encode_reply(const Reply& reply);
Result<Reply> decode_reply(std::string_view bytes);

}  // namespace covey
