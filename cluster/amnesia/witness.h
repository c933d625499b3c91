// Witness: notices a node whose disk forgot what it had acknowledged, this one or another
// (docs/internals/adr/0004-amnesia.md). It stands between the node's services and the network:
//
// - Every message carries this node's session and durable sequence. What others say is remembered
//   (marks.h) before the answer reaches the service that relies on it.
// - A message of a session that is not known yet waits until this node has judged that session
//   itself: a node that forgot gets no answer here, and its answers count for nothing.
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
#include "cluster/amnesia/start_check.h"
#include "gossip/ring/topology.h"
#include "proto/peers.h"

namespace covey {

// The others are told after the answers to a write have come, and before they write their own notes
// of it. So one write costs each node one note.
inline constexpr Duration kHeardAfter = kMarksWithin / 2;
inline constexpr Duration kHeardEvery = std::chrono::milliseconds(500);  // at most

class Witness final : public Peers {
 public:
  struct Start {
    uint64_t boot = 0;
    uint64_t recovered = 0;  // durable_sequence() before this start wrote anything
    bool fresh = false;      // the id was made at this start: it has promised nothing to anybody
  };
  // Everything handed in outlives it.
  Witness(Runtime runtime, Kv& kv, Peers& inner, Start start);
  // REQUIRES: stopped, or never started.
  ~Witness() override;

  // Reads what is remembered of others. Before the first message. Errors: kCorrupt, kIo.
  Status load() { return marks_.load(); }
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
  };

  Trailer trailer() const { return {start_check_.start().session, marks_.own_sequence()}; }
  Task<bool> trusted(NodeId node, Trailer trailer);
  Task<void> vet(NodeId node);
  Task<Result<PeerMessage>> answer(NodeId from, PeerMessage request);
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
};

}  // namespace covey
