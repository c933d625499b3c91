// Loads a cluster file with the files and variables that it refers to.
#pragma once

#include "base/core/result.h"
#include "proto/admin.api.h"

namespace covey {

// It blocks. Errors: kInvalid (the file cannot be read), and as read_cluster_file().
Result<api::ClusterFile> load_cluster_file(const std::string& path);

}  // namespace covey
