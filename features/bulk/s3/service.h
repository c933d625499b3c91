// ArchiveService: bulk uploads (docs/internals/adr/0036-bulk-upload.md). Loop thread only.
#pragma once

#include <string>

#include "s3gw/ops/gateway.h"

namespace covey {

class ArchiveSpool;
class Extraction;

inline constexpr size_t kArchivesReceivedAtOnce = 32, kArchivesReadAtOnce = 2;

class ArchiveService {
 public:
  // `spool_folder` holds the archives while they are received and extracted.
  ArchiveService(Runtime runtime, std::string spool_folder)
      : clock_(runtime.clock),
        rng_(runtime.rng),
        spool_folder_(std::move(spool_folder)),
        receiving_(runtime.loop, clock_, kArchivesReceivedAtOnce),
        reading_(runtime.loop, clock_, kArchivesReadAtOnce) {}

  // Jobs on `pool` block on the disk. Both arguments outlive the task.
  Task<Result<HttpResponse>> extract(Call& call, Pool& pool);

 private:
  Task<Result<MemoryLease>> take_turn(MemoryShare& turns);
  Task<Status> receive(BodySource& body, ArchiveSpool& spool, Extraction& extraction, Pool& pool);

  Clock& clock_;
  Rng& rng_;
  const std::string spool_folder_;
  MemoryShare receiving_, reading_;  // counted in archives, whose memory is fixed
};

}  // namespace covey
