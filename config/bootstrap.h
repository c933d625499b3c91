// Bootstrap: what `covey serve` is told beside its settings, above all what it wants in the store
// before the node serves S3.
#pragma once

#include <string>
#include <vector>

namespace covey {

class SupervisorLink;

struct Bootstrap {
  bool joins = false;                  // another node sees to the root key and the buckets
  std::string access_key, secret_key;  // of the root; empty: a new store gets a key that is printed
  bool minio_default = false;          // instead, a new store gets MinIO's well-known key
  std::vector<std::string> buckets;
  std::string cluster_file;                 // to apply; empty: none
  std::vector<std::string> founding_peers;  // as in ClusterOptions
  std::string shared_secret;                // a file that the nodes of a cluster share
  bool json = false;                        // what the node prints is JSON
  bool as_minio = false;                    // the command is `covey server`
  SupervisorLink* supervisor = nullptr;     // of a member of a disk set
};

}  // namespace covey
