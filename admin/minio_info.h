// The cluster in the JSON that `mc admin info` reads.
#pragma once

#include <string>
#include <vector>

#include "admin/health.h"
#include "store/objects/quotas/size_book.h"

namespace covey {

// `sizes`: null while nobody knows them.
std::string minio_info(const std::vector<NodeView>& nodes, const Sizes* sizes);

}  // namespace covey
