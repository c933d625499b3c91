#include "tests/scenarios/register_script.h"

#include <deque>
#include <memory>

#include "tests/scenarios/register_words.h"
#include "tests/sim/register/node.h"
#include "tests/sim/register/number_table.h"

namespace covey {

namespace {

using std::chrono::milliseconds;

constexpr int kNodes = 4;
constexpr int kPatienceMs = 4000;  // of a client
// Afterwards all that was sent has arrived, notices of committed rows too.
constexpr milliseconds kAfterwards(100);

class RegisterScript {
 public:
  RegisterScript();
  ~RegisterScript();
  Result<std::string> run(const std::string& command);

 private:
  using Words = std::vector<std::string>;

  static char letter(const NodeId& id) { return static_cast<char>('A' + id.bytes[0] - 1); }
  // nullptr: no such node.
  RegisterNode* node(const std::string& name) const;
  // The message's line, and whether it arrives.
  std::optional<std::vector<Duration>> on_message(const NodeId& from, const NodeId& to, bool reply,
                                                  const std::string& head);
  std::string describe(const NodeId& from, const NodeId& to, bool reply, const std::string& head);
  bool lost(const NodeId& from, const NodeId& to, bool reply);

  Result<std::string> write(RegisterNode& at, const Words& words);
  Result<std::string> read(RegisterNode& at);
  Result<std::string> rows();
  Result<std::string> links(const Words& words);
  Result<std::string> joint(const Words& words);
  Result<std::string> adopt(std::shared_ptr<LayoutState> layout);
  Result<std::string> sync(RegisterNode& at, const std::string& what);
  Result<std::string> machine(RegisterNode& at, const std::string& what);

  SimLoop loop_;
  SimRng rng_;
  SimNetwork net_;
  NumberTable table_;
  std::vector<const RegisterTable*> tables_{&table_};
  std::shared_ptr<const LayoutState> layout_;
  std::vector<std::unique_ptr<RegisterNode>> nodes_;
  NodeLetters letters_;
  RegisterKey key_{TableId::kHeads, 0, "k"};
  std::string printed_;
  bool silent_ = false;
  std::map<std::pair<NodeId, NodeId>, std::deque<Verb>> asked_;  // not answered yet
  struct Loss {
    NodeId from, to;
    bool reply = false;
  };
  std::vector<Loss> losses_;  // each of one message to come
  std::set<std::pair<NodeId, NodeId>> cut_;
};

RegisterScript::RegisterScript() : rng_(1), net_(loop_, rng_.split("net")) {
  auto layout = std::make_shared<LayoutState>();
  layout->epoch = 1;
  layout->current.version = 1;
  layout->current.copies = 3;
  layout->current.assignment = {{0, 1, 2}};
  for (int i = 0; i < kNodes; ++i) {
    Member member;
    member.id.bytes[0] = static_cast<uint8_t>(i + 1);
    member.name = std::string(1, static_cast<char>('A' + i));
    member.capacity_bytes = 1;
    letters_[node_tag(member.id)] = member.name[0];
    layout->current.members.push_back(member);
  }
  layout_ = layout;
  for (const Member& member : layout->current.members) {
    nodes_.push_back(std::make_unique<RegisterNode>(loop_, rng_, net_, tables_, member, layout_));
    loop_.run(nodes_.back()->start());
  }
  net_.script = [this](const NodeId& from, const NodeId& to, bool reply, const std::string& head) {
    return on_message(from, to, reply, head);
  };
}

RegisterScript::~RegisterScript() {
  silent_ = true;
  for (auto& node : nodes_) loop_.run(node->stop_all());
  loop_.run_until_idle();
}

RegisterNode* RegisterScript::node(const std::string& name) const {
  const size_t index = name.size() == 1 ? static_cast<size_t>(name[0] - 'A') : kNodes;
  return index < nodes_.size() ? nodes_[index].get() : nullptr;
}

bool RegisterScript::lost(const NodeId& from, const NodeId& to, bool reply) {
  if (cut_.contains({from, to})) return true;
  for (auto loss = losses_.begin(); loss != losses_.end(); ++loss) {
    if (loss->from != from || loss->to != to || loss->reply != reply) continue;
    losses_.erase(loss);
    return true;
  }
  return false;
}

std::string RegisterScript::describe(const NodeId& from, const NodeId& to, bool reply,
                                     const std::string& head) {
  if (!reply) {
    auto request = decode_request(head);
    return request ? words(**request, letters_) : "?";
  }
  std::deque<Verb>& open = asked_[{to, from}];
  const Verb verb = open.empty() ? Verb::kPing : open.front();
  if (!open.empty()) open.pop_front();
  auto answer = decode_reply(head);
  return answer ? words(*answer, verb, letters_) : "?";
}

std::optional<std::vector<Duration>> RegisterScript::on_message(const NodeId& from,
                                                                const NodeId& to, bool reply,
                                                                const std::string& head) {
  std::string text = silent_ ? std::string() : describe(from, to, reply, head);
  // A ping has no line, and is lost only with its link.
  const bool gone = text.empty() ? cut_.contains({from, to}) : lost(from, to, reply);
  const Verb verb = head.empty() ? Verb::kPing : static_cast<Verb>(head[0]);
  if (!gone && !reply && !silent_ && verb != Verb::kCommitted) asked_[{from, to}].push_back(verb);
  if (!text.empty())
    printed_ += std::string(1, letter(from)) + " -> " + letter(to) + "  " + text +
                (gone ? "   (lost)" : "") + "\n";
  if (gone) return std::vector<Duration>{};
  // Each pair has a delay of its own, so that messages arrive in one order always.
  return std::vector<Duration>{milliseconds(from.bytes[0] + to.bytes[0])};
}

Result<std::string> RegisterScript::write(RegisterNode& at, const Words& words) {
  const std::string what = words.size() > 2 ? words[2] : "";
  auto number = [&words](size_t i) { return i < words.size() ? std::atoi(words[i].c_str()) : 0; };
  Mutation mutation;
  if (what == "put") {
    mutation = NumberTable::put(number(3));
  } else if (what == "create") {
    mutation = NumberTable::create(number(3));
  } else if (what == "change") {
    mutation = NumberTable::compare_and_set(number(3), number(4));
  } else if (what == "delete") {
    mutation = NumberTable::remove();
  } else {
    return fail(ErrorCode::kInvalid, "write NODE put N | create N | change OLD NEW | delete");
  }
  mutation.operation = rng_.id<OperationId>();
  const TimePoint deadline = loop_.after(milliseconds(kPatienceMs));
  auto done = loop_.run(at.now->service->mutate(key_, std::move(mutation), deadline));
  return done ? "done" : std::string(error_name(done.error().code));
}

Result<std::string> RegisterScript::read(RegisterNode& at) {
  const TimePoint deadline = loop_.after(milliseconds(kPatienceMs));
  auto got = loop_.run(at.now->service->read(key_, false, Fence{}, deadline));
  if (!got) return std::string(error_name(got.error().code));
  return got->row ? "the row " + *got->row : "nothing";
}

Result<std::string> RegisterScript::rows() {
  std::string text;
  for (auto& one : nodes_) {
    text += std::string(1, letter(one->id())) + "  ";
    if (!one->up()) {
      text += "down\n";
      continue;
    }
    Acceptor& acceptor = one->now->service->acceptor();
    KvVersion after = 0;
    TRY(PartitionState state, acceptor.partition(0, after));
    Reply reply = acceptor.read(key_, Want::kRow, Fence{}).reply;
    text += words(reply, Verb::kRead, letters_);
    text += "; promised " + words(state.promised, letters_) + "\n";
  }
  return text;
}

// cut A B | cut A -> B | lose A -> B | lose answer A -> B | heal
Result<std::string> RegisterScript::links(const Words& words) {
  if (words[0] == "heal") {
    cut_.clear(), losses_.clear();
    return std::string();
  }
  const bool answer = words.size() > 1 && words[1] == "answer";
  const bool one_way = words.size() > 3 && words[words.size() - 2] == "->";
  RegisterNode* from = words.size() > 2 ? node(words[answer ? 2 : 1]) : nullptr;
  RegisterNode* to = node(words.back());
  if (!from || !to) return fail(ErrorCode::kInvalid, words[0] + " needs two nodes");
  if (words[0] == "lose") {
    losses_.push_back({from->id(), to->id(), answer});
    return std::string();
  }
  cut_.insert({from->id(), to->id()});
  if (!one_way) cut_.insert({to->id(), from->id()});
  return std::string();
}

Result<std::string> RegisterScript::adopt(std::shared_ptr<LayoutState> layout) {
  ++layout->epoch;
  layout_ = layout;
  for (auto& one : nodes_) loop_.run(one->adopt(layout_));
  return "layout epoch " + std::to_string(layout->epoch) + "\n";
}

Result<std::string> RegisterScript::joint(const Words& words) {
  auto layout = std::make_shared<LayoutState>(*layout_);
  layout->next = layout->current;
  ++layout->next->version;
  layout->next->assignment[0].clear();
  for (size_t i = 1; i < words.size(); ++i) {
    RegisterNode* replica = node(words[i]);
    if (!replica) return fail(ErrorCode::kInvalid, "joint NODE...");
    layout->next->assignment[0].push_back(static_cast<uint16_t>(replica->id().bytes[0] - 1));
  }
  return adopt(std::move(layout));
}

// What store/sync does; its messages are not printed.
Result<std::string> RegisterScript::sync(RegisterNode& at, const std::string& what) {
  silent_ = true;
  RowSync& sync = *at.now->sync;
  const TimePoint deadline = loop_.after(milliseconds(kPatienceMs));
  std::string text;
  if (what == "catch-up") {
    auto done = loop_.run(sync.catch_up(0, deadline));
    text = done ? "pulled " + std::to_string(done->rows_pulled)
                : std::string(error_name(done.error().code));
  } else if (what == "settle") {
    auto done = loop_.run(sync.settle(0, deadline));
    text = done ? (done->done ? "settled" : "not settled")
                : std::string(error_name(done.error().code));
  } else {
    // Only tombstones that were there at the call before the last are dropped.
    Result<size_t> done = size_t{0};
    for (int i = 0; i < 3 && done && *done == 0; ++i)
      done = loop_.run(sync.collect_tombstones(0, deadline));
    text = done ? "dropped " + std::to_string(*done) : std::string(error_name(done.error().code));
  }
  loop_.run_for(kAfterwards);
  silent_ = false;
  asked_.clear();
  return text;
}

Result<std::string> RegisterScript::machine(RegisterNode& at, const std::string& what) {
  if (what == "crash") at.crash();
  if (what == "start") loop_.run(at.start());
  for (auto& one : nodes_) {
    if (what == "dead") one->topology.dead.insert(at.id());
    if (what == "alive") one->topology.dead.erase(at.id());
  }
  return std::string();
}

Result<std::string> RegisterScript::run(const std::string& command) {
  const Words words = words_of(command);
  const std::string& what = words[0];
  printed_.clear();
  if (what == "rows") return rows();
  if (what == "cut" || what == "lose" || what == "heal") return links(words);
  if (what == "joint") return joint(words);
  if (what == "new") {
    auto layout = std::make_shared<LayoutState>(*layout_);
    if (!layout->next) return fail(ErrorCode::kInvalid, "the layout is not joint");
    layout->current = *std::exchange(layout->next, std::nullopt);
    return adopt(std::move(layout));
  }
  if (what == "wait") {
    loop_.run_for(milliseconds(words.size() > 1 ? std::atoi(words[1].c_str()) : 0));
    return printed_;
  }
  RegisterNode* at = words.size() > 1 ? node(words[1]) : nullptr;
  if (!at) return fail(ErrorCode::kInvalid, "no such command, or no such node");
  if (what == "crash" || what == "start" || what == "dead" || what == "alive")
    return machine(*at, what);
  if (!at->up()) return fail(ErrorCode::kInvalid, "the node is down");
  Result<std::string> answer = fail(ErrorCode::kInvalid, "no such command");
  if (what == "write") answer = write(*at, words);
  if (what == "read") answer = read(*at);
  if (what == "catch-up" || what == "settle" || what == "collect") answer = sync(*at, what);
  if (!answer) return answer;
  std::string before = std::exchange(printed_, {});
  loop_.run_for(kAfterwards);
  return before + words[1] + " answers: " + *answer + "\n" + printed_;
}

}  // namespace

ScriptRunner register_script() {
  auto script = std::make_shared<RegisterScript>();
  return [script](const std::string& command) { return script->run(command); };
}

}  // namespace covey
