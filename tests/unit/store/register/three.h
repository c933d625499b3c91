// Three replicas of one partition whose messages a scenario decides over, one by one.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "tests/sim/register/chain_table.h"
#include "tests/sim/register/node.h"
#include "tests/sim/register/number_table.h"
#include "tests/unit/test.h"

namespace covey {

using std::chrono::milliseconds;

using Delays = std::optional<std::vector<Duration>>;

struct Three {
  enum { kA = 1, kB = 2, kC = 3 };

  // `others`: tables in the place of the usual ones; they outlive it.
  explicit Three(std::vector<const RegisterTable*> others = {})
      : rng(1), net(loop, rng.split("net")) {
    if (!others.empty()) tables = std::move(others);
    layout = std::make_shared<LayoutState>();
    layout->epoch = 1;
    layout->current.version = 1;
    layout->current.copies = 3;
    layout->current.assignment = {{0, 1, 2}};
    for (int name : {kA, kB, kC}) {
      Member member;
      member.id.bytes[0] = static_cast<uint8_t>(name);
      member.name = std::string(1, static_cast<char>('A' + name - 1));
      member.capacity_bytes = 1;
      layout->current.members.push_back(member);
    }
    for (const Member& member : layout->current.members) {
      nodes.push_back(std::make_unique<RegisterNode>(loop, rng, net, tables, member, layout));
      loop.run(nodes.back()->start());
    }
    net.script = [this](const NodeId& from, const NodeId& to, bool reply, const std::string& head) {
      last_verb[{from, to}] = reply ? last_verb[{to, from}] : static_cast<Verb>(head[0]);
      if (!fate) return Delays();
      return fate(from.bytes[0], to.bytes[0], reply, static_cast<Verb>(head[0]));
    };
  }
  ~Three() {
    for (auto& node : nodes) loop.run(node->stop_all());
    loop.run_until_idle();
  }

  RegisterNode& node(int name) { return *nodes[static_cast<size_t>(name - 1)]; }
  // Every write through this node is its own to hold.
  void holds(int name) {
    for (auto& other : nodes)
      if (other.get() != &node(name)) node(name).topology.dead.insert(other->id());
  }
  int64_t at_ms() const { return (loop.now().ns - start_ns) / 1'000'000; }
  void begin() { start_ns = loop.now().ns; }

  Task<Result<std::string>> write(int name, Mutation mutation) {
    mutation.operation = rng.id<OperationId>();
    co_return co_await node(name).now->service->mutate(key, std::move(mutation),
                                                       loop.after(milliseconds(5000)));
  }
  Task<void> write_into(int name, Mutation mutation, std::optional<Result<std::string>>* out) {
    auto done = co_await write(name, std::move(mutation));
    out->emplace(std::move(done));
  }
  // Gone for good: the others know.
  void dies(int name) {
    node(name).crash();
    for (auto& other : nodes) other->topology.dead = {node(name).id()};
  }
  int read(int name) {
    auto got = loop.run(
        node(name).now->service->read(key, false, Fence{}, loop.after(milliseconds(5000))));
    EXPECT(got.has_value());
    return got && got->row ? std::atoi(got->row->c_str()) : 0;
  }

  SimLoop loop;
  SimRng rng;
  SimNetwork net;
  NumberTable table;
  ChainTable chain;
  ChainLinks links;
  std::vector<const RegisterTable*> tables{&table, &chain, &links};
  std::shared_ptr<LayoutState> layout;
  std::vector<std::unique_ptr<RegisterNode>> nodes;
  RegisterKey key{TableId::kHeads, 0, "k"};
  int64_t start_ns = 0;
  std::map<std::pair<NodeId, NodeId>, Verb> last_verb;
  std::function<Delays(int from, int to, bool reply, Verb verb)> fate;
};

inline std::vector<Duration> lost() { return {}; }
inline std::vector<Duration> in_ms(int ms) { return {milliseconds(ms)}; }

}  // namespace covey
