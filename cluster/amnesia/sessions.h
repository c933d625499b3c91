// What a node says of itself when it starts, what another one remembers of it, and what follows.
// Pure; docs/internals/adr/0004-amnesia.md has the argument.
//
// A node's metadata counts durable batches ("sequence"); the count never goes back on a disk that
// forgets nothing. Every message between nodes carries the sender's sequence and the number of its
// session (one process, one random number), and whoever relies on an answer remembers both.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/core/ids.h"
#include "base/core/result.h"

namespace covey {

// One start of a node.
struct SessionStart {
  uint64_t boot = 0;       // counted on its disk; raised durably before anybody hears of it
  uint64_t session = 0;    // random, not zero
  uint64_t recovered = 0;  // the sequence its disk had when it started
  bool operator==(const SessionStart&) const = default;
};

// A node's latest starts, the oldest first. A node that was restored can raise its sequence and its
// start count by itself, but the first start after the restore stays on record.
using StartHistory = std::vector<SessionStart>;
inline constexpr size_t kStartHistoryMax = 64;
// In place of a session: an operator accepted the loss of earlier writes.
inline constexpr uint64_t kLossAccepted = 0;

// What is remembered of a node. All zero: nothing.
struct Mark {
  uint64_t boot = 0;
  uint64_t session = 0;
  uint64_t sequence = 0;  // somebody relied on the node having this
  bool operator==(const Mark&) const = default;
};

enum class Verdict : uint8_t {
  kFine = 0,
  kForgot = 1,  // its disk has less than somebody relied on
  kCopied = 2,  // this start, or a later one, was counted by another process: an old or second copy
};
// `history`: the node's starts from the remembered one on, as far as it has them. `lost_receipts`:
// its disk counts fewer messages from this node than it once did (trailer.h).
Verdict judge(const Mark& mark, const SessionStart& start, const StartHistory& history = {},
              bool lost_receipts = false);
// For people: what is wrong with a node of which `mark` is remembered.
std::string describe(Verdict verdict, const Mark& mark, const SessionStart& start);

// ---- messages of PeerService::kWitness

enum class WitnessAsk : uint8_t {
  kCheck = 1,  // "this is how I started": answered with a WitnessReply
  kWho = 2,    // "how did you start?": answered with a StartHistory, this start last
  kHeard = 3,  // a hint: what the sender remembers of others
};
struct WitnessRequest {
  struct Heard {
    NodeId node;
    uint64_t session = 0, sequence = 0;
  };
  WitnessAsk ask = WitnessAsk::kWho;
  SessionStart start;        // kCheck
  std::vector<Heard> heard;  // kHeard
  StartHistory history;      // kCheck; only in a message with counters
};
struct WitnessReply {
  Verdict verdict = Verdict::kFine;
  Mark mark;             // what the verdict rests upon
  bool cleared = false;  // who answers may vote itself
  // What the answering node knows of rollbacks; only in a message with counters.
  struct Rollbacks {
    uint32_t recoveries = 0;
    bool rejected = false;
    std::vector<NodeId> rejected_by;  // those that have said so since it started
  };
  std::optional<Rollbacks> rollbacks = {};
};
inline constexpr size_t kHeardMax = 512;  // in one message

std::string encode(const WitnessRequest& request);
Result<WitnessRequest> decode_witness_request(std::string_view bytes);  // kInvalid
std::string encode(const WitnessReply& reply);
Result<WitnessReply> decode_witness_reply(std::string_view bytes);  // kInvalid
std::string encode(const StartHistory& history);
Result<StartHistory> decode_start_history(std::string_view bytes);  // kInvalid, also if empty
std::string encode(const Mark& mark);
Result<Mark> decode_mark(std::string_view bytes);  // kCorrupt

}  // namespace covey
