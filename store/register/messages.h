// What register nodes say to each other. A decoder takes nothing that is malformed, and nothing
// that is longer than the message says.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/core/result.h"
#include "store/register/entry.h"
#include "store/register/requests.h"

namespace covey {

inline constexpr size_t kMessageAttachmentsMax = 4096;
inline constexpr size_t kCommitNoticesMax = 512;  // in one message
inline constexpr size_t kLearnRowsMax = 1024;     // rows in one answer
inline constexpr size_t kRangeVisitsMax = 16384;  // keys in one answer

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
Result<std::unique_ptr<Request>> decode_request(std::string_view bytes);
std::unique_ptr<Request> copy_request(const Request& request);
std::string encode_reply(const Reply& reply);
Result<Reply> decode_reply(std::string_view bytes);

}  // namespace covey
