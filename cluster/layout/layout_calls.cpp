#include "cluster/layout/layout_calls.h"

namespace covey {

Task<Result<LayoutReply>> LayoutCalls::ask_one(NodeId node, std::string head) {
  PeerMessage message;
  message.head = std::move(head);
  CO_TRY(PeerMessage raw, co_await peers_.call(node, PeerService::kLayout, std::move(message),
                                               clock_.after(kLayoutCallTimeout)));
  co_return decode_layout_reply(raw.head);
}

Task<LayoutCalls::Answers> LayoutCalls::ask_all(std::vector<NodeId> nodes, LayoutRequest request) {
  const std::string head = encode(request);
  const auto ask = [&](const NodeId& node) { return ask_one(node, head); };
  auto replies = co_await ask_each<Result<LayoutReply>>(std::move(nodes), ask);
  co_return std::move(replies.answers());
}

Task<std::vector<NodeId>> LayoutCalls::who_answers(std::vector<NodeId> nodes) {
  LayoutRequest request;
  Answers answers = co_await ask_all(std::move(nodes), std::move(request));
  std::vector<NodeId> there;
  for (const auto& answered : answers)
    if (answered.reply ||
        !(answered.reply.is(ErrorCode::kUnavailable) || answered.reply.is(ErrorCode::kTimeout)))
      there.push_back(answered.from);
  co_return there;
}

Task<Result<std::optional<LayoutState>>> LayoutCalls::fetch(NodeId from) {
  LayoutRequest request;
  CO_TRY(LayoutReply reply, co_await ask_one(from, encode(request)));
  if (reply.state.empty()) co_return std::optional<LayoutState>();
  CO_TRY(LayoutState state, decode_layout_state(reply.state));
  co_return std::optional<LayoutState>(std::move(state));
}

Task<void> LayoutCalls::push(std::vector<NodeId> to, std::string own) {
  LayoutRequest request;
  request.ask = LayoutAsk::kPush;
  request.base = std::move(own);
  Answers ignored = co_await ask_all(std::move(to), std::move(request));
}

Task<LayoutCalls::Emptiness> LayoutCalls::ask_empty(std::vector<NodeId> nodes, std::string own) {
  LayoutRequest request;
  request.ask = LayoutAsk::kEmpty;
  request.base = own;
  Answers answers = co_await ask_all(std::move(nodes), std::move(request));
  Emptiness result;
  for (const auto& answered : answers) {
    // A node that has gone on to another epoch has said nothing about this one.
    if (!answered.reply || answered.reply->state != own)
      result.silent.push_back(answered.from);
    else
      (answered.reply->flag ? result.empty : result.filled).push_back(answered.from);
  }
  co_return result;
}

Task<std::vector<LayoutCalls::Detail>> LayoutCalls::ask_details(std::vector<NodeId> nodes,
                                                                LayoutAsk ask, std::string value,
                                                                std::string own) {
  LayoutRequest request;
  request.ask = ask;
  request.base = own;
  request.value = std::move(value);
  Answers answers = co_await ask_all(std::move(nodes), std::move(request));
  std::vector<Detail> told;
  for (auto& answered : answers)
    if (answered.reply && answered.reply->state == own)
      told.push_back({answered.from, std::move(answered.reply->detail)});
  co_return told;
}

Task<SizesByNode> LayoutCalls::ask_sizes(std::vector<NodeId> nodes, uint32_t partitions,
                                         std::string own) {
  SizesByNode sizes;
  auto told = co_await ask_details(std::move(nodes), LayoutAsk::kSizes, "", std::move(own));
  for (const Detail& one : told) sizes[one.from] = decode_partition_sizes(one.detail, partitions);
  co_return sizes;
}

}  // namespace covey
