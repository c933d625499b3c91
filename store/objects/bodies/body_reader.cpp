#include <chrono>
#include <deque>

#include "base/core/check.h"
#include "base/core/ids.h"
#include "base/core/limits.h"
#include "store/objects/bodies/compressed_block.h"
#include "store/objects/bodies/manifest.h"
#include "store/objects/model/stored_size.h"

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
constexpr size_t kOpenedHereBytes = 256 * kKiB;    // 0.1 ms of the loop's time
constexpr size_t kFetchedWholeBytes = 128 * kKiB;  // of a compressed block, even for a short range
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
  uint32_t compressed_bytes = 0;  // of the whole block; 0: it is not compressed
  uint64_t block_size = 0;        // of plain bytes
  uint64_t first_chunk = 0;       // the body's chunk with which the block begins
};

Task<Result<Blob>> get_stored(Blocks& blocks, const ReadPiece& piece, uint64_t offset,
                              uint64_t size, TimePoint deadline, CheckedBy by) {
  return blocks.get(piece.home, piece.block, static_cast<uint32_t>(offset),
                    static_cast<uint32_t>(size), deadline, by,
                    piece.cipher && piece.cipher->is_private());
}

// The piece of an encrypted block: its chunks are fetched, opened and cut.
Task<Result<Blob>> get_sealed(Pool& cpu, Blocks& blocks, const ReadPiece& piece, TimePoint deadline,
                              CheckedBy by) {
  const SealedRange range = sealed_range(piece.offset, piece.size, piece.block_size);
  CO_TRY(Blob sealed, co_await get_stored(blocks, piece, range.offset, range.size, deadline, by));
  // What is in this processor's cache is opened sooner than handed to another one.
  const bool stays_here = piece.is_quick && sealed.size() <= kOpenedHereBytes;
  auto open = [cipher = piece.cipher, first = piece.first_chunk + range.first, skip = range.skip,
               size = piece.size, sealed = std::move(sealed)]() -> Result<Blob> {
    TRY(const Blob plain, cipher->open(sealed.view(), first));
    return plain.slice(skip, size);
  };
  if (stays_here) co_return open();
  co_return co_await cpu.run(std::move(open));
}

// The piece of a compressed block. The table is fetched by itself only if that saves much.
Task<Result<Blob>> get_frames(Pool& cpu, Blocks& blocks, const ReadPiece& piece, TimePoint deadline,
                              CheckedBy by) {
  const CompressedBlock block{piece.block.index, static_cast<uint32_t>(piece.block_size),
                              piece.compressed_bytes, piece.cipher.get()};
  const bool at_once =
      piece.size == block.plain_bytes || block.stored_bytes() <= kFetchedWholeBytes;
  const uint32_t first_bytes = at_once ? block.stored_bytes() : block.stored_table_bytes();
  CO_TRY(Blob stored, co_await get_stored(blocks, piece, 0, first_bytes, deadline, by));
  CO_TRY(FrameRange range, block.locate(stored.view(), piece.offset, piece.size));
  if (at_once) {
    stored = stored.slice(range.stored_offset, range.stored_bytes);
  } else {
    CO_TRY(stored, co_await get_stored(blocks, piece, range.stored_offset, range.stored_bytes,
                                       deadline, by));
  }
  const bool stays_here = range.sizes.size() == 1 && (piece.is_quick || !piece.cipher);
  auto decompress = [block, cipher = piece.cipher, range = std::move(range),
                     stored = std::move(stored)] { return block.decompress(range, stored.view()); };
  if (stays_here) co_return decompress();
  co_return co_await cpu.run(std::move(decompress));
}

Task<Result<Blob>> get_piece(Pool& cpu, Blocks& blocks, const ReadPiece& piece, TimePoint deadline,
                             CheckedBy by) {
  if (piece.compressed_bytes > 0) return get_frames(cpu, blocks, piece, deadline, by);
  if (piece.cipher) return get_sealed(cpu, blocks, piece, deadline, by);
  return get_stored(blocks, piece, piece.offset, piece.size, deadline, by);
}

// Only a wrong checksum condemns a copy. One that fails to decrypt or decompress is kept.
Task<Result<Blob>> get_leased(Pool& cpu, Blocks& blocks, ReadPiece piece, TimePoint deadline,
                              MemoryLease lease) {
  const CheckedBy by = piece.cipher ? CheckedBy::kCaller : CheckedBy::kChecksums;
  Result<Blob> bytes = co_await get_piece(cpu, blocks, piece, deadline, by);
  if (bytes.is(ErrorCode::kCorrupt) && by == CheckedBy::kCaller)
    bytes = co_await get_piece(cpu, blocks, piece, deadline, CheckedBy::kChecksums);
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
    const uint32_t unit =
        piece.cipher || piece.compressed_bytes > 0 ? kCipherChunkBytes : kShortStepBytes;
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
    if (!extent.compressed_bytes().empty() && extent.offset() + extent.size() > extent.body_size())
      co_return fail(ErrorCode::kCorrupt, "an extent exceeds the size of the compressed data");
    if (extent.inline_body().empty()) {
      plan_blocks(extent, std::move(cipher));
      co_return Status();
    }
    ReadPiece piece;
    const uint64_t size = cipher ? extent.cipher().size() : extent.body_size();
    CO_TRY(const Blob plain,
           decode_inline(Blob::copy(extent.inline_body()), cipher.get(),
                         size > 0 ? size : extent.size(), compressed_bytes(extent, 0)));
    piece.memory = plain.slice(extent.offset(), extent.size());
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
    const uint64_t body_size = cipher ? extent.cipher().size() : extent.body_size();
    uint64_t step = 0;
    while (at < end) {
      uint64_t index = at / block_bytes, within = at % block_bytes;
      const uint32_t compressed = compressed_bytes(extent, index);
      if (compressed > 0) {
        step = block_bytes;  // each further piece would read the table again
      } else if (step == 0 || within == 0) {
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
      piece.compressed_bytes = compressed;
      if (body_size > 0) piece.block_size = std::min(block_bytes, body_size - (at - within));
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

Result<Blob> decode_inline(Blob stored, const BodyCipher* cipher, uint64_t size,
                           uint32_t compressed_bytes) {
  if (compressed_bytes > 0) {
    const CompressedBlock block{0, static_cast<uint32_t>(size), compressed_bytes, cipher};
    return block.read(stored.view(), 0, block.plain_bytes);
  }
  if (cipher != nullptr) {
    TRY(stored, cipher->open(stored.view(), 0));
  }
  if (stored.size() != size)
    return fail(ErrorCode::kCorrupt, "inline object data has the wrong size");
  return stored;
}

std::unique_ptr<BodyReader> memory_body_reader(Blob body) {
  return std::make_unique<MemoryReader>(std::move(body));
}

}  // namespace covey
