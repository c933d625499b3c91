#include "logs/audit_log.h"

namespace covey {

static constexpr uint64_t kFileBytesMax = 4 << 20, kOldAuditFilesMax = 4;

void AuditLog::use(const Config& config) {
  LinePlace place{config.log_dir() + "/audit.log", kFileBytesMax, kOldAuditFilesMax};
  if (!config.audit_log)
    log_.reset();
  else if (log_)
    log_->use(std::move(place));
  else
    log_ = std::make_unique<LineLog>("audit log", std::move(place), clock_);
}

}  // namespace covey
