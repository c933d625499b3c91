#include "store/objects/bodies/body_writer.h"

#include <algorithm>
#include <chrono>

#include "base/async/cohort.h"
#include "base/core/limits.h"
#include "base/core/round.h"
#include "gossip/ring/columns.h"
#include "proto/protocol.h"
#include "store/block/blocks.h"
#include "store/objects/bodies/compressed_block.h"
#include "store/objects/buckets/pending_block.h"
#include "store/objects/buckets/step.h"
#include "store/objects/encryption/object_encryption.h"
#include "store/objects/model/stored_size.h"
#include "store/objects/tables/keys.h"
#include "store/quorum/replicas.h"

namespace covey {
namespace {

constexpr size_t kBlocksInFlight = 4;  // per body
// Without progress, on a slow line. Clients give up after 60 s.
constexpr Duration kBlockWriteTimeout = std::chrono::seconds(50);
// How long a client is paced before it is told to slow down.
constexpr Duration kMemoryWait = std::chrono::seconds(20);
// A row follows its block only so soon. The row's step begins then, and a node that is cut off has
// to say so within 5 s.
constexpr Duration kRowFollowsWithin = std::chrono::seconds(1);
constexpr size_t kReadingBytes = 256 * kKiB;  // buffers of the socket beside the block they fill
// LMDB gives a large value whole pages. Its header and the row's checksum take 20 bytes of the
// first one, so a body of 4 KiB would take two.
constexpr size_t kValueBytesOfPage = 4 * kKiB - 20;
constexpr uint64_t kCarriedBytesPerSecond = 4 * kMiB, kCarryFreeBytesMin = kGiB;
constexpr uint64_t kSplitBlockBytesMin = 256 * kKiB;
constexpr Duration kCarryBurst = std::chrono::seconds(1);

// How the blocks of one body are stored.
struct Encoding {
  std::optional<BodyCipher> cipher;
  bool compresses = false;

  bool changes_bytes() const { return cipher || compresses; }
  bool is_private() const { return cipher && cipher->is_private(); }
};

// Blocks of one body on their way to the replicas.
struct Flow {
  explicit Flow(bool available) : available(available) {}
  Scope scope;
  Semaphore slots{kBlocksInFlight};
  bool available;  // any copy will do while a majority does not answer
  Encoding encoding;
  std::vector<uint32_t> compressed_bytes;  // as in the extent
  Status failed;
  bool any_stored = false;
};

// A block as the client sent it, and the memory that it takes.
struct ReadBlock {
  Blob bytes;
  MemoryLease lease;
  MemoryLease encoded;  // for the stored form: hashes still read the plain bytes meanwhile
  uint64_t offset = 0;  // in the body
};

// A partial stripe has as much parity as a full one. With 3+2, a body of known size is therefore
// divided into a multiple of three blocks. Rounding to chunks can defeat that for large bodies,
// where one stripe matters little.
size_t block_bytes_for(const Layout& layout, int64_t declared, bool encrypt) {
  constexpr uint64_t kWidth = data_columns(ErasureCode::kWide);
  const uint64_t usual = encrypt ? kCipherBlockBytes : kBlockBytes;
  if (code_of(layout) != ErasureCode::kWide || !layout.has_columns() ||
      std::cmp_less(declared, kWidth * kSplitBlockBytesMin))
    return usual;
  const uint64_t chunk = encrypt ? kCipherChunkBytes : kCipherChunkBytes + kCipherTagBytes;
  const uint64_t blocks = kWidth * divide_up(static_cast<uint64_t>(declared), kWidth * usual);
  return chunk * divide_up(static_cast<uint64_t>(declared), blocks * chunk);
}

// Block `index` of a body, which begins at byte `offset`, in its stored form.
Task<EncodedBlock> encode(Pool& cpu, Encoding how, Blob plain, uint32_t index, uint64_t offset) {
  how.compresses = how.compresses && may_compress(plain.view());
  if (!how.changes_bytes() || plain.empty()) co_return EncodedBlock{std::move(plain)};
  const bool is_small = plain.size() <= kInlineBytesMax;
  auto work = [how, plain = std::move(plain), index, offset] {
    const BodyCipher* cipher = how.cipher ? &*how.cipher : nullptr;
    auto compressed = how.compresses ? compress_block(plain.view(), index, cipher) : std::nullopt;
    if (compressed) return std::move(*compressed);
    return EncodedBlock{cipher ? cipher->seal(plain.view(), offset / kCipherChunkBytes) : plain};
  };
  if (is_small) co_return work();
  co_return co_await cpu.run(std::move(work));
}

// The same for a block that was read, which then keeps only the memory that these bytes need.
Task<EncodedBlock> as_stored(Pool& cpu, const Encoding& how, ReadBlock block, uint32_t index) {
  EncodedBlock stored = co_await encode(cpu, how, std::move(block.bytes), index, block.offset);
  MemoryLease& lease = how.cipher || stored.compressed_bytes > 0 ? block.encoded : block.lease;
  lease.shrink(stored.bytes.size());
  stored.bytes = leased(std::move(stored.bytes), std::move(lease));
  co_return stored;
}

Task<void> put_block(Runtime& runtime, Blocks& blocks, Flow& flow, PartitionId home, BlockId id,
                     BlockOwner owner, ReadBlock block, PlaceInBody place) {
  EncodedBlock stored = co_await as_stored(runtime.cpu, flow.encoding, std::move(block), id.index);
  Blob bytes = std::move(stored.bytes);
  if (stored.compressed_bytes > 0) {
    flow.compressed_bytes.resize(std::max<size_t>(flow.compressed_bytes.size(), id.index + 1));
    flow.compressed_bytes[id.index] = stored.compressed_bytes;
  }
  const TimePoint deadline = runtime.clock.after(kBlockWriteTimeout);
  Status put;
  if (flow.available) {
    put =
        co_await blocks.put_any_copy(home, id, std::move(owner), std::move(bytes), deadline, place);
  } else {
    put = co_await blocks.put(home, id, std::move(owner), std::move(bytes), deadline, place);
  }
  if (put) flow.any_stored = true;
  if (!put && flow.failed) flow.failed = std::move(put);
  flow.slots.release();
  if (place.on_sent) place.on_sent();
}

Task<void> put_pending(Runtime runtime, Blocks& blocks, Encoding encoding, BlockKey key,
                       BlockOwner owner, ReadBlock block, NodeId holder,
                       std::shared_ptr<PendingBlock> pending) {
  PlaceInBody place{.first_to = holder, .sealed = encoding.is_private()};
  auto let_row_follow = [pending, &clock = runtime.clock,
                         until = runtime.clock.after(kRowFollowsWithin)] {
    if (pending->sent && pending->under_way && clock.now() <= until) pending->row_may_follow.set();
  };
  place.on_sent = [pending, let_row_follow] {
    pending->sent = true;
    let_row_follow();
  };
  place.on_copy = [pending, let_row_follow, version = key.id.version](const NodeId& node) {
    if (!pending->under_way) pending->under_way = {version, node};
    let_row_follow();
  };
  EncodedBlock stored = co_await as_stored(runtime.cpu, encoding, std::move(block), 0);
  pending->compressed_bytes = stored.compressed_bytes;
  pending->outcome =
      co_await blocks.put(key.home, key.id, std::move(owner), std::move(stored.bytes),
                          runtime.clock.after(kBlockWriteTimeout), std::move(place));
  pending->ended.set();
  pending->row_may_follow.set();
}

// A whole block from however small pieces; shorter at the end of the body.
Task<Result<Blob>> read_block(BodySource& body, size_t block_bytes) {
  CO_TRY(Blob first, co_await body.next(block_bytes));
  if (first.empty() || first.size() == block_bytes) co_return first;
  CO_TRY(Blob second, co_await body.next(block_bytes - first.size()));
  if (second.empty()) co_return first;
  std::string joined;
  joined.reserve(block_bytes);
  joined.append(first.view()).append(second.view());
  while (joined.size() < block_bytes) {
    CO_TRY(Blob piece, co_await body.next(block_bytes - joined.size()));
    if (piece.empty()) break;
    joined.append(piece.view());
  }
  co_return Blob::own(std::move(joined));
}

// The block at `offset`, after there is memory for it: until then nothing is read from the client.
// A task that waits here holds memory only for whole blocks, which are processed without the task.
Task<Result<ReadBlock>> next_block(Runtime& runtime, MemoryBudget& memory, BodySource& body,
                                   size_t block_bytes, uint64_t offset, bool is_encoded) {
  size_t most = block_bytes;
  int64_t declared = body.declared_bytes();
  if (declared >= 0) {
    uint64_t size = static_cast<uint64_t>(declared);
    most = static_cast<size_t>(std::min<uint64_t>(most, size - std::min(size, offset)));
  }
  const size_t encoded = is_encoded ? sealed_bytes(most) : 0;
  if (most > MemoryBudget::kSmallBodyBytes) most += kReadingBytes;
  TimePoint until = runtime.clock.after(kMemoryWait);
  CO_TRY(MemoryLease lease, co_await memory.body_share(declared).acquire(most + encoded, until));
  ReadBlock block;
  block.encoded = lease.split(encoded), block.offset = offset;
  body.lend(std::move(lease));
  Result<Blob> bytes = co_await read_block(body, block_bytes);
  block.lease = body.take_lease();
  if (!bytes) co_return std::unexpected<Error>(std::move(bytes).error());
  block.lease.shrink(bytes->size());
  block.encoded.shrink(sealed_bytes(bytes->size()));
  block.bytes = std::move(*bytes);
  co_return block;
}

// Reads the body to its end and hands its blocks to `flow`.
Task<Result<uint64_t>> pump(Runtime& runtime, MemoryBudget& memory, Blocks& blocks, Flow& flow,
                            PartitionId home, VersionId version, BlockOwner owner, BodySource& body,
                            size_t block_bytes, ReadBlock first) {
  uint64_t size = 0;
  ReadBlock block = std::move(first);
  for (uint32_t index = 0; !block.bytes.empty(); ++index) {
    size += block.bytes.size();
    if (size > kPutBytesMax)
      co_return fail(ErrorCode::kEntityTooLarge, "the request body is larger than 5 GiB");
    size_t taken = block.bytes.size();
    co_await flow.slots.acquire();
    if (!flow.failed) {
      flow.slots.release();
      break;
    }
    BlockId id{version, index};
    const bool last = taken < block_bytes;  // next_block gave less
    const int64_t declared = body.declared_bytes();
    const uint64_t all = last           ? size
                         : declared < 0 ? kPutBytesMax
                                        : static_cast<uint64_t>(declared);
    PlaceInBody place{.bytes_after = all - std::min(all, size),
                      .sealed = flow.encoding.is_private()};
    // The client's socket is read as fast as the line drains. Else the client would wait for its
    // answer long after its last byte, and give up.
    std::shared_ptr<Event> sent;
    const bool paced = !last && blocks.is_paced(home);
    body.limit_read_ahead(paced);
    if (paced) {
      sent = std::make_shared<Event>();
      place.on_sent = [sent] { sent->set(); };
    }
    flow.scope.spawn(
        put_block(runtime, blocks, flow, home, id, owner, std::move(block), std::move(place)));
    block = ReadBlock();
    if (last) break;
    if (sent) co_await sent->wait();
    CO_TRY(block, co_await next_block(runtime, memory, body, block_bytes, size,
                                      flow.encoding.changes_bytes()));
  }
  co_return size;
}

void hide_etag(BodyDigests& digests, const SealedBy& by, const BodyKey& key) {
  if (by.hides_etag) digests.etag = hex_encode(keyed_hash(digests.md5, key.key));
}

}  // namespace

std::vector<Attachment> name_body(StoredBody stored, const VersionId& version,
                                  rows::HeadRow& head) {
  std::vector<Attachment> attachments;
  if (stored.cipher) *head.mutable_cipher() = std::move(*stored.cipher);
  head.set_inline_body(stored.extents.empty());
  head.clear_inline_tail();
  if (stored.may_have_tail && stored.inline_body.size() > kValueBytesOfPage) {
    head.set_inline_tail(stored.inline_body.substr(kValueBytesOfPage));
    stored.inline_body.resize(kValueBytesOfPage);
  }
  if (stored.extents.empty())
    attachments.push_back(
        {version, std::string(kInlineSuffix), Blob::own(std::move(stored.inline_body))});
  for (rows::Extent& extent : stored.extents) *head.add_extents() = std::move(extent);
  head.set_saved_bytes(stored.compressed_bytes > 0 ? stored.size - stored.compressed_bytes
                                                   : saved_bytes(head.extents()));
  return attachments;
}

// A body that travels with its row saves two of three flushes, but is written three times and
// passes through the holder. That pays only on hard disks, at one site, and while PUTs are too few
// to share their flushes. An arbiter would keep it for good.
bool BodyWriter::carries(PartitionId home, size_t bytes) {
  const TimePoint now = runtime_.clock.now();
  const auto layout = topology_.layout();
  if (bytes > blocks_.carried_bytes_max() || carried_until_ > now + kCarryBurst ||
      layout->level < kMovedBodiesLevel || blocks_.is_paced(home) || has_distant_member(topology_))
    return false;
  // A replica that cannot move the body would fill its metadata disk instead.
  const auto is_full = [this](const NodeId& node) {
    return topology_.free_bytes(node) < kCarryFreeBytesMin;
  };
  const ReplicaSets sets = replica_sets(*layout, home);
  if (sets.has_arbiter() || std::ranges::any_of(sets.all(), is_full)) return false;
  carried_until_ = std::max(carried_until_, now) +
                   kCarryBurst * static_cast<int64_t>(bytes) / int64_t{kCarriedBytesPerSecond};
  return true;
}

Task<Result<StoredBody>> BodyWriter::store(const OpenBucket& at, std::string key, VersionId version,
                                           uint32_t part, std::optional<SealedBy> by,
                                           BodySource& body, TimePoint deadline,
                                           std::optional<NodeId> holder, bool may_carry) {
  StoredBody stored;
  BodyToSeal seal;
  Encoding encoding;
  // With SSE-C the cluster is not to learn anything about the content, such as how it compresses.
  encoding.compresses = at->compresses && (!by || by->client_key.empty());
  if (by) {
    CO_TRY(seal, co_await encryption_.keys->make(std::string(version.view()), encryption_.cipher,
                                                 *by, step(runtime_.clock, deadline)));
    encoding.cipher.emplace(seal.key.cipher, seal.key.key, seal.key.is_private);
  }
  if (body.declared_bytes() > static_cast<int64_t>(kPutBytesMax)) {
    co_return fail(ErrorCode::kEntityTooLarge, "the request body is larger than 5 GiB");
  }
  const size_t block_bytes =
      block_bytes_for(topology_.layout()->current, body.declared_bytes(), by.has_value());
  if (body.declared_bytes() < 0 || body.declared_bytes() > static_cast<int64_t>(block_bytes))
    body.limit_read_ahead(blocks_.is_paced(at->space.partition(key)));
  CO_TRY(ReadBlock first,
         co_await next_block(runtime_, memory_, body, block_bytes, 0, encoding.changes_bytes()));
  const PartitionId home = at->space.partition(key);
  if (first.bytes.size() <= kInlineBytesMax || (may_carry && carries(home, first.bytes.size()))) {
    CO_TRY(Blob end, co_await body.next(1));
    CHECK(end.empty());
    CO_TRY(stored.digests, co_await body.finish());
    stored.size = first.bytes.size();
    co_await next_stage();
    const EncodedBlock kept = co_await encode(runtime_.cpu, encoding, std::move(first.bytes), 0, 0);
    stored.inline_body = kept.bytes.view(), stored.compressed_bytes = kept.compressed_bytes;
    const auto layout = topology_.layout();
    const bool stays_in_lmdb =
        layout->level < kMovedBodiesLevel || replica_sets(*layout, home).has_arbiter();
    stored.may_have_tail =
        stays_in_lmdb && stored.size <= kInlineBytesMax && layout->level >= kInlineTailLevel;
    if (by) {
      seal.cipher.set_size(stored.size);
      stored.cipher = std::move(seal.cipher);
      hide_etag(stored.digests, *by, seal.key);
    }
    co_return stored;
  }
  BlockOwner owner{at->id, std::move(key), part};
  rows::Extent extent;
  if (holder && first.bytes.size() <= kPendingBlockBytesMax && !scope_.stop_requested()) {
    stored.size = first.bytes.size();
    stored.pending = std::make_shared<PendingBlock>();
    scope_.spawn(put_pending(runtime_, blocks_, encoding, {home, {version, 0}}, std::move(owner),
                             std::move(first), *holder, stored.pending));
    CO_TRY(stored.digests, co_await body.finish());
    co_await stored.pending->row_may_follow.wait();
    if (const uint32_t bytes = stored.pending->compressed_bytes) extent.add_compressed_bytes(bytes);
  } else {
    Flow flow(at->space.available);
    flow.encoding = encoding;
    auto pumped = co_await pump(runtime_, memory_, blocks_, flow, home, version, std::move(owner),
                                body, block_bytes, std::move(first));
    // The digests are finished while the last blocks travel.
    Result<BodyDigests> digests = fail(ErrorCode::kCancelled);
    if (pumped && flow.failed) digests = co_await body.finish();
    co_await flow.scope.join();
    // A drop writes a row on each replica. Clients that retry on a full disk must not cause one
    // each time, so nothing is dropped unless a block was stored.
    if (flow.any_stored && (!digests || !flow.failed)) blocks_.abandon(home, version);
    CO_TRY(stored.size, std::move(pumped));
    CO_TRY_STATUS(std::move(flow.failed));
    CO_TRY(stored.digests, std::move(digests));
    extent.mutable_compressed_bytes()->Add(flow.compressed_bytes.begin(),
                                           flow.compressed_bytes.end());
  }
  if (!extent.compressed_bytes().empty()) extent.set_body_size(stored.size);
  extent.set_version(std::string(version.view()));
  extent.set_home(home);
  extent.set_block_bytes(static_cast<uint32_t>(block_bytes));
  extent.set_size(stored.size);
  if (by) {
    seal.cipher.set_size(stored.size);
    *extent.mutable_cipher() = std::move(seal.cipher);
    hide_etag(stored.digests, *by, seal.key);
  }
  stored.extents.push_back(std::move(extent));
  co_return stored;
}

}  // namespace covey
