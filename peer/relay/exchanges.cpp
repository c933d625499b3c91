#include "peer/relay/exchanges.h"

namespace covey {
namespace {

// Answers fit into the socket's buffer. One that does not is lost, as a datagram may be.
Task<void> write_answer(SocketRef socket, std::string bytes) {
  const Status sent = co_await socket->write(bytes, TimePoint());
  if (!sent) socket->close();
}

}  // namespace

Task<Result<std::string>> Exchanges::read(Socket& socket, TimePoint deadline) {
  CO_TRY(const std::string head, co_await socket.read(sizeof(uint16_t), deadline));
  const size_t size = Reader(head).u16();
  if (size > kExchangeDatagramBytesMax) co_return fail(ErrorCode::kTooLarge);
  co_return co_await socket.read(size, deadline);
}

void Exchanges::ask(Address to, std::string datagram) {
  loop_.post([this, to, datagram] {
    if (asked_ < kExchangesAskedMax) scope_.spawn(run(to, datagram));
  });
}

Task<void> Exchanges::run(Address to, std::string datagram) {
  ++asked_;
  const auto socket = co_await sockets_.connect(to, loop_.after(kExchangeLasts));
  const TimePoint deadline = loop_.after(kExchangeLasts);
  const std::string question = kExchangeMark + with_size(datagram);
  if (socket) (void)co_await (*socket)->write(question, deadline);
  for (size_t i = 0; socket && i < kExchangeAnswersMax; ++i) {
    auto answer = co_await read(**socket, deadline);
    if (!answer) break;
    if (receiver) receiver(to, std::move(*answer));
  }
  --asked_;
}

Task<void> Exchanges::serve(SocketRef socket) {
  auto question = co_await read(*socket, loop_.after(kExchangeLasts));
  if (!question || !receiver) co_return;
  const Address from = socket->peer();
  std::unique_lock lock(mutex_);
  open_[from] = socket;
  lock.unlock();
  receiver(from, std::move(*question));
  (void)co_await socket->read(1, loop_.after(kExchangeLasts));  // until the asker closes
  lock.lock();
  open_.erase(from);
}

bool Exchanges::answer(const Address& to, std::string_view datagram) {
  const std::lock_guard lock(mutex_);
  const auto found = open_.find(to);
  if (found == open_.end()) return false;
  loop_.post([this, weak = found->second, bytes = with_size(datagram)] {
    if (SocketRef socket = weak.lock()) scope_.spawn(write_answer(std::move(socket), bytes));
  });
  return true;
}

}  // namespace covey
