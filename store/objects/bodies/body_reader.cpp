#include <chrono>
#include <deque>

#include "base/core/check.h"
#include "base/core/ids.h"
#include "base/core/limits.h"
#include "store/objects/bodies/manifest.h"

namespace covey {
namespace {

// Fetched ahead of the one being sent: enough to keep a disk or a peer busy, little enough for
// 1,000 readers.
constexpr size_t kReadAheadPieces = 2;
// A hard disk seeks whenever it turns to another reader, so it is asked for this much at once. The
// bytes wait in the page cache, which the kernel can reclaim, so only a quarter of them is leased.
// The lease limits how many readers do so: they would evict each other's bytes.
constexpr size_t kPrefetchedBytes = 8 * kMiB, kPrefetchLeaseBytes = kPrefetchedBytes / 4;
constexpr size_t kPrefetchedBlocksMax = 16;
// A reader that finds no memory goes on in such steps, one at a time: many clients that take their
// bodies slowly must not keep others from being served.
constexpr uint32_t kShortStepBytes = 64 * kKiB;
constexpr size_t kOpenedHereBytes = 256 * kKiB;  // 0.1 ms of the loop's time
// Over a slow link; whether anybody answers is watched by BlockReads.
constexpr Duration kBlockReadTimeout = std::chrono::seconds(50);

struct Fetch {
  Event done;
  std::optional<Result<Blob>> bytes;
};

struct ReadPiece {
  PartitionId home = 0;
  BlockId block;
  uint32_t offset = 0, size = 0;             // of plain bytes
  Blob memory;                               // an inline part: nothing to fetch
  std::shared_ptr<const BodyCipher> cipher;  // null: they are plain in the block, too
  bool is_quick = false;                     // the cipher takes no longer than the checksum
  bool is_prefetched = false;
  uint64_t block_size = 0;   // of plain bytes
  uint64_t first_chunk = 0;  // the body's chunk with which the block begins
};

Task<Result<Blob>> open_sealed(Pool& cpu, const ReadPiece& piece, Blob sealed, uint64_t first) {
  // What is in this processor's cache is opened sooner than handed to another one.
  if (piece.is_quick && sealed.size() <= kOpenedHereBytes)
    co_return piece.cipher->open(sealed.view(), first);
  auto open = [cipher = piece.cipher, sealed = std::move(sealed), first] {
    return cipher->open(sealed.view(), first);
  };
  co_return co_await cpu.run(std::move(open));
}

// The piece of an encrypted block: its chunks are fetched, opened and cut.
Task<Result<Blob>> get_sealed(Pool& cpu, Blocks& blocks, ReadPiece piece, TimePoint deadline) {
  const SealedRange range = sealed_range(piece.offset, piece.size, piece.block_size);
  for (CheckedBy by = CheckedBy::kCaller;; by = CheckedBy::kChecksums) {
    CO_TRY(Blob sealed,
           co_await blocks.get(piece.home, piece.block, static_cast<uint32_t>(range.offset),
                               static_cast<uint32_t>(range.size), deadline, by,
                               piece.cipher->is_private()));
    Result<Blob> plain =
        co_await open_sealed(cpu, piece, std::move(sealed), piece.first_chunk + range.first);
    if (plain) co_return plain->slice(range.skip, piece.size);
    if (by == CheckedBy::kChecksums) co_return plain;
  }
}

Task<Result<Blob>> get_leased(Pool& cpu, Blocks& blocks, ReadPiece piece, TimePoint deadline,
                              MemoryLease lease) {
  Result<Blob> bytes = fail(ErrorCode::kCancelled);
  if (piece.cipher) {
    bytes = co_await get_sealed(cpu, blocks, std::move(piece), deadline);
  } else {
    bytes = co_await blocks.get(piece.home, piece.block, piece.offset, piece.size, deadline);
  }
  if (!bytes) co_return bytes;
  co_return leased(std::move(*bytes), std::move(lease));
}

Task<void> fetch(Pool& cpu, Blocks& blocks, ReadPiece piece, TimePoint deadline, MemoryLease lease,
                 std::shared_ptr<Fetch> out) {
  out->bytes.emplace(
      co_await get_leased(cpu, blocks, std::move(piece), deadline, std::move(lease)));
  out->done.set();
}

class ExtentReader : public BodyReader {
 public:
  ExtentReader(Runtime runtime, Scope& scope, MemoryShare& memory, Registers& registers,
               Blocks& blocks, EncryptionKeys* keys, BodyAt body)
      : runtime_(runtime),
        scope_(scope),
        memory_(memory),
        registers_(registers),
        blocks_(blocks),
        keys_(keys),
        partition_(body.partition),
        head_(std::move(body.head)),
        client_key_(std::move(body.client_key)),
        at_(body.first),
        end_(body.first + body.length) {}

  Task<Result<Blob>> next() override {
    CO_TRY_STATUS(co_await fill());
    if (pieces_.empty() && ahead_.empty()) co_return Blob();
    if (ahead_.empty() && pieces_.size() == 1) {  // the last or only one: nothing to overlap with
      MemoryLease lease = lease_next();
      ReadPiece piece = take_piece(lease);
      if (!piece.memory.empty()) co_return piece.memory;
      co_return co_await get_leased(runtime_.cpu, blocks_, std::move(piece), deadline(),
                                    std::move(lease));
    }
    if (may_prefetch()) co_await prefetch();
    start_fetches();
    std::shared_ptr<Fetch> first = std::move(ahead_.front());
    ahead_.pop_front();
    co_await first->done.wait();
    co_return std::move(*first->bytes);
  }

 private:
  TimePoint deadline() const { return runtime_.clock.after(kBlockReadTimeout); }

  // For the next piece; none if it needs none or there is none.
  MemoryLease lease_next() {
    if (!pieces_.front().memory.empty()) return {};
    std::optional<MemoryLease> lease = memory_.try_acquire(pieces_.front().size);
    if (!lease) return {};
    return std::move(*lease);
  }

  // The next piece, or as little of it as goes without a lease.
  ReadPiece take_piece(const MemoryLease& lease) {
    ReadPiece piece = pieces_.front();
    const uint32_t unit = piece.cipher ? kCipherChunkBytes : kShortStepBytes;
    uint32_t step = unit - piece.offset % unit;
    if (lease || !piece.memory.empty() || piece.size <= step) {
      pieces_.pop_front();
      return piece;
    }
    piece.size = step;
    pieces_.front().offset += step;
    pieces_.front().size -= step;
    return piece;
  }

  // Whether the next piece begins a new stretch of several blocks. Half of the memory is left to
  // the pieces themselves.
  bool may_prefetch() {
    if (pieces_.empty() || pieces_.front().is_prefetched) return false;
    prefetch_lease_ = {};
    if (pieces_.front().block == pieces_.back().block || !blocks_.has_hard_disks() ||
        memory_.used() + kPrefetchLeaseBytes > memory_.limit() / 2)
      return false;
    prefetch_lease_ = memory_.try_acquire(kPrefetchLeaseBytes).value_or(MemoryLease());
    return static_cast<bool>(prefetch_lease_);
  }

  Task<void> prefetch() {
    std::vector<BlockKey> keys;
    size_t bytes = 0;
    for (ReadPiece& piece : pieces_) {
      const BlockKey key{piece.home, piece.block};
      if (keys.empty() || keys.back() != key) {
        if (bytes >= kPrefetchedBytes || keys.size() == kPrefetchedBlocksMax) break;
        keys.push_back(key);
      }
      piece.is_prefetched = true, bytes += piece.size;
    }
    return blocks_.prefetch(std::move(keys));
  }

  void start_fetches() {
    while (!pieces_.empty() && ahead_.size() < 1 + kReadAheadPieces) {
      // The next stretch must be prefetched first, or its first read would cost a seek of its own.
      if (prefetch_lease_ && !pieces_.front().is_prefetched) break;
      MemoryLease lease = lease_next();
      if (!lease && pieces_.front().memory.empty() && !ahead_.empty()) break;
      auto slot = std::make_shared<Fetch>();
      ReadPiece piece = take_piece(lease);
      if (!piece.memory.empty()) {
        slot->bytes.emplace(std::move(piece.memory));
        slot->done.set();
      } else {
        scope_.spawn(
            fetch(runtime_.cpu, blocks_, std::move(piece), deadline(), std::move(lease), slot));
      }
      ahead_.push_back(std::move(slot));
      // What the page cache gives at once is sent while the processor's cache still has it.
      if (ahead_.back()->done.is_set()) break;
    }
  }

  // Plans more pieces when few are left: the head's extents at once, manifest chunks one at a time.
  Task<Status> fill() {
    while (pieces_.size() <= kReadAheadPieces && at_ < end_) {
      std::vector<rows::Extent> extents;
      uint64_t begin = 0;
      if (head_.chunk_offset().empty()) {
        extents.assign(head_.extents().begin(), head_.extents().end());
      } else {
        uint32_t index = chunk_of_offset(head_, at_);
        CO_TRY(rows::ManifestChunk chunk,
               co_await read_chunk(registers_, partition_, head_, index, deadline()));
        begin = chunk.offset();
        for (const auto& part : chunk.parts()) {
          extents.insert(extents.end(), part.extents().begin(), part.extents().end());
        }
      }
      uint64_t planned = 0;
      for (const rows::Extent& extent : cut_extents(extents, at_ - begin, end_ - at_)) {
        CO_TRY_STATUS(co_await plan(extent));
        planned += extent.size();
      }
      if (planned == 0)
        co_return fail(ErrorCode::kCorrupt, "the manifest does not cover the whole object");
      at_ += planned;
    }
    co_return Status();
  }

  Task<Status> plan(rows::Extent extent) {
    std::shared_ptr<const BodyCipher> cipher;
    if (extent.has_cipher()) {
      CHECK(keys_);
      if (extent.offset() + extent.size() > extent.cipher().size())
        co_return fail(ErrorCode::kCorrupt, "an extent exceeds the size of the encrypted data");
      CO_TRY(BodyKey key,
             co_await keys_->open(extent.cipher(), extent.version(), client_key_, deadline()));
      cipher = std::make_shared<const BodyCipher>(key.cipher, key.key, key.is_private);
    }
    if (extent.inline_body().empty()) {
      plan_blocks(extent, std::move(cipher));
      co_return Status();
    }
    ReadPiece piece;
    piece.memory = Blob::copy(extent.inline_body());
    if (cipher) {
      CO_TRY(Blob plain, cipher->open(piece.memory.view(), 0));
      if (plain.size() != extent.cipher().size())
        co_return fail(ErrorCode::kCorrupt, "inline object data has the wrong size");
      piece.memory = plain.slice(extent.offset(), extent.size());
    }
    pieces_.push_back(std::move(piece));
    co_return Status();
  }

  void plan_blocks(const rows::Extent& extent, std::shared_ptr<const BodyCipher> cipher) {
    VersionId version = VersionId::from_bytes(extent.version()).value_or(VersionId{});
    uint64_t at = extent.offset(), end = extent.offset() + extent.size();
    uint64_t block_bytes = std::max<uint64_t>(1, extent.block_bytes());
    // Another node may have sealed it by AES, which this processor does in software.
    const bool is_quick = cipher_kind(extent.cipher().algorithm()) == CipherKind::kAes256Gcm &&
                          fastest_cipher() == CipherKind::kAes256Gcm;
    uint64_t step = 0;
    while (at < end) {
      uint64_t index = at / block_bytes, within = at % block_bytes;
      if (step == 0 || within == 0) {
        step = blocks_.read_step(extent.home(), {version, static_cast<uint32_t>(index)});
        if (cipher) step = step / (kCipherChunkBytes + kCipherTagBytes) * kCipherChunkBytes;
      }
      // Steps begin at their multiples, so that none reads the chunk of a checksum twice.
      uint64_t size = std::min({end - at, block_bytes - within, step - within % step});
      ReadPiece piece;
      piece.home = extent.home();
      piece.block = {version, static_cast<uint32_t>(index)};
      piece.offset = static_cast<uint32_t>(within);
      piece.size = static_cast<uint32_t>(size);
      piece.cipher = cipher;
      piece.is_quick = is_quick;
      if (cipher) piece.block_size = std::min(block_bytes, extent.cipher().size() - (at - within));
      piece.first_chunk = (at - within) / kCipherChunkBytes;
      pieces_.push_back(std::move(piece));
      at += size;
    }
  }

  Runtime runtime_;
  Scope& scope_;
  MemoryShare& memory_;
  Registers& registers_;
  Blocks& blocks_;
  EncryptionKeys* keys_;
  PartitionId partition_;
  rows::HeadRow head_;
  std::string client_key_;
  uint64_t at_, end_;
  std::deque<ReadPiece> pieces_;
  MemoryLease prefetch_lease_;
  std::deque<std::shared_ptr<Fetch>> ahead_;
};

class MemoryReader : public BodyReader {
 public:
  explicit MemoryReader(Blob body) : body_(std::move(body)) {}
  Task<Result<Blob>> next() override { co_return std::exchange(body_, Blob()); }

 private:
  Blob body_;
};

}  // namespace

std::unique_ptr<BodyReader> open_body_reader(Runtime runtime, Scope& scope, MemoryShare& memory,
                                             Registers& registers, Blocks& blocks,
                                             EncryptionKeys* keys, BodyAt body) {
  return std::make_unique<ExtentReader>(runtime, scope, memory, registers, blocks, keys,
                                        std::move(body));
}

std::unique_ptr<BodyReader> memory_body_reader(Blob body) {
  return std::make_unique<MemoryReader>(std::move(body));
}

}  // namespace covey
