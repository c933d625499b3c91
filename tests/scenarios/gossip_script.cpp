#include "tests/scenarios/gossip_script.h"

#include <fmt/core.h>

#include <memory>

#include "tests/sim/gossip/gossip_net.h"

namespace covey {

namespace {

constexpr int kScriptNodesMax = 6;

char letter(int n) { return static_cast<char>('A' + n); }
int number(const std::string& name) {
  const int n = name.size() == 1 ? name[0] - 'A' : kScriptNodesMax;
  return n >= 0 && n < kScriptNodesMax ? n : -1;
}
int number(const NodeId& id) { return id.bytes[0] - 1; }

const char* kind_name(GossipKind kind) {
  switch (kind) {
    case GossipKind::kPing: return "ping";
    case GossipKind::kPingReq: return "ask for a ping of";
    case GossipKind::kAck: return "ack";
    case GossipKind::kNack: return "nack: no answer yet";
    default: return nullptr;  // carries updates only
  }
}

class GossipScript {
 public:
  GossipScript() : net_(1) {
    net_.cut = [this](int from, int to) { return side_[from] != side_[to]; };
    net_.on_change = [this](int at, const MemberView& now) { changed(at, now); };
    net_.on_datagram = [this](int from, int to, const std::string& plain, bool lost) {
      if (messages_) sent(from, to, plain, lost);
    };
  }
  Result<std::string> run(const std::string& command);

 private:
  std::string time() const {
    const double ms = static_cast<double>((net_.now() - began_).count()) / 1e6;
    return fmt::format("{:5.1f} s  ", ms / 1000);
  }
  void changed(int at, const MemberView& now) {
    const int of = number(now.id);
    if (at == of) {
      const char* what = now.state == MemberState::kLeft ? "leaves" : "lives";
      if (now.incarnation > 1)
        printed_ += fmt::format("{}{} says that it {} (incarnation {})\n", time(), letter(at), what,
                                now.incarnation);
      return;
    }
    printed_ += fmt::format("{}{} believes: {} is {} (incarnation {})\n", time(), letter(at),
                            letter(of), state_name(now.state), now.incarnation);
  }
  void sent(int from, int to, const std::string& plain, bool lost) {
    auto message = decode_gossip(plain);
    const char* kind = message ? kind_name(message->kind) : nullptr;
    if (!kind) return;
    std::string what = kind;
    if (message->kind == GossipKind::kPingReq)
      what += std::string(" ") + letter(number(message->target));
    printed_ += fmt::format("{}{} -> {}  {}{}\n", time(), letter(from), letter(to), what,
                            lost ? "   (lost)" : "");
  }
  std::string members() {
    std::string text;
    for (int n = 0; n < kScriptNodesMax; ++n) {
      if (!net_.runs(n)) continue;
      text += std::string(1, letter(n)) + " sees";
      for (const MemberView& view : net_.at(n).members())
        if (number(view.id) != n)
          text += fmt::format(" {}:{}", letter(number(view.id)), state_name(view.state));
      text += "\n";
    }
    return text;
  }
  // `from` passes on that `of` is dead, which is not true.
  void rumour(int at, int from, int of) {
    MemberUpdate update;
    update.id = GossipNet::id(of);
    update.state = MemberState::kDead;
    for (const MemberView& view : net_.at(at).members())
      if (view.id == update.id) update.incarnation = view.incarnation, update.meta = view.meta;
    net_.receive(at, from, encode_gossip(GossipMessage(), {encode_update(update)}));
  }

  GossipNet net_;
  std::map<int, int> side_;  // nodes of different sides do not hear each other
  TimePoint began_;
  bool messages_ = false;
  std::string printed_;
};

Result<std::string> GossipScript::run(const std::string& command) {
  const std::vector<std::string> words = words_of(command);
  const std::string& what = words[0];
  printed_.clear();
  began_ = net_.now();
  if (what == "members") return members();
  if (what == "heal") {
    side_.clear();
    return std::string();
  }
  if (what == "run") {  // run SECONDS [messages | quietly]
    const std::string how = words.size() > 2 ? words[2] : "";
    messages_ = how == "messages";
    net_.run(std::chrono::milliseconds(
        static_cast<int64_t>(1000 * std::atof(words.size() > 1 ? words[1].c_str() : "0"))));
    messages_ = false;
    return how == "quietly" ? std::string() : printed_;
  }
  std::vector<int> nodes;
  for (size_t i = 1; i < words.size(); ++i) nodes.push_back(number(words[i]));
  if (nodes.empty() || std::count(nodes.begin(), nodes.end(), -1) > 0)
    return fail(ErrorCode::kInvalid, "no such command, or no such node");
  if (what == "rumour" && nodes.size() == 3) {
    rumour(nodes[0], nodes[1], nodes[2]);
    return printed_;
  }
  for (int n : nodes) {
    if (what == "start") net_.start(n);
    if (what == "stop") net_.stop(n);
    if (what == "leave") net_.leave(n);
    if (what == "cut") side_[n] = 1;
  }
  return printed_;
}

}  // namespace

ScriptRunner gossip_script() {
  auto script = std::make_shared<GossipScript>();
  return [script](const std::string& command) { return script->run(command); };
}

}  // namespace covey
