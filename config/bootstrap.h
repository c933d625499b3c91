// Bootstrap: what `covey serve FOLDER` wants in the store before the node serves S3.
#pragma once

#include <string>
#include <vector>

namespace covey {

struct Bootstrap {
  bool joins = false;                  // the cluster's first node sees to the rest
  std::string access_key, secret_key;  // of the root; empty: a new store gets a key that is printed
  bool minio_default = false;          // instead, a new store gets MinIO's well-known key
  std::vector<std::string> buckets;
};

}  // namespace covey
