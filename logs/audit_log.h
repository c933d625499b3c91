// AuditLog: what administrators did, whoever they are: commands, and S3 requests that make, delete
// or change a bucket. Small, and on unless it is switched off.
#pragma once

#include <memory>
#include <string>

#include "config/config.h"
#include "logs/line_log.h"

namespace covey {

class AuditLog {
 public:
  AuditLog(const Config& config, const Clock& clock) : clock_(clock) { use(config); }

  // Takes the settings over, and opens the file anew.
  void use(const Config& config);
  // A JSON object without a line break.
  void add(const std::string& line) {
    if (log_) log_->add(line);
  }

 private:
  const Clock& clock_;
  std::unique_ptr<LineLog> log_;  // null: off
};

}  // namespace covey
