#include "tests/sim/register/chain_clients.h"

#include "tests/sim/register/history.h"

namespace covey {

using ChainKind = ChainSight::Kind;
using std::chrono::milliseconds;

namespace {

constexpr Duration kChainPatience = milliseconds(2500);
constexpr int kChains = 2;  // in each partition
constexpr int kLastTries = 3;

// What the answer to a write says: done, certainly not done, or neither.
void settle(ChainSight& sight, const Result<std::string>& done, bool crashed) {
  sight.clean = !crashed && !done &&
                (done.is(ErrorCode::kUnavailable) || done.is(ErrorCode::kConflict) ||
                 done.is(ErrorCode::kOverloaded));
  sight.unknown = !sight.clean && (crashed || !done);
}

}  // namespace

RegisterKey ChainClients::head_of(const Name& name) {
  return {ChainTable::kId, name.first, "chain" + std::to_string(name.second)};
}

Task<void> ChainClients::client(SimRng rng) {
  const size_t count = (6 + rng.below(10)) * stretch;
  for (size_t i = 0; i < count; ++i) {
    co_await loop_.sleep(milliseconds(rng.below(250)));
    RegisterNode& node = *nodes_[rng.below(nodes_.size())];
    if (!node.now) continue;
    auto at = node.now;
    const Name name(static_cast<PartitionId>(rng.below(kSimPartitions)),
                    static_cast<int>(rng.below(kChains)));
    const std::vector<ChainLink>& known = known_[name];
    const uint64_t what = rng.below(10);
    if (what < 4 || known.empty()) {
      (void)co_await put(at, name, &rng);
      continue;
    }
    const ChainLink link = known[known.size() - 1 - rng.below(std::min<size_t>(known.size(), 4))];
    if (what < 7) {
      co_await remove(at, name, link, &rng);
    } else if (what < 9) {
      co_await look(at, name, link);
    } else {
      co_await list(at, name);
    }
  }
}

Task<bool> ChainClients::put(std::shared_ptr<RegisterIncarnation> at, Name name, SimRng* rng) {
  ChainSight sight;
  sight.kind = ChainKind::kPut;
  sight.link.value = ++values_;
  sight.called_ns = loop_.now().ns;
  Mutation m = ChainTable::put(sight.link.value);
  m.operation = rng->id<OperationId>();
  auto done = co_await at->service->mutate(head_of(name), std::move(m), at->after(kChainPatience));
  sight.returned_ns = loop_.now().ns;
  settle(sight, done, at->crashed);
  const bool good = !sight.clean && !sight.unknown;
  if (good) sight.link = ChainLink::of(*done);
  if (good) known_[name].push_back(sight.link);
  judges_[name].saw(sight);
  co_return good;
}

Task<void> ChainClients::remove(std::shared_ptr<RegisterIncarnation> at, Name name, ChainLink link,
                                SimRng* rng) {
  ChainSight sight;
  sight.kind = ChainKind::kRemove;
  sight.link = link;
  sight.called_ns = loop_.now().ns;
  Mutation m = ChainTable::remove(link);
  m.operation = rng->id<OperationId>();
  auto done = co_await at->service->mutate(head_of(name), std::move(m), at->after(kChainPatience));
  sight.returned_ns = loop_.now().ns;
  if (!at->crashed && done.is(ErrorCode::kNotFound)) {
    sight.kind = ChainKind::kNotThere;
  } else {
    settle(sight, done, at->crashed);
  }
  judges_[name].saw(sight);
}

Task<void> ChainClients::look(std::shared_ptr<RegisterIncarnation> at, Name name, ChainLink link) {
  ChainSight sight;
  sight.link = link;
  sight.called_ns = loop_.now().ns;
  auto there = co_await has_link(*at->service, head_of(name), link, at->after(kChainPatience));
  sight.returned_ns = loop_.now().ns;
  if (!there || at->crashed) co_return;
  sight.kind = *there ? ChainKind::kThere : ChainKind::kNotThere;
  judges_[name].saw(sight);
}

Task<void> ChainClients::list(std::shared_ptr<RegisterIncarnation> at, Name name) {
  ChainSight sight;
  sight.kind = ChainKind::kNewest;
  sight.called_ns = loop_.now().ns;
  auto newest = co_await at->service->read_as(ReadMode::kLocal, head_of(name), false, Fence{},
                                              at->after(kChainPatience));
  sight.returned_ns = loop_.now().ns;
  if (!newest || at->crashed) co_return;
  if (newest->row) sight.link = ChainLink::of(*newest->row);
  judges_[name].saw(sight);
}

Task<void> ChainClients::end(std::shared_ptr<RegisterIncarnation> at, SimRng rng) {
  for (int index = 0; index < kChains; ++index) {
    for (PartitionId p = 0; p < kSimPartitions; ++p) {
      const Name name(p, index);
      bool written = false;
      for (int tries = 0; tries < kLastTries && !written; ++tries)
        written = co_await put(at, name, &rng);
      if (!written) complain_("a chain cannot be written after the faults ended");
      auto links = co_await list_chain(*at->service, head_of(name), at->after(4 * kChainPatience));
      if (!links) {
        complain_("a chain cannot be listed after the faults ended: " + to_string(links.error()));
        continue;
      }
      judges_[name].ended(std::move(*links));
      const std::string wrong = judges_[name].verdict();
      if (!wrong.empty()) complain_("chain " + head_of(name).key + ": " + wrong);
    }
  }
}

}  // namespace covey
