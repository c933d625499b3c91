#include "store/sync/block_checks.h"

namespace covey {

BlockChecks::Losses BlockChecks::losses(PartitionId partition) const {
  return {segments_.damaged().reports(partition), segments_.watch().changes()};
}

void BlockChecks::note(PartitionId partition, Losses began, bool lacking, const Status& done) {
  Check& check = checks_[partition];
  // A catch-up that ran out of time, or met a new layout, goes on in the next call.
  const bool goes_on = done.is(ErrorCode::kTimeout) || done.is(ErrorCode::kStale);
  check.error = done || goes_on ? "" : done.error().message;
  if (!done && !lacking) return;
  check.state = lacking ? State::kLacking : State::kComplete;
  check.losses = began, check.as_arbiter = false;
}

void BlockChecks::note_as_arbiter(PartitionId partition, bool lacking) {
  checks_[partition] = {lacking ? State::kLacking : State::kComplete, losses(partition), "", true};
}

bool BlockChecks::was_lacking(PartitionId partition) const {
  const auto found = checks_.find(partition);
  return found != checks_.end() && found->second.state == State::kLacking;
}

BlockChecks::State BlockChecks::state(PartitionId partition) const {
  static const Check kNone;
  const auto found = checks_.find(partition);
  const Check& check = found == checks_.end() ? kNone : found->second;
  const Losses now = losses(partition);
  if (check.state == State::kLacking || now.blocks != check.losses.blocks) return State::kLacking;
  if (check.as_arbiter &&
      replica_sets(*topology_.layout(), partition).keeps_blocks_now(topology_.self()))
    return State::kUnchecked;
  return now.files == check.losses.files ? check.state : State::kUnchecked;
}

BlockGaps BlockChecks::gaps() const {
  BlockGaps gaps;
  const auto layout = topology_.layout();
  const bool is_trusted = trusts_disks();
  for (PartitionId p = 0; layout && p < layout->current.partitions(); ++p) {
    if (layout->has_extra_copies() && coverage_.may_use(p, ErasureCode::kNarrow))
      gaps.narrow.insert(p);
    const State now = state(p);
    if ((now == State::kComplete && is_trusted) ||
        !has_node(layout->current.replicas(p), topology_.self()))
      continue;
    (now == State::kLacking ? gaps.lacking : gaps.unchecked).insert(p);
    const auto found = checks_.find(p);
    if (gaps.error.empty() && found != checks_.end()) gaps.error = found->second.error;
  }
  return gaps;
}

}  // namespace covey
