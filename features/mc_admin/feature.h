// Connects MinIO's admin API to a node.
#pragma once

#include <memory>

#include "admin/core.h"
#include "features/hooks/feature.h"
#include "features/mc_admin/s3/service.h"

namespace covey {

class McAdminFeature final : public Feature {
 public:
  void add_s3(const ObjectStage& node, GatewaySettings& gateway) override {
    api_ = make_mc_admin_api(node.sizes, [this] { return health_->info_for_mc(); });
    gateway.minio_admin = api_.get();
  }
  void add_admin(const ServerStage& node, const AdminCore& core) override {
    health_ = &core.health;
  }

 private:
  const HealthWatch* health_ = nullptr;
  std::unique_ptr<MinioAdminApi> api_;
};

}  // namespace covey
