#include "peer/data/data_connection.h"

#include <algorithm>

#include "base/core/codec.h"

namespace covey {
namespace {

constexpr size_t kFrameSizesBytes = 8;
constexpr size_t kDataQueueBytesMax = 8 * kMiB;
// As long as a request waits for a node whose disk stalls. The stream notices a dead peer sooner.
constexpr auto kFrameCrossesWithin = std::chrono::seconds(60);

size_t queued_size(const BulkMessage& message) { return message.body.size() + kKiB; }

}  // namespace

DataConnection::DataConnection(Clock& clock, Scope& scope, SocketRef socket, FrameCipher out,
                               FrameCipher in)
    : clock_(clock),
      scope_(scope),
      socket_(std::move(socket)),
      out_(std::move(out)),
      in_(std::move(in)) {
  socket_->limit_undelivered(kFrameCrossesWithin);
  room_.set();
}

void DataConnection::send(BulkMessage message) {
  queued_bytes_ += queued_size(message);
  if (queued_bytes_ > kDataQueueBytesMax) room_.reset();
  queue_.push_back(std::move(message));
  if (!std::exchange(writing_, true)) scope_.spawn(write(shared_from_this()));
}

void DataConnection::withdraw(uint64_t id) {
  const auto found =
      std::ranges::find(queue_, id, [](const BulkMessage& one) { return one.entry.id(); });
  if (found == queue_.end()) return;
  const BulkMessage message = std::move(*found);
  queue_.erase(found);
  count_taken(message);
}

void DataConnection::count_taken(const BulkMessage& message) {
  queued_bytes_ -= queued_size(message);
  if (queued_bytes_ <= kDataQueueBytesMax) room_.set();
}

Task<void> DataConnection::write([[maybe_unused]] std::shared_ptr<DataConnection> self) {
  while (!queue_.empty()) {
    const BulkMessage message = std::move(queue_.front());
    queue_.pop_front();
    std::string sizes, entry = message.entry.SerializeAsString();
    Writer(sizes).u32(static_cast<uint32_t>(message.body.size()));
    Writer(sizes).u32(static_cast<uint32_t>(entry.size()));
    entry.append(kFrameTagBytes, '\0');
    out_.seal(sizes, message.body.view(), entry);
    std::array<std::string_view, 3> parts{sizes, message.body.view(), entry};
    const Status written = co_await socket_->write_parts(parts, clock_.after(kFrameCrossesWithin));
    if (!written) close();
    count_taken(message);
  }
  writing_ = false;
}

Task<Result<BulkMessage>> DataConnection::receive(TimePoint begins_by) {
  std::array<char, kFrameSizesBytes> head{};
  CO_TRY(const size_t got, co_await socket_->read_some(head, begins_by));
  const TimePoint deadline = clock_.after(kFrameCrossesWithin);
  Status read = co_await socket_->fill(std::span(head).subspan(got), deadline);
  if (!read) co_return fail(ErrorCode::kUnavailable, read.error().message);
  const std::string_view sizes(head.data(), head.size());
  Reader reader(sizes);
  const size_t body_bytes = reader.u32(), entry_bytes = reader.u32();
  if (body_bytes > kBlockBytesMax || entry_bytes > kDataEntryBytesMax)
    co_return fail(ErrorCode::kCorrupt, "received a frame that is too large");
  const size_t all = body_bytes + entry_bytes + kFrameTagBytes;
  auto buffer = std::make_shared_for_overwrite<char[]>(all);
  const std::span<char> bytes(buffer.get(), all), entry = bytes.subspan(body_bytes);
  read = co_await socket_->fill(bytes, deadline);
  if (!read) co_return fail(ErrorCode::kUnavailable, read.error().message);
  BulkMessage message;
  message.body = Blob(std::move(buffer), {bytes.data(), body_bytes});
  if (!in_.open(sizes, message.body.view(), entry) ||
      !message.entry.ParseFromArray(entry.data(), static_cast<int>(entry_bytes)))
    co_return fail(ErrorCode::kCorrupt, "a frame was altered in transit");
  co_return message;
}

}  // namespace covey
