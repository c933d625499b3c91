#include "store/register/learner.h"

#include <algorithm>
#include <map>
#include <set>
#include <string_view>

#include "base/core/seeded_bug.h"
#include "store/register/attempt.h"
#include "store/register/full_quorum.h"

namespace covey {

namespace {

constexpr int kAskedAgainMax = 3;
constexpr int kFloorsMetMax = 4;
constexpr Duration kChangeStep = std::chrono::milliseconds(1000);

std::unexpected<Error> ballot_lost() {
  return fail(ErrorCode::kStale, "the leadership of the partition has changed");
}

// The answers to a Learn that came so far.
struct Heard {
  std::vector<NodeId> yes;
  bool nacked = false;
  const Replies::Answer* highest = nullptr;
  Rank floor;  // of those that lack the key
};

Heard heard_in(const Replies& replies) {
  Heard heard;
  for (const Replies::Answer& one : replies.answers()) {
    const Reply& reply = one.reply;
    heard.nacked = heard.nacked || reply.answer == Answer::kNack;
    if (reply.answer != Answer::kYes) continue;
    heard.yes.push_back(one.from);
    if (!reply.present) heard.floor = std::max(heard.floor, reply.floor);
    const bool higher = heard.highest && reply.entry.rank > heard.highest->reply.entry.rank;
    if (!heard.highest || (higher && !SEEDED_BUG("register-learn-first-reply")))
      heard.highest = &one;
  }
  return heard;
}

KeyState state_of(const Replicas& at, const Replies& replies, const Heard& heard,
                  const Ballot& ballot) {
  const Reply& highest = heard.highest->reply;
  KeyState state;
  state.ballot = ballot;
  state.from = heard.highest->from;
  state.floor = heard.floor;
  state.present = highest.present;
  state.entry = highest.entry;
  const Rank& rank = state.entry.rank;
  const bool gone = state.present && state.entry.tombstone && state.entry.committed;
  const std::vector<NodeId> equal = replies.who([&](const Reply& reply) {
    if (reply.answer != Answer::kYes) return false;
    const bool same = reply.present == state.present && reply.entry.rank == rank;
    const bool collected = gone && !reply.present && reply.floor >= rank;
    return same || collected;
  });
  const bool full = !state.present || state.entry.committed ||
                    at.covers(named_in(replies.answers()), equal) ||
                    SEEDED_BUG("lease-learnt-on-majority");
  state.on_quorum = full && at.sets.quorum(equal);
  state.chosen = state.entry.committed || state.on_quorum;
  if (!state.chosen) state.companions = highest.companions;  // else they are chosen, too
  return state;
}

// One companion as the replicas of a quorum have it.
struct Stand {
  const Companion* top = nullptr;
  std::vector<NodeId> same;  // have that very row
  bool committed = false;
  void add(const NodeId& node, const Companion& row) {
    if (!top || top->entry.rank < row.entry.rank) {
      top = &row;
      same.clear();
      committed = false;
    }
    if (top->entry.rank != row.entry.rank) return;
    if (!has_node(same, node)) same.push_back(node);
    committed = committed || row.entry.committed;
  }
  bool is_chosen(const Replicas& at, NodeMask named) const {
    return committed || (at.sets.quorum(same) && at.covers(named, same));
  }
};

// A replica lacks the row, which stands under its floor: it may have collected it since another one
// answered.
bool may_be_collected(const std::vector<Replies::Answer>& answers, std::string_view key,
                      const Stand& row) {
  if (row.committed && row.top->entry.tombstone) return false;
  return std::any_of(answers.begin(), answers.end(), [&](const Replies::Answer& one) {
    const Reply& reply = one.reply;
    const bool has = std::any_of(reply.companions.begin(), reply.companions.end(),
                                 [&](const Companion& other) { return other.name.key == key; });
    return !has && reply.floor >= row.top->entry.rank && !(reply.cut && reply.last < key);
  });
}

LearnPositionsRequest positions_request(const StreamName& stream, const Ballot& ballot,
                                        const Rank& after, size_t limit) {
  LearnPositionsRequest request;
  request.epoch = ballot.epoch;
  request.key = stream.key();
  request.above = after;
  request.limit = limit;
  request.ballot = ballot;
  return request;
}

}  // namespace

// ---- one key

Task<Result<KeyState>> Learner::learn(RegisterKey key, Ballot ballot, TimePoint deadline) {
  return learn_above(std::move(key), ballot, Rank{}, deadline);
}

Task<Result<KeyState>> Learner::learn_above(RegisterKey key, Ballot ballot, Rank above,
                                            TimePoint deadline) {
  LearnRequest request;
  request.epoch = ballot.epoch;
  request.key = std::move(key);
  request.ballot = ballot;
  CO_TRY_STATUS(co_await calls_.load_as_holder(request, deadline));
  CO_TRY(ReplicasRef at, calls_.replicas(request.key.partition));
  if (at->epoch != ballot.epoch) {
    holdings_.drop(request.key.partition, ballot);
    co_return fail(ErrorCode::kStale, "the layout has changed");
  }
  deadline = calls_.extended(deadline);
  Acceptor::Outcome own = replica_.decide(request);
  if (own.reply.answer == Answer::kNack) {
    holdings_.saw(own.reply.promised);
    holdings_.drop(request.key.partition, ballot);
    co_return ballot_lost();
  }
  Replies replies;
  calls_.ask_others(replies, *at, request, deadline);
  calls_.ask_self(replies, std::move(own));
  const auto is_healthy = [this](const NodeId& node) { return calls_.healthy(node); };
  for (TimePoint until = deadline; above != Rank{};) {
    const Heard heard = heard_in(replies);
    if (heard.nacked || std::ranges::none_of(replies.silent(), is_healthy)) break;
    if (at->sets.quorum(heard.yes)) {
      if (heard.highest->reply.present && above < heard.highest->reply.entry.rank) break;
      until = calls_.within(kAfterNack, until);
    }
    const bool arrived = co_await calls_.more(replies, until);
    if (!arrived) break;
  }
  co_return co_await judge(std::move(request), at, replies, deadline);
}

// `near` may be older than rows of this ballot. This replica has all of those, or the ballot is
// lost.
Task<std::optional<KeyState>> Learner::learn_here(RegisterKey key, Ballot ballot,
                                                  std::optional<NearAnswer> near) {
  LearnRequest request;
  request.key = std::move(key), request.ballot = ballot;
  const bool loaded = co_await replica_.load(request, calls_.clock().after(kFailOverAfter));
  const auto at = calls_.replicas(request.key.partition);
  if (!loaded || !at || (*at)->epoch != ballot.epoch) co_return std::nullopt;
  Task<Reply> durable = replica_.finish(replica_.acceptor().learn(request.key, ballot));
  Reply own = co_await calls_.await_own(std::move(durable), calls_.clock().after(kFailOverAfter));
  if (!said_yes(own) || (own.present && !own.entry.committed)) co_return std::nullopt;
  KeyState state;
  state.unconfirmed = summary_of(own);
  state.ballot = ballot;
  state.floor = own.floor;
  state.present = own.present;
  state.chosen = true;
  state.entry = std::move(own.entry);
  if (!near) co_return state;
  if (!state.unconfirmed->covers(near->key)) co_return std::nullopt;
  const std::vector<NodeId> heard{calls_.self(), near->replica};
  const bool promised = near->ballot == ballot || SEEDED_BUG("register-seen-unpromised");
  if (promised && (*at)->sets.quorum(heard)) state.unconfirmed.reset();
  co_return state;
}

Task<Result<KeyState>> Learner::judge(LearnRequest request, ReplicasRef at, Replies replies,
                                      TimePoint deadline) {
  int asked_again = 0;
  while (true) {
    const Heard heard = heard_in(replies);
    if (at->sets.quorum(heard.yes)) {
      const Reply& highest = heard.highest->reply;
      if (highest.present && heard.floor >= highest.entry.rank && asked_again < kAskedAgainMax) {
        // Was the row collected between the two replies? Its replica is asked again.
        const NodeId node = heard.highest->from;
        bool collected = co_await again(request, node, replies, deadline);
        asked_again = collected ? asked_again + 1 : kAskedAgainMax;
        continue;
      }
      KeyState state = state_of(*at, replies, heard, request.ballot);
      // This quorum may include a replica that is still behind. Committing the row again would give
      // its change row a new rank, and the event would be reported out of order.
      const KeyState* known =
          state.chosen ? nullptr
                       : holdings_.learnt.find(register_store_key(request.key), request.ballot);
      if (known && known->chosen && known->present && known->entry.rank == state.entry.rank)
        state.chosen = true, state.companions.clear();
      if (!state.chosen && !belong(state.entry, state.companions))
        co_return fail(ErrorCode::kUnavailable, "the key was written concurrently");
      co_return state;
    }
    if (heard.nacked) {
      holdings_.drop(request.key.partition, request.ballot);
      co_return ballot_lost();
    }
    bool arrived = co_await calls_.more(replies, deadline);
    if (!arrived) co_return std::unexpected<Error>(no_quorum());
  }
}

Task<bool> Learner::again(const Request& request, NodeId node, Replies replies,
                          TimePoint deadline) {
  std::erase_if(replies.answers(), [&node](const auto& one) { return one.from == node; });
  if (node == calls_.self()) {
    calls_.ask_self(replies, replica_.decide(request));
  } else {
    calls_.ask(replies, node, encode_request(request), deadline);
  }
  bool arrived = true;
  while (arrived && !replies.from(node)) arrived = co_await calls_.more(replies, deadline);
  const Reply* second = replies.from(node);
  co_return second && second->answer == Answer::kYes && !second->present;
}

// ---- rows of a range

Task<Result<std::vector<Replies::Answer>>> Learner::ask_rows(ReplicasRef at, const Request& request,
                                                             Ballot ballot, TimePoint deadline) {
  CO_TRY_STATUS(co_await calls_.load_as_holder(request, deadline));
  if (calls_.epoch() != at->epoch) co_return fail(ErrorCode::kStale, "the layout has changed");
  deadline = calls_.extended(deadline);
  Replies replies;
  calls_.ask_others(replies, *at, request, deadline);
  calls_.ask_self(replies, replica_.decide(request));
  while (!at->sets.quorum(replies.who(said_yes))) {
    const Heard heard = heard_in(replies);
    bool arrived = false;
    if (!heard.nacked) arrived = co_await calls_.more(replies, deadline);
    if (arrived) continue;
    if (heard.nacked) holdings_.drop(request.key.partition, ballot);
    co_return std::unexpected<Error>(no_quorum());
  }
  // What comes later is not looked at.
  std::vector<Replies::Answer> answers;
  for (const Replies::Answer& one : replies.answers())
    if (said_yes(one.reply)) answers.push_back(one);
  co_return answers;
}

Task<Result<Learner::Rows>> Learner::learn_rows(PartitionId partition, Ballot ballot,
                                                CompanionRange range, TimePoint deadline) {
  CO_TRY(ReplicasRef at, calls_.replicas(partition));
  if (at->epoch != ballot.epoch) co_return fail(ErrorCode::kStale, "the layout has changed");
  LearnRowsRequest request;
  request.epoch = at->epoch;
  request.key = {range.table, partition, range.begin};
  request.end = range.end;
  request.limit = range.limit;
  request.ballot = ballot;
  Rows learnt;
  std::set<std::pair<std::string, Rank>> asked_again;
  int floors_met = 0;
  while (true) {
    CO_TRY(std::vector<Replies::Answer> answers, co_await ask_rows(at, request, ballot, deadline));
    std::string end;  // what lies behind it was not looked at everywhere
    bool cut = false;
    std::map<std::string_view, Stand> rows;
    for (const Replies::Answer& one : answers) {
      if (one.reply.cut && (!cut || one.reply.last < end)) end = one.reply.last;
      cut = cut || one.reply.cut;
      for (const Companion& row : one.reply.companions) rows[row.name.key].add(one.from, row);
    }
    bool again = false;
    for (const auto& [key, row] : rows)
      if (may_be_collected(answers, key, row))
        again = asked_again.emplace(key, row.top->entry.rank).second || again;
    if (again && ++floors_met < kFloorsMetMax) continue;
    for (auto& [key, row] : rows) {
      if (cut && key > end) break;
      if (learnt.exist.size() == range.limit) co_return learnt;
      const bool chosen = row.is_chosen(*at, named_in(answers));
      if (!row.top->entry.tombstone) learnt.exist.push_back({std::string(key), row.top->entry.row});
      if (!chosen) learnt.in_doubt.push_back(*row.top), learnt.from.push_back(row.same.front());
    }
    if (!cut || learnt.exist.size() == range.limit || learnt.in_doubt.size() >= kCompanionsMax)
      co_return learnt;
    request.key.key = end + '\0';
    request.limit = range.limit - learnt.exist.size();
  }
}

// ---- positions of an event stream

Task<Result<Learner::Changes>> Learner::learn_changes(StreamName stream, Ballot ballot, Rank after,
                                                      size_t limit, TimePoint deadline) {
  CO_TRY(ReplicasRef at, calls_.replicas(stream.partition));
  if (at->epoch != ballot.epoch) co_return fail(ErrorCode::kStale, "the layout has changed");
  const LearnPositionsRequest request = positions_request(stream, ballot, after, limit);
  CO_TRY(std::vector<Replies::Answer> answers, co_await ask_rows(at, request, ballot, deadline));
  Changes learnt;
  learnt.reach = {ballot, 0};
  std::map<Rank, std::string_view> positions;
  std::map<std::string_view, Stand> rows;
  for (const Replies::Answer& one : answers) {
    if (one.reply.cut) learnt.reach = std::min(learnt.reach, from_sortable(one.reply.last));
    for (const Companion& row : one.reply.companions) {
      const std::string_view name = row.name.key;
      if (name.size() <= kSortableRankBytes) co_return std::unexpected<Error>(no_quorum());
      positions[from_sortable(name.substr(0, kSortableRankBytes))] =
          name.substr(kSortableRankBytes);
      rows[name.substr(kSortableRankBytes)].add(one.from, row);
    }
  }
  for (const auto& [position, key] : positions) {
    if (learnt.reach < position) break;
    const Stand& row = rows[key];
    learnt.all.push_back(
        {position, std::string(key), row.top->entry, row.is_chosen(*at, named_in(answers))});
  }
  co_return learnt;
}

Task<Result<std::optional<Companion>>> Learner::change_of(const RegisterTable& table,
                                                          RegisterKey key, Rank rank, NodeId from,
                                                          Ballot ballot, TimePoint deadline) {
  std::optional<Companion> change;
  // The holder's replica has every change row of this ballot.
  if (!holdings_.streams.records(key) || rank.ballot >= ballot ||
      SEEDED_BUG("feed-companion-alone"))
    co_return change;
  CO_TRY(const ReplicasRef at, calls_.replicas(key.partition));
  LearnPositionsRequest request =
      positions_request(stream_of(key.partition, key.key), ballot, below(rank), 1);
  Reply reply = co_await calls_.ask(from, request, calls_.within(*at, kChangeStep, deadline));
  if (!said_yes(reply)) co_return std::unexpected<Error>(no_quorum());
  for (Companion& one : reply.companions) {
    one.name.key.erase(0, kSortableRankBytes);
    if (one.entry.rank == rank && table.is_described_by(key.key, one.name.key))
      change = std::move(one);
  }
  co_return change;
}

}  // namespace covey
