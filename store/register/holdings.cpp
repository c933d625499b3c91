#include "store/register/holdings.h"

#include "base/core/check.h"

namespace covey {

std::optional<Ballot> Holdings::held(PartitionId partition) const {
  auto it = holdings_.find(partition);
  if (it == holdings_.end() || !it->second.held || !it->second.open) return std::nullopt;
  return it->second.ballot;
}

std::optional<Rank> Holdings::next_rank(PartitionId partition, const Ballot& ballot) {
  Holding& holding = holdings_[partition];
  if (!holding.held || holding.ballot != ballot) return std::nullopt;
  return Rank{ballot, ++holding.seq};
}

Rank Holdings::last_rank(PartitionId partition) const {
  const Holding& holding = holdings_.at(partition);
  return {holding.ballot, holding.seq};
}

bool Holdings::holds(PartitionId partition, const Ballot& ballot) const {
  auto it = holdings_.find(partition);
  return it != holdings_.end() && it->second.held && it->second.ballot == ballot;
}

void Holdings::take(PartitionId partition, const Ballot& ballot) {
  Holding& holding = holdings_[partition];
  CHECK(holding.ballot < ballot);  // no two attempts share one
  holding.ballot = ballot;
  holding.held = true;
  holding.open = false;
  holding.seq = 0;
  streams.forget(partition);
}

void Holdings::drop(PartitionId partition, const Ballot& ballot) {
  Holding& holding = holdings_[partition];
  if (holding.ballot == ballot) holding.held = false;
}

void Holdings::drop_all() {
  for (auto& [partition, holding] : holdings_) holding.held = false;
  learnt.clear();
}

void Holdings::heard(const RegisterKey& key, const Ballot& ballot) {
  const RegisterTable* table = tables_.find(key.table);
  if (table && table->joins()) return;  // ranked by no ballot
  saw(ballot);
  auto it = holdings_.find(key.partition);
  if (it != holdings_.end() && it->second.ballot < ballot) it->second.held = false;
}

void Holdings::promised(PartitionId partition, const Ballot& ballot, const Clock& clock) {
  Holding& holding = holdings_[partition];
  if (holding.rival < ballot) holding.rival = ballot, holding.rival_since = clock.now();
  ++holding.promises;
  if (holding.ballot < ballot) holding.held = false;
  saw(ballot);
}

std::optional<TimePoint> Holdings::promised_since(PartitionId partition,
                                                  const Ballot& ballot) const {
  const auto it = holdings_.find(partition);
  if (it == holdings_.end() || it->second.rival != ballot) return std::nullopt;
  return it->second.rival_since;
}

uint64_t Holdings::promises(PartitionId partition) const {
  auto it = holdings_.find(partition);
  return it == holdings_.end() ? 0 : it->second.promises;
}

}  // namespace covey
