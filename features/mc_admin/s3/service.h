// The part of MinIO's admin API that set-up scripts use.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "s3gw/ops/gateway.h"
#include "store/objects/quotas/size_book.h"

namespace covey {

// `sizes` outlives it. `info`: the cluster, in the JSON that `mc admin info` reads. REQUIRES: the
// gateway has accounts.
std::unique_ptr<MinioAdminApi> make_mc_admin_api(SizeBook& sizes,
                                                 std::function<std::string()> info);

}  // namespace covey
