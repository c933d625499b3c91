#include "features/bulk/s3/service.h"

#include "features/bulk/s3/extraction.h"
#include "s3gw/ops/reply.h"

namespace covey {
namespace {

constexpr Duration kArchiveTurnWait = std::chrono::seconds(45);
// A wrong format or a missing permission is reported after so much of a large archive. It exceeds
// the largest compressed block.
constexpr uint64_t kArchivePreviewBytes = 40 * kSpoolPieceBytes;

}  // namespace

ReplyTask ArchiveService::extract(Call& call, Pool& pool) {
  CO_TRY(const EntryRules rules, co_await EntryRules::of(call));
  CO_TRY(const auto body, open_body(call.http, call.who, {}, call.gateway.hashing()));
  CO_TRY(const MemoryLease receiving, co_await take_turn(receiving_));
  ArchiveSpool spool(pool, rng_);
  Extraction extraction(call, rules, spool, pool);
  CO_TRY_STATUS(co_await receive(*body, spool, extraction, pool));
  CO_TRY(const BodyDigests digests, co_await body->finish());
  CO_TRY(const MemoryLease reading, co_await take_turn(reading_));
  CO_TRY_STATUS(co_await extraction.run(Extraction::Pass::kCheck));
  CO_TRY_STATUS(co_await extraction.run(Extraction::Pass::kStore));
  HttpResponse reply = empty_reply(200);
  reply.set("ETag", quoted_etag(digests.etag));
  set_checksum_headers(reply, digests.checksum);
  reply.set("x-covey-extracted", std::to_string(extraction.stored()));
  reply.set("x-covey-skipped", std::to_string(extraction.skipped()));
  co_return reply;
}

Task<Result<MemoryLease>> ArchiveService::take_turn(MemoryShare& turns) {
  return turns.acquire(1, clock_.after(kArchiveTurnWait));
}

Task<Status> ArchiveService::receive(BodySource& body, ArchiveSpool& spool, Extraction& extraction,
                                     Pool& pool) {
  const auto declared = static_cast<uint64_t>(std::max<int64_t>(body.declared_bytes(), 0));
  if (declared > kArchiveBytesMax) co_return archive_too_large();
  auto open = [&] { return spool.open(spool_folder_, declared); };
  Status spooled = co_await pool.run(open);
  while (spooled) {
    if (spool.size() == kArchivePreviewBytes) {
      CO_TRY(const MemoryLease reading, co_await take_turn(reading_));
      CO_TRY_STATUS(co_await extraction.run(Extraction::Pass::kPreview));
    }
    CO_TRY(const Blob piece, co_await body.next(kSpoolPieceBytes));
    if (piece.empty()) co_return Status();
    if (spool.size() + piece.size() > kArchiveBytesMax) co_return archive_too_large();
    auto append = [&] { return spool.append(piece.view()); };
    spooled = co_await pool.run(append);
  }
  if (!spooled.is(ErrorCode::kNoSpace)) co_return spooled;
  co_return s3_error(answer_of(spooled.error(), false),
                     "There is not enough space for the archive: " + spooled.error().message +
                         ". Send smaller archives.");
}

}  // namespace covey
