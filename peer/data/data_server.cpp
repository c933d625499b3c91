#include "peer/data/data_server.h"

#include <unistd.h>

#include "base/core/log.h"
#include "base/core/node_names.h"

namespace covey {
namespace {

constexpr Duration kDataTicketLasts = std::chrono::seconds(20);
// Well after the caller would have closed it, so that no request meets a connection that closes.
constexpr Duration kDataAbandonedAfter = std::chrono::minutes(4);

}  // namespace

Result<std::string> DataServer::grant(NodeId from, bool aes, std::function<bool()> is_trusted) {
  const std::lock_guard lock(mutex_);
  std::erase_if(granted_, [this](const auto& one) { return one.second.until < loop_.now(); });
  if (granted_.size() + connections_ >= kDataConnectionsMax)
    return fail(ErrorCode::kOverloaded, "the node has too many data connections");
  const DataGrant keys = DataGrant::random(aes);
  granted_[keys.ticket] = {from, keys, std::move(is_trusted), loop_.after(kDataTicketLasts)};
  return keys.encode();
}

void DataServer::arrive(const Ticket& ticket, int fd) {
  const std::lock_guard lock(mutex_);
  const auto found = granted_.extract(ticket);
  if (!found) return static_cast<void>(::close(fd));
  loop_.post([this, granted = std::move(found.mapped()), fd] {
    SocketRef socket = sockets_.adopt(fd);
    if (loop_.now() <= granted.until && !scope_.stop_requested())
      scope_.spawn(run(granted, std::move(socket)));
  });
}

Task<void> DataServer::run(Granted granted, SocketRef socket) {
  const DataGrant& keys = granted.keys;
  const auto connection = std::make_shared<DataConnection>(loop_, scope_, std::move(socket),
                                                           FrameCipher(keys.aes, keys.replies),
                                                           FrameCipher(keys.aes, keys.requests));
  ++connections_;
  connection->send({});
  for (;;) {
    co_await connection->await_room();
    auto request = co_await connection->receive(loop_.after(kDataAbandonedAfter));
    if (request.is(ErrorCode::kCorrupt))
      log_warn("closed the data connection from node {}: {}; blocks will be sent over TLS for now",
               node_name(granted.from), request.error().message);
    if (!request || !granted.is_trusted()) break;
    auto reply = [connection, id = request->entry.id()](BulkMessage message) {
      message.entry.set_id(id);
      connection->send(std::move(message));
    };
    serve_(granted.from, std::move(*request), std::move(reply));
  }
  connection->close();
  --connections_;
}

}  // namespace covey
