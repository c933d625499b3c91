// Nodes with a coder each, and one version. Node i has column i.
#pragma once

#include "store/erasure/coder.h"
#include "tests/unit/store/block/block_cluster.h"

namespace covey {

class CodingCluster : public BlockCluster {
 public:
  // With five nodes it tolerates one failure, as before a conversion.
  explicit CodingCluster(uint64_t number, uint16_t count = 3, uint32_t blocks = 4)
      : BlockCluster(number, count), blocks_(blocks) {
    for (uint16_t i = 0; i < count; ++i) replicas_.push_back(i);
    adopt_everywhere(with_columns(1));
    for (BlockMember& member : nodes) coders_.emplace_back(member);
    for (uint32_t i = 0; i < blocks; ++i) REQUIRE(put(0, block(1, i), size_of(i)));
    loop.run_for(std::chrono::seconds(1));
  }

  std::shared_ptr<LayoutState> with_columns(uint32_t epoch, std::vector<uint16_t> next = {}) {
    auto made = std::make_shared<LayoutState>(*state(epoch, replicas_, std::move(next)));
    made->current.columns.assign(made->current.partitions(), {});
    for (PartitionId p = 0; p < made->current.partitions(); ++p)
      for (const uint16_t member : made->current.assignment[p])
        made->current.columns[p].push_back(static_cast<uint8_t>(member));
    if (made->next) number_columns(made->current, *made->next);
    return made;
  }
  void adopt_everywhere(const std::shared_ptr<const LayoutState>& layout) {
    for (BlockMember& member : nodes) member.topology.adopt(layout);
  }
  void tolerate(uint32_t failures) {
    const auto layout = with_columns(nodes[0].topology.layout()->epoch + 2);
    layout->current.tolerance = failures;
    adopt_everywhere(layout);
  }

  // Of the whole version, under the current layout.
  Coding coding() const {
    const ErasureCode code = code_of(nodes[0].topology.layout()->current);
    return {block(1, 0).version, coded_blocks(code, blocks_), false, code};
  }
  Coder& coder(size_t at) { return coders_[at].coder; }
  Coverage& coverage(size_t at) { return nodes[at].service->coverage(); }
  void prepare(size_t at) { REQUIRE(loop.run(coder(at).prepare(kHome, coding()))); }
  void prepare_all() {
    for (const size_t at : replicas_) prepare(at);
  }
  void cut(size_t at) { (void)loop.run(coder(at).cut(kHome, {coding()}, false)); }
  void code_all() {
    prepare_all();
    for (const size_t at : replicas_) cut(at);
  }
  // Runs when the node is asked for its yes, after it has made up its answer.
  std::function<void()>& on_question(size_t at) { return coders_[at].on_question; }

  // As "0 2 X1". The parity blocks of a wide stripe are P and Q.
  std::string held(size_t at) {
    std::string text;
    const auto all = nodes[at].node.store->index().blocks_of(kHome, block(1, 0).version);
    for (const BlockIndex::Listed& one : all.value()) {
      if (!is_parity(one.id)) {
        text += " " + std::to_string(one.id.index);
        continue;
      }
      const Stripe stripe = Stripe::of_parity(one.id);
      text += stripe.code == ErasureCode::kNarrow ? " X" : stripe.block(3) == one.id ? " P" : " Q";
      text += std::to_string(stripe.first / data_columns(stripe.code));
    }
    return text.empty() ? text : text.substr(1);
  }
  // Of all nodes, separated by commas.
  std::string held() {
    std::string text;
    for (const size_t at : replicas_) text += (at == 0 ? "" : ",") + held(at);
    return text;
  }
  bool reads_all(size_t at) {
    for (uint32_t i = 0; i < blocks_; ++i) {
      const Result<Blob> read = get(at, block(1, i), size_of(i));
      if (!read || read->view() != BlockNode::payload(block(1, i), size_of(i))) return false;
    }
    return true;
  }
  void isolate(size_t away) {
    for (const size_t at : replicas_) net.cut_both(members[at].id, members[away].id);
  }
  void rot(size_t at, const BlockId& id) {
    const BlockPlace place = nodes[at].node.store->index().find({kHome, id}).value().value();
    nodes[at].node.host.disk.flip_bit("/data/segments/" + SegmentFiles::name(place.segment),
                                      place.start + place.head_bytes + 5, 1);
  }

 private:
  struct Answerer : PeerHandler {
    explicit Answerer(BlockMember& member)
        : budget(member.node.host.loop, &*member.scope,
                 {.rest_per_work = 1,
                  .rest_max = std::chrono::seconds(2),
                  .gather = std::chrono::milliseconds(50)}),
          coder(member.node.host.runtime(), *member.node.kv, *member.peers.back(), member.topology,
                *member.service, budget) {
      member.peers.back()->serve(PeerService::kErasure, *this);
    }
    Task<Result<PeerMessage>> serve(NodeId, PeerMessage request) override {
      CO_TRY(const ErasureMessage message, decode_erasure_message(request.head));
      PeerMessage reply;
      for (const Coding& one : message.codings)
        reply.head += coder.has_column(message.home, message.epoch, one) ? '1' : '0';
      if (on_question) on_question();
      co_return reply;
    }
    WorkBudget budget;
    Coder coder;
    std::function<void()> on_question;
  };
  uint32_t size_of(uint32_t index) const { return index + 1 < blocks_ ? 20000 : 777; }

  uint32_t blocks_;
  std::vector<uint16_t> replicas_;
  std::deque<Answerer> coders_;
};

}  // namespace covey
