// Connects bulk uploads to a node.
#pragma once

#include <optional>

#include "base/os/uv_pool.h"
#include "config/config.h"
#include "features/bulk/s3/service.h"
#include "features/hooks/feature.h"

namespace covey {

class BulkFeature final : public Feature {
 public:
  void add_s3(const ObjectStage& node, GatewaySettings& gateway) override {
    archives_.emplace(node.runtime, node.config.meta_dir);
    gateway.extract_archive = [this](Call& call) {
      if (!pool_) pool_.emplace("archives", kArchivesReadAtOnce);
      return archives_->extract(call, *pool_);
    };
  }

 private:
  std::optional<ArchiveService> archives_;
  std::optional<UvPool> pool_;  // started on first use
};

}  // namespace covey
