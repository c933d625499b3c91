// Witness: notices a node whose disk forgot what it had acknowledged, this one or another
// (docs/internals/adr/0004-amnesia.md). It stands between the node's services and the network:
//
// - Every message carries this node's session and durable sequence. What others say is remembered
//   (marks.h) before the answer reaches the service that relies on it.
// - A message of a session that is not known yet waits until this node has judged that session
//   itself: a node that forgot gets no answer here, and its answers count for nothing.
// - Every message also says what the sender remembers of the receiver. A process that was rolled
//   back with its memory keeps its session, and learns of the rollback from this
//   (message_counts.h).
// - A node whose own start is not cleared yet answers nobody (start_check.h).
//
// Loop thread only.
#pragma once

#include <array>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "base/async/runtime.h"
#include "cluster/amnesia/marks.h"
#include "cluster/amnesia/message_counts.h"
#include "cluster/amnesia/start_check.h"
#include "gossip/ring/topology.h"
#include "proto/peers.h"

namespace covey {

// The others are told after the answers to a write have come, and before they write their own notes
// of it. So one write costs each node one note.
inline constexpr Duration kHeardAfter = kMarksWithin / 2;
inline constexpr Duration kHeardEvery = std::chrono::milliseconds(500);  // at most

class Witness final : public Peers, private StartCheck::Channel {
 public:
  // Everything handed in outlives it. `fresh`: the id was made at this start, so it has promised
  // nothing to anybody.
  Witness(Runtime runtime, Kv& kv, Peers& inner, bool fresh);
  // REQUIRES: stopped, or never started.
  ~Witness() override;

  // Reads what is remembered of others. Before the first message. REQUIRES: count_start() has
  // recorded this start with a session. Errors: kCorrupt, kIo.
  Status load();
  // Begins to ask. `topology` outlives its work.
  void start(const Topology& topology);
  void request_stop();
  Task<void> stop();

  // What becomes of this start.
  StartCheck& start_check() { return start_check_; }
  const StartCheck& start_check() const { return start_check_; }

  // ---- Peers
  NodeId self() const override { return inner_.self(); }
  Task<Result<PeerMessage>> call(NodeId to, PeerService service, PeerMessage request,
                                 TimePoint deadline) override;
  uint64_t connection(NodeId to) const override { return inner_.connection(to); }
  void tell(NodeId to, PeerService service, std::string head) override;
  void serve(PeerService service, PeerHandler& handler) override;

  const Marks& marks() const { return marks_; }

 private:
  // Takes the trailer off what comes for one service, and puts one on the answer.
  struct Door final : PeerHandler {
    Door(Witness& the_owner, PeerService the_service, PeerHandler* the_inner)
        : owner(the_owner), service(the_service), inner(the_inner) {}
    Task<Result<PeerMessage>> serve(NodeId from, PeerMessage request) override;
    Witness& owner;
    PeerService service;
    PeerHandler* inner;  // null: the witness itself
  };
  struct Vet {
    Event done;
    bool passed = false;
  };
  struct Answer {
    PeerMessage message;
    Trailer trailer;
  };

  Task<Result<WitnessReply>> ask_for_verdict(NodeId member) override;

  Result<Answer> take_answer(const NodeId& from, Result<PeerMessage> raw);
  Task<Result<Answer>> ask(NodeId node, WitnessRequest request);
  bool is_silenced(PeerService service) const;
  bool passes_unjudged(PeerService service, const Trailer& trailer) const;
  Task<bool> trusted(NodeId node, Trailer trailer);
  std::shared_ptr<Vet> begin_vet(const NodeId& node);
  Task<void> vet(NodeId node);
  Task<Result<Verdict>> admit(NodeId node, SessionStart start, StartHistory history,
                              Trailer trailer);
  Task<Result<PeerMessage>> answer(NodeId from, PeerMessage request, Trailer trailer);
  void hear(const WitnessRequest& request);
  Task<void> tell_others();

  Runtime runtime_;
  Peers& inner_;
  Marks marks_;
  const Topology* topology_ = nullptr;
  std::map<NodeId, std::shared_ptr<Vet>> vets_;
  std::map<NodeId, uint64_t> refused_;  // sessions told in the log already
  std::array<std::unique_ptr<Door>, kPeerServicesMax> doors_;
  Scope scope_;
  StartCheck start_check_;
  MessageCounts counts_;
};

}  // namespace covey
