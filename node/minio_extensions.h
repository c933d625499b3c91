// MinioExtensions: connects the gateway to the features that answer MinIO's own requests.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "base/os/uv_pool.h"
#include "features/bulk/s3/service.h"
#include "features/mc_admin/s3/service.h"

namespace covey {

class MinioExtensions final : public MinioApi {
 public:
  MinioExtensions(std::unique_ptr<MinioAdminApi> admin, Runtime runtime, std::string spool_folder)
      : admin_(std::move(admin)), archives_(runtime, std::move(spool_folder)) {}

  Task<Result<std::optional<HttpResponse>>> serve_admin(Call& call,
                                                        std::string operation) override {
    return admin_->serve(call, std::move(operation));
  }
  Task<Result<HttpResponse>> extract_archive(Call& call) override {
    if (!pool_) pool_.emplace("archives", kArchivesReadAtOnce);
    return archives_.extract(call, *pool_);
  }

 private:
  const std::unique_ptr<MinioAdminApi> admin_;
  ArchiveService archives_;
  std::optional<UvPool> pool_;  // started on first use
};

}  // namespace covey
