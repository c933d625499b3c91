// Gather: one question to several nodes, and their answers as they come.
//
//   Gather<Status> copies;
//   for (const NodeId& node : replicas.others) copies.ask(scope, node, send(node, row));
//   bool more = true;
//   while (more && !replicas.sets.quorum(copies.who(good))) more = co_await copies.more(clock,
//   soon);
//
// A handle: its copies share the answers. Who asked may go on before all have answered; `scope`
// joins those who wait for the rest. So every question needs a deadline of its own.
//
// One loop only.
#pragma once

#include <algorithm>
#include <memory>
#include <vector>

#include "base/async/event.h"
#include "base/async/scope.h"
#include "base/core/ids.h"

namespace covey {

template <class Reply>
class Gather {
 public:
  struct Answer {
    NodeId from;
    Reply reply;
  };

  // Starts `answer`, which asks the node, in `scope`. A node may be asked more than once.
  void ask(Scope& scope, const NodeId& node, Task<Reply> answer) {
    expect(node);
    scope.spawn(hear(*this, node, std::move(answer)));
  }
  // The same for who need not be asked, as this node itself. REQUIRES: heard() after expect().
  void expect(const NodeId& node) { state_->silent.push_back(node); }
  void heard(const NodeId& node, Reply reply) {
    auto waited = std::find(state_->silent.begin(), state_->silent.end(), node);
    CHECK(waited != state_->silent.end());
    state_->silent.erase(waited);
    state_->answers.push_back({node, std::move(reply)});
    state_->progress.set();
  }

  // In the order in which they came.
  std::vector<Answer>& answers() { return state_->answers; }
  const std::vector<Answer>& answers() const { return state_->answers; }
  // The node's first answer; nullptr: none yet.
  const Reply* from(const NodeId& node) const {
    for (const Answer& one : answers())
      if (one.from == node) return &one.reply;
    return nullptr;
  }
  // Whose answer is such that `counts(reply)`.
  template <class Counts>
  std::vector<NodeId> who(Counts counts) const {
    std::vector<NodeId> nodes;
    nodes.reserve(answers().size());
    for (const Answer& one : answers())
      if (counts(one.reply)) nodes.push_back(one.from);
    return nodes;
  }
  // Asked, and not heard of yet.
  const std::vector<NodeId>& silent() const { return state_->silent; }
  bool complete() const { return silent().empty(); }
  // How many questions there were.
  size_t asked() const { return answers().size() + silent().size(); }

  // Waits for one more answer. False: all have answered, or the deadline came first.
  Task<bool> more(Clock& clock, TimePoint deadline) const { return next(state_, clock, deadline); }
  // Waits for all of them.
  Task<void> rest() const { return all(state_); }

 private:
  // Replies are large, and a growing vector would move them.
  static constexpr size_t kUsualReplicas = 3;
  struct State {
    State() { answers.reserve(kUsualReplicas), silent.reserve(kUsualReplicas); }
    std::vector<Answer> answers;
    std::vector<NodeId> silent;
    Event progress;
  };
  using StateRef = std::shared_ptr<State>;

  static Task<void> hear(Gather gather, NodeId node, Task<Reply> answer) {
    Reply reply = co_await std::move(answer);
    gather.heard(node, std::move(reply));
  }
  static Task<bool> next(StateRef state, Clock& clock, TimePoint deadline) {
    if (state->silent.empty()) co_return false;
    state->progress.reset();
    co_return co_await state->progress.wait_until(clock, deadline);
  }
  static Task<void> all(StateRef state) {
    while (!state->silent.empty()) {
      state->progress.reset();
      co_await state->progress.wait();
    }
  }

  StateRef state_ = std::make_shared<State>();
};

// Calls `ask(node)` for all nodes at once, and waits for all answers.
template <class Reply, class Ask>
Task<Gather<Reply>> ask_each(std::vector<NodeId> nodes, Ask ask) {
  Gather<Reply> replies;
  Scope scope;
  for (const NodeId& node : nodes) replies.ask(scope, node, ask(node));
  co_await scope.join();
  co_return replies;
}

}  // namespace covey
