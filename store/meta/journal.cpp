#include "store/meta/journal.h"

#include <algorithm>
#include <utility>

#include "base/core/check.h"
#include "base/core/seeded_bug.h"

namespace covey {
namespace {

constexpr uint64_t kZeroedSharesOfFile = 64;  // 256 KiB, which a slow card takes in 25 ms

}  // namespace

Task<Status> Journal::start(uint64_t last_sequence) {
  last_sequence_ = last_sequence;
  CO_TRY_STATUS(co_await files_.settle_found());
  co_return co_await advance();
}

Task<Status> Journal::advance() {
  const uint32_t salt = static_cast<uint32_t>(rng_.next());
  CO_TRY_STATUS(co_await files_.begin_next(end_, last_sequence_ + 1, salt));
  end_ = kJournalHeaderBytes;
  co_return Status();
}

Task<Status> Journal::append(std::string record, uint64_t first_sequence, uint32_t batches) {
  CHECK(first_sequence == last_sequence_ + 1);
  if (journal_padded(record.size()) > room()) {
    CO_TRY_STATUS(co_await advance());
  }
  CHECK(journal_padded(record.size()) <= room());
  finish_record(record, files_.current().header, first_sequence, batches);
  uint64_t at = end_;
  end_ += record.size();
  std::vector<Blob> pieces;
  pieces.push_back(Blob::own(std::move(record)));
  // The first write to a preallocated block changes the file's extents, so its sync also commits
  // the file system's journal. Zeros ahead of the records leave that to one sync in many.
  if (uint64_t& written = files_.current().written; end_ > written) {
    const uint64_t file_bytes = files_.options().file_bytes;
    written = std::min(file_bytes, end_ + journal_padded(file_bytes / kZeroedSharesOfFile));
    pieces.push_back(Blob::own(std::string(written - end_, '\0')));
  }
  if (SEEDED_BUG("meta-ack-before-sync")) {
    CO_TRY_STATUS(co_await files_.current().file->write(at, std::move(pieces)));
  } else {
    CO_TRY_STATUS(co_await files_.current().file->write_sync(at, std::move(pieces)));
  }
  last_sequence_ = first_sequence + batches - 1;
  co_return Status();
}

}  // namespace covey
