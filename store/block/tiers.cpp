#include "store/block/tiers.h"

namespace covey {

Tiers::Tiers(const SegmentOptions& options, Runtime runtime, Scope& scope, Kv& kv,
             SegmentFiles& files, BlockIndex& index)
    : options_(options), fast_(Tier::kFast, options, runtime, scope, kv, files, index) {
  if (options.slow_dirs.empty()) return;
  slow_ = std::make_unique<One>(Tier::kSlow, options, runtime, scope, kv, files, index);
  fast_.active.leave_room_while([this] { return !slow_->active.tight(); });
}

bool Tiers::is_active(uint64_t segment) const {
  return fast_.active.id() == segment || (slow_ && slow_->active.id() == segment);
}

Task<Status> Tiers::put(BlockKey key, BlockOwner owner, Blob payload, WriteBatch batch,
                        std::vector<uint32_t> chunk_crcs) {
  if (slow_)
    return put_in_either(key, std::move(owner), std::move(payload), std::move(batch),
                         std::move(chunk_crcs));
  return fast_.writer.put(key, std::move(owner), std::move(payload), std::move(batch),
                          std::move(chunk_crcs));
}

Task<Status> Tiers::put_in_either(BlockKey key, BlockOwner owner, Blob payload, WriteBatch batch,
                                  std::vector<uint32_t> chunk_crcs) {
  Status put = co_await fast_.writer.put(key, owner, payload, batch, chunk_crcs);
  if (!put.is(ErrorCode::kNoSpace)) co_return put;
  co_return co_await slow_->writer.put(key, std::move(owner), std::move(payload), std::move(batch),
                                       std::move(chunk_crcs));
}

Task<Status> Tiers::make_room() {
  Status room = co_await fast_.writer.make_room();
  if (!slow_ || !room.is(ErrorCode::kNoSpace)) co_return room;
  co_return co_await slow_->writer.make_room();
}

Task<Status> Tiers::move(Tier to, BlockKey key, BlockOwner owner, Blob payload, MovedBy by) {
  Status moved = co_await one(to).writer.move(key, owner, payload, by);
  if (!slow_ || by != MovedBy::kCompaction || !moved.is(ErrorCode::kNoSpace)) co_return moved;
  One& other = to == Tier::kSlow ? fast_ : *slow_;
  co_return co_await other.writer.move(key, std::move(owner), std::move(payload), by);
}

void Tiers::close() {
  fast_.writer.close();
  if (slow_) slow_->writer.close();
}

Level Tiers::waiting() const {
  const Level fast = fast_.writer.waiting();
  return slow_ && slow_->writer.waiting().used > fast.used ? slow_->writer.waiting() : fast;
}

void Tiers::release() {
  fast_.active.release();
  if (slow_) slow_->active.release();
}

}  // namespace covey
