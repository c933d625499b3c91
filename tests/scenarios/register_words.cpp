#include "tests/scenarios/register_words.h"

namespace covey {

std::string words(const Ballot& ballot, const NodeLetters& letters) {
  if (ballot == Ballot{}) return "none";
  auto letter = letters.find(ballot.node);
  std::string text = ballot.epoch == 1 ? "" : std::to_string(ballot.epoch) + ":";
  text += std::to_string(ballot.counter);
  if (letter != letters.end()) text += letter->second;
  return text;
}

std::string words(const Rank& rank, const NodeLetters& letters) {
  if (rank == Rank{}) return "none";
  return words(rank.ballot, letters) + "." + std::to_string(rank.seq);
}

std::string words(const Entry& entry, const NodeLetters& letters) {
  std::string text = entry.tombstone ? "a tombstone" : "the row " + entry.row;
  return text + " at " + words(entry.rank, letters);
}

namespace {

// A mutation of the number table (tests/sim/register/number_table.h).
std::string words_of_body(const std::string& body) {
  const std::string value = body.substr(std::min(body.size(), body.find(',') + 1));
  switch (body.empty() ? ' ' : body[0]) {
    case 'P': return "put " + value;
    case 'C': return "create " + value;
    case 'D': return "delete";
    case 'X': return "change " + body.substr(1, body.find(',') - 1) + " to " + value;
    default: return "?";
  }
}

}  // namespace

std::string words(const Request& request, const NodeLetters& letters) {
  switch (request.verb()) {
    case Verb::kPing: return "";
    case Verb::kPrepare: return "Prepare " + words(request.as<PrepareRequest>().ballot, letters);
    case Verb::kLearn: return "Learn under " + words(request.as<LearnRequest>().ballot, letters);
    case Verb::kAccept: return "Accept " + words(request.as<AcceptRequest>().entry, letters);
    case Verb::kRead:
      return request.as<ReadRequest>().want == Want::kRank ? "Read the rank" : "Read the row";
    case Verb::kCommitted:
      if (request.as<CommittedRequest>().notices.empty()) return "";
      return "Committed " + words(request.as<CommittedRequest>().notices.back().rank, letters);
    case Verb::kPropose: return "Propose: " + words_of_body(request.as<ProposeRequest>().body);
    case Verb::kLookUp: return "Look up: " + words_of_body(request.as<LookUpRequest>().body);
    case Verb::kStored: return "Stored " + words(request.as<StoredRequest>().rank, letters);
    case Verb::kSettle: return "Settle above " + words(request.as<SettleRequest>().above, letters);
    case Verb::kPutAttachments: return "Put attachments";
    case Verb::kReadAttachment: return "Read an attachment";
    case Verb::kFence:
      return "Fence generation " + std::to_string(request.as<FenceRequest>().fence.generation);
    case Verb::kRange: return "List a range";
    case Verb::kLease: return "Ask for leases";
    case Verb::kConfirm: return "Confirm a range";
    case Verb::kRevoke: return "Revoke leases";
    case Verb::kForget: return "Forget the confirmations";
    case Verb::kReadLeased: return "Read under a lease";
    case Verb::kRangeLeased: return "List under a lease";
    case Verb::kLearnPositions:
      return "Learn positions under " + words(request.as<LearnPositionsRequest>().ballot, letters);
    case Verb::kLearnRows:
      return "Learn rows under " + words(request.as<LearnRowsRequest>().ballot, letters);
  }
  return "?";
}

std::string words(const Reply& reply, Verb asked, const NodeLetters& letters) {
  switch (reply.answer) {
    case Answer::kNack:
      return "no: promised " + words(reply.promised, letters) +
             (asked == Verb::kAccept && reply.never ? ", and never had this row" : "");
    case Answer::kFloor: return "no: the floor is " + words(reply.floor, letters);
    case Answer::kStale: return "no: the bucket has changed";
    case Answer::kEpoch: return "no: the layout epoch here is " + std::to_string(reply.epoch);
    case Answer::kBoot: return "no: name my boot epoch, " + std::to_string(reply.epoch);
    case Answer::kError: return "error " + std::string(error_name(reply.code));
    case Answer::kYes: break;
  }
  if (asked == Verb::kPing) return "";
  if (asked != Verb::kLearn && asked != Verb::kRead) return "yes";
  if (!reply.present)
    return reply.floor == Rank{} ? "nothing" : "nothing, floor " + words(reply.floor, letters);
  const char* committed = reply.entry.committed ? ", committed" : "";
  if (!reply.has_entry) return "rank " + words(reply.entry.rank, letters) + committed;
  return words(reply.entry, letters) + committed;
}

}  // namespace covey
