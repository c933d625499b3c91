#include "peer/data/data_client.h"

#include <fmt/format.h>

#include "base/async/backoff.h"
#include "base/core/log.h"
#include "base/core/node_names.h"

namespace covey {
namespace {

constexpr Duration kDataConnectsWithin = std::chrono::seconds(10);  // a tunnel takes the longest
constexpr Backoff kDataReconnect{std::chrono::seconds(1), std::chrono::minutes(5)};

}  // namespace

bool DataClient::want(const Address& address) {
  if (!running_ && clock_.now() >= connect_from_) scope_.spawn(run(address));
  return connection_ != nullptr;
}

Task<void> DataClient::run(Address address) {
  running_ = true;
  const uint64_t resets = resets_;
  auto connection = co_await connect(std::move(address));
  Status ended;
  if (!connection) {
    ended = std::unexpected<Error>(connection.error());
  } else if (resets == resets_) {
    connection_ = *connection;
    const TimePoint began = clock_.now();
    ended = co_await take_replies(connection_);
    if (clock_.now() - began >= kDataIdle) failures_ = 0;
  }
  if (!ended && resets == resets_) connect_from_ = clock_.after(kDataReconnect.pause(failures_++));
  if (ended.is(ErrorCode::kCorrupt))
    log_warn("closed the data connection to node {}: {}; sending blocks over TLS for now",
             node_name(peer_), ended.error().message);
  else if (!ended)
    log_debug("cannot open a data connection to node {}: {}", node_name(peer_),
              ended.error().message);
  end_calls();
  running_ = false;
}

Task<Result<std::shared_ptr<DataConnection>>> DataClient::connect(Address address) {
  const TimePoint deadline = clock_.after(kDataConnectsWithin);
  CO_TRY(const std::string answer, co_await ask_(deadline));
  const std::optional<DataGrant> grant = DataGrant::decode(answer);
  if (!grant) co_return fail(ErrorCode::kInvalid, "cannot decode the node's connection ticket");
  CO_TRY(SocketRef socket, co_await sockets_.connect(std::move(address), deadline));
  path_ = socket->path();
  const std::string greeting = kDataMark + grant->ticket;
  CO_TRY_STATUS(co_await socket->write(greeting, deadline));
  auto connection = std::make_shared<DataConnection>(clock_, scope_, std::move(socket),
                                                     FrameCipher(grant->aes, grant->requests),
                                                     FrameCipher(grant->aes, grant->replies));
  const auto first = co_await connection->receive(deadline);  // shows that the peer has the keys
  if (!first) co_return std::unexpected<Error>(first.error());
  co_return connection;
}

// Succeeds when the connection has become idle.
Task<Status> DataClient::take_replies(std::shared_ptr<DataConnection> connection) {
  for (;;) {
    auto reply = co_await connection->receive(clock_.after(kDataIdle));
    if (reply.is(ErrorCode::kTimeout) && calls_.empty()) co_return Status();
    if (reply.is(ErrorCode::kTimeout)) continue;
    if (!reply) co_return std::unexpected<Error>(reply.error());
    const auto found = calls_.find(reply->entry.id());
    if (found == calls_.end()) continue;  // past its deadline
    found->second->reply = std::move(*reply);
    found->second->done.set();
  }
}

Task<Result<BulkMessage>> DataClient::call(BulkMessage request, TimePoint deadline) {
  const std::shared_ptr<DataConnection> connection = connection_;
  const uint64_t id = ++last_id_;
  request.entry.set_id(id);
  Call call;
  calls_[id] = &call;
  connection->send(std::move(request));
  const bool ended = co_await call.done.wait_until(clock_, deadline);
  calls_.erase(id);
  if (call.reply) co_return std::move(*call.reply);
  connection->withdraw(id);
  const char* why = ended ? "the data connection was closed" : "timed out";
  co_return fail(ErrorCode::kTimeout,
                 fmt::format("no response from node {}: {}", node_name(peer_), why));
}

void DataClient::end_calls() {
  if (connection_) std::exchange(connection_, nullptr)->close();
  while (!calls_.empty()) calls_.extract(calls_.begin()).mapped()->done.set();
}

void DataClient::reset() {
  ++resets_, failures_ = 0, connect_from_ = {};
  end_calls();
}

}  // namespace covey
