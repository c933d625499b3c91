// AdminRegistry: where each part of a node adds its admin calls, problems and metrics. A part does
// so once, when it is made. Until then its calls answer 503.
#pragma once

#include <list>
#include <memory>

#include "base/async/task.h"
#include "proto/admin.api.h"
#include "proto/peers.h"
#include "report/metric_text.h"
#include "report/problems.h"

namespace covey {

class AdminRegistry final : public PeerHandler {
 public:
  // Makes Part(*this, arguments...), and keeps it.
  template <class Part, class... Arguments>
  Part& make(Arguments&&... arguments) {
    auto part = std::make_shared<Part>(*this, std::forward<Arguments>(arguments)...);
    parts_.push_back(part);
    return *part;
  }

  // `handler` is invoked with `bound...`, then the request unless that is api::Empty. It returns
  // the call's answer, a Result of it, or a Task of that.
  template <class Request, class Reply, class Handler, class... Bound>
  void on(api::Call<Request, Reply> call, Handler handler, Bound... bound) {
    auto invoke = [=](Request& request) {
      if constexpr (std::is_same_v<Request, api::Empty>)
        return std::invoke(handler, bound...);
      else
        return std::invoke(handler, bound..., std::move(request));
    };
    add(call.number, [invoke](std::string_view json) {
      Request request;
      if (Status read = api::read_json(json, request); !read) return refuse(read.error());
      return encode<Reply>(invoke(request));
    });
  }
  // Errors: kUnavailable (no part has added the call yet), kInvalid, and those of the handler.
  Task<Result<std::string>> answer(const api::Route& route, std::string_view json) const;
  // The same for another part of this node.
  template <class Request, class Reply>
  Task<Result<Reply>> ask(api::Call<Request, Reply> call, Request request) const {
    const std::string sent = api::write_json(request);
    CO_TRY(const std::string json, co_await answer(call.route(), sent));
    Reply reply;
    CO_TRY_STATUS(api::read_json(json, reply));
    co_return reply;
  }
  bool has_all_calls() const;

  // For PeerService::kAdmin: what other nodes ask, by the longest prefix that fits. A handler gets
  // the text after its prefix.
  std::map<std::string, std::function<Task<Result<PeerMessage>>(std::string)>> questions;
  Task<Result<PeerMessage>> serve(NodeId from, PeerMessage request) override;

  // Lists, since a part may add to one while a task goes through it.
  std::list<std::function<std::vector<Problem>()>> problems;  // that this node knows
  std::list<std::function<void(MetricText&)>> metrics;
  std::list<std::function<void(api::ClusterStatus&)>> status;
  std::list<std::function<Task<void>()>> looks;  // run every few seconds, after the health check

 private:
  using JsonHandler = std::function<Task<Result<std::string>>(std::string_view)>;
  void add(size_t call, JsonHandler handler);
  static Task<Result<std::string>> refuse(Error error);
  static Task<Result<std::string>> reply_with(std::string json);
  template <class Reply>
  static Task<Result<std::string>> encode(Task<Result<Reply>> task) {
    CO_TRY(const Reply reply, co_await std::move(task));
    co_return api::write_json(reply);
  }
  template <class Reply>
  static Task<Result<std::string>> encode(Result<Reply> result) {
    return result ? reply_with(api::write_json(*result)) : refuse(std::move(result).error());
  }

  std::map<size_t, JsonHandler> calls_;
  std::vector<std::shared_ptr<void>> parts_;
};

// The answer to a question of another node.
Task<Result<PeerMessage>> peer_answer(std::string head, std::string body = {});

}  // namespace covey
