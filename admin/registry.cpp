#include "admin/registry.h"

#include <algorithm>

namespace covey {

void AdminRegistry::add(size_t call, JsonHandler handler) {
  const bool is_new = calls_.emplace(call, std::move(handler)).second;
  CHECK(is_new);
}

bool AdminRegistry::has_all_calls() const {
  return std::ranges::all_of(api::routes(),
                             [this](auto& one) { return calls_.contains(one.call); });
}

Task<Result<std::string>> AdminRegistry::reply_with(std::string json) { co_return json; }

Task<Result<std::string>> AdminRegistry::refuse(Error error) {
  co_return fail(error.code, std::move(error.message));
}

Task<Result<std::string>> AdminRegistry::answer(const api::Route& route,
                                                std::string_view json) const {
  if (const auto found = calls_.find(route.call); found != calls_.end()) return found->second(json);
  return refuse(
      {ErrorCode::kUnavailable, "the S3 service has not started yet; try again in a moment"});
}

Task<Result<PeerMessage>> AdminRegistry::serve(NodeId, PeerMessage request) {
  auto fits = [&request](const auto& one) { return request.head.starts_with(one.first); };
  const auto found = std::find_if(questions.rbegin(), questions.rend(), fits);
  CHECK(found != questions.rend());  // OwnNumbers has the empty prefix
  return found->second(request.head.substr(found->first.size()));
}

Task<Result<PeerMessage>> peer_answer(std::string head, std::string body) {
  PeerMessage answer;
  answer.head = std::move(head);
  if (!body.empty()) answer.body = Blob::own(std::move(body));
  co_return answer;
}

}  // namespace covey
