#include "features/bulk/s3/entry_batches.h"

#include "base/core/ids.h"
#include "features/bulk/tar/decompress.h"
#include "s3gw/errors/errors.h"
#include "store/objects/model/checksum.h"

namespace covey {
namespace {

std::unexpected<Error> unreadable_archive(const Error& error) {
  if (error.code == ErrorCode::kIo || is(error, S3Code::kEntityTooLarge))
    return std::unexpected(error);
  return s3_error(
      error.code == ErrorCode::kIncompleteBody ? S3Code::kIncompleteBody : S3Code::kBadRequest,
      "The archive cannot be read: " + error.message + ".");
}

}  // namespace

std::unexpected<Error> archive_too_large() {
  return s3_error(S3Code::kEntityTooLarge,
                  "An archive cannot exceed 200,000 entries or 5 GiB, compressed or uncompressed. "
                  "Split it into smaller archives.");
}

EntryBatches::EntryBatches(const ArchiveSpool& spool, Pool& pool, Options options)
    : spool_(spool),
      pool_(pool),
      options_(options),
      md5_(DigestKind::kMd5),
      checksum_(find_checksum_algorithm(kDefaultChecksum)->digest) {}

Task<Result<std::vector<LoadedEntry>>> EntryBatches::next() {
  if (ended_) co_return std::vector<LoadedEntry>();
  CO_TRY_STATUS(options_.may_continue());
  auto skip = [this] { return load_piece(kEntryBatchBytes); };
  while (unread_bytes_ > 0) {
    const Result<Blob> skipped = co_await pool_.run(skip);
    if (!skipped) co_return unreadable_archive(skipped.error());
    CO_TRY_STATUS(options_.may_continue());
  }
  auto load = [this] { return load_batch(); };
  auto batch = co_await pool_.run(load);
  if (!batch) co_return unreadable_archive(batch.error());
  co_return batch;
}

Result<std::vector<LoadedEntry>> EntryBatches::load_batch() {
  if (!reader_) {
    TRY(ByteStream tar, decompressed(spool_.read()));
    reader_.emplace(std::move(tar), options_.needs_end_marker);
  }
  take_digests();  // of a skipped entry
  std::vector<LoadedEntry> batch;
  // Sparse entries are larger than their part of the stream, so both sizes are limited.
  const uint64_t start = reader_->position(), content_start = content_bytes_;
  while (!ended_ && unread_bytes_ == 0 && batch.size() < options_.entries_max &&
         std::max(reader_->position() - start, content_bytes_ - content_start) < kEntryBatchBytes) {
    TRY(std::optional<TarEntry> header, reader_->next());
    ended_ = !header;
    if (!header) break;
    if (++entries_ > kArchiveEntriesMax || header->size > kArchiveBytesMax - content_bytes_ ||
        reader_->position() > kArchiveBytesMax)
      return archive_too_large();
    content_bytes_ += header->size, unread_bytes_ = header->size;
    LoadedEntry& entry = batch.emplace_back(LoadedEntry{std::move(*header)});
    if (entry.is_large()) break;
    TRY(entry.data, load_piece(kEntryBatchBytes));
    if (options_.hashes) entry.digests = take_digests();
  }
  return batch;
}

Result<Blob> EntryBatches::load_piece(size_t max_bytes) {
  TRY(std::string piece, reader_->read(std::min<uint64_t>(max_bytes, unread_bytes_)));
  unread_bytes_ -= piece.size();
  if (options_.hashes) md5_.update(piece), checksum_.update(piece);
  return Blob::own(std::move(piece));
}

BodyDigests EntryBatches::take_digests() {
  BodyDigests digests{.md5 = md5_.finish()};
  digests.etag = hex_encode(digests.md5);
  digests.checksum = {std::string(kDefaultChecksum), base64_encode(checksum_.finish())};
  return digests;
}

Task<Result<Blob>> EntryBatches::Body::next(size_t max_bytes) {
  auto load = [this, max_bytes] { return batches_.load_piece(max_bytes); };
  if (entry_.is_large()) {
    CO_TRY_STATUS(batches_.options_.may_continue());
    co_return co_await batches_.pool_.run(load);
  }
  Blob piece = rest_.slice(0, max_bytes);
  rest_ = rest_.slice(piece.size());
  co_return piece;
}

Task<Result<BodyDigests>> EntryBatches::Body::finish() {
  if (entry_.is_large()) co_return batches_.take_digests();
  co_return entry_.digests;
}

}  // namespace covey
