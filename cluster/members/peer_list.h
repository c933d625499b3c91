// PeerList: the names of the other members, in a file beside the cluster's secret.
//
// A node without seeds creates a cluster when its folders are empty. If it has only lost its
// volume, the secret and this file remain, and the node asks these members first
// (ClusterOptions::founding_peers). Loop thread only.
#pragma once

#include <string>
#include <vector>

#include "base/async/runtime.h"
#include "gossip/ring/layout.h"

namespace covey {

class PeerList {
 public:
  explicit PeerList(const std::string& secret_file) : path_(secret_file + ".peers") {}

  // A missing file is an empty list. Errors: kInvalid (the file cannot be read).
  Status load();
  const std::vector<std::string>& names() const { return names_; }
  const std::string& path() const { return path_; }
  // Writes the file if the members have changed. A failure is logged once and retried by the next
  // call, because the secret may be on a read-only mount.
  Task<void> update(Pool& pool, std::shared_ptr<const LayoutState> layout, NodeId self);

 private:
  std::string path_;
  std::vector<std::string> names_;
  bool warned_ = false;
};

}  // namespace covey
