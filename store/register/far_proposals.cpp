#include "store/register/far_proposals.h"

#include "base/core/seeded_bug.h"

namespace covey {
namespace {

// The Accept left the holder before its notice, but a partner on another node has a connection of
// its own. If these looks fail, the holder's answer comes all the same.
constexpr int kPartnerLooksMax = 4;
constexpr Duration kPartnerLookPause = std::chrono::milliseconds(2);

}  // namespace

std::optional<NodeId> FarProposals::partner_of(const NodeId& holder, const Replicas& at) const {
  if (!spans_sites(calls_.topology()) || !is_far(calls_.topology(), holder)) return std::nullopt;
  const std::optional<NodeId> near = near_.find(at);
  return near && at.sets.quorum({holder, *near}) ? near : std::nullopt;
}

Task<std::optional<NearAnswer>> FarProposals::learn(NodeId partner, RegisterKey key,
                                                    Ballot ballot) {
  LearnRequest request;
  request.epoch = ballot.epoch;
  request.key = std::move(key);
  request.ballot = ballot;
  const std::optional<Reply> reply = co_await near_.ask(partner, request);
  if (!reply) co_return std::nullopt;
  co_return NearAnswer{partner, ballot, summary_of(*reply)};
}

// A third replica with a read lease may lack the row. The holder's answer waits for it.
bool FarProposals::names_only_these(const Proposal& proposal, PartitionId partition,
                                    NodeMask named) const {
  if (named == 0 || SEEDED_BUG("lease-early-answer")) return true;
  const auto at = calls_.replicas(partition);
  return at && (*at)->epoch == proposal.epoch && (*at)->covers(named, {proposal.holder});
}

Task<void> FarProposals::stored(NodeId from, StoredRequest notice) {
  const auto found = open_.find(notice.number);
  if (found == open_.end()) co_return;
  Proposal proposal = found->second;
  if (from != proposal.holder || notice.rank.ballot.epoch != proposal.epoch) co_return;
  ReadRequest read;
  read.epoch = proposal.epoch;
  read.key = std::move(notice.key);
  // A reader may have brought the row after the bucket had changed. That does not count.
  read.fence = proposal.fence;
  for (int looks = 1; !SEEDED_BUG("register-answer-without-partner"); ++looks) {
    const std::optional<Reply> here = co_await near_.ask(proposal.partner, read);
    if (here && !names_only_these(proposal, read.key.partition, here->named)) co_return;
    if (here && here->entry.rank == notice.rank) break;
    if (!here || looks == kPartnerLooksMax) co_return;
    co_await calls_.pause(kPartnerLookPause);
  }
  Reply chosen;
  chosen.floor = notice.rank;
  chosen.text = std::move(notice.reply);
  proposal.replies.expect(from);
  proposal.replies.heard(from, std::move(chosen));
}

}  // namespace covey
