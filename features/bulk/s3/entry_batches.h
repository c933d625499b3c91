// EntryBatches: reads and hashes the entries of an archive on a pool, many in each job.
#pragma once

#include <optional>
#include <vector>

#include "features/bulk/tar/spool.h"
#include "features/bulk/tar/tar_reader.h"
#include "store/objects/model/body.h"
#include "store/objects/model/digest.h"

namespace covey {

inline constexpr uint64_t kArchiveBytesMax = kPutBytesMax;  // as sent, and unpacked
inline constexpr uint64_t kArchiveEntriesMax = 200'000;
inline constexpr size_t kEntryBatchBytes = 512 * kKiB;

std::unexpected<Error> archive_too_large();

struct LoadedEntry : TarEntry {
  // Then it is the last of its batch, and its content is still in the archive.
  bool is_large() const { return size > kEntryBatchBytes; }
  Blob data;
  BodyDigests digests;
};

// One call at a time. Errors: IncompleteBody, BadRequest, EntityTooLarge, kIo.
class EntryBatches {
 public:
  struct Options {
    bool hashes = false, needs_end_marker = true;
    size_t entries_max = 0;                // in a batch
    std::function<Status()> may_continue;  // asked before each job
  };
  // `spool` and `pool` outlive it.
  EntryBatches(const ArchiveSpool& spool, Pool& pool, Options options);

  // Empty at the end. Skips what is left of a large entry.
  Task<Result<std::vector<LoadedEntry>>> next();

  // The content of an entry. Both outlive it; a large entry must be of the last batch.
  class Body final : public BodySource {
   public:
    Body(EntryBatches& batches, const LoadedEntry& entry)
        : batches_(batches), entry_(entry), rest_(entry.data) {}
    int64_t declared_bytes() const override { return static_cast<int64_t>(entry_.size); }
    Task<Result<Blob>> next(size_t max_bytes) override;
    Task<Result<BodyDigests>> finish() override;

   private:
    EntryBatches& batches_;
    const LoadedEntry& entry_;
    Blob rest_;
  };

 private:
  Result<std::vector<LoadedEntry>> load_batch();
  Result<Blob> load_piece(size_t max_bytes);
  BodyDigests take_digests();

  const ArchiveSpool& spool_;
  Pool& pool_;
  const Options options_;
  std::optional<TarReader> reader_;
  Digest md5_, checksum_;
  uint64_t entries_ = 0, content_bytes_ = 0, unread_bytes_ = 0;
  bool ended_ = false;
};

}  // namespace covey
