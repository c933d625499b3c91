// RecordWalk: reads the heads of a segment file's records, in order. It passes over what is no
// valid head, and verifies no payload.
#pragma once

#include <cstdint>
#include <optional>

#include "base/async/disk.h"
#include "store/block/segment_files.h"
#include "store/block/segment_format.h"

namespace covey {

class RecordWalk {
 public:
  using Read = decltype(&File::read);
  // Of the records that start in [from, to). The file outlives it.
  // REQUIRES: `from` is a multiple of kRecordAlign.
  RecordWalk(uint64_t segment, File& file, uint64_t from = kSegmentHeaderBytes,
             Read read = &File::read, uint64_t to = UINT64_MAX)
      : segment_(segment), file_(file), read_(read), at_(from), to_(to) {}

  struct Record {
    RecordHead head;
    BlockPlace place;
  };
  // nullopt: the file has no more. Errors: kIo.
  Task<Result<std::optional<Record>>> next();

 private:
  uint64_t segment_;
  File& file_;
  Read read_;
  uint64_t at_, to_;
  uint64_t window_at_ = 0;
  Blob window_;  // the file's bytes from `window_at_` on: small records share one read
};

}  // namespace covey
