// LoadMeter: the running node's part of `covey bench`. It reads the counters of its own box, and
// asks all others for theirs.
#pragma once

#include <functional>
#include <map>
#include <vector>

#include "admin/health.h"
#include "admin/registry.h"
#include "base/async/runtime.h"
#include "config/config.h"
#include "store/crypt/body_cipher.h"
#include "store/line/lines.h"

namespace covey {

class LoadMeter {
 public:
  // Everything outlives it.
  struct Sources {
    const Config& config;
    const Lines& lines;
    std::function<std::vector<NodeView>()> nodes;  // with this one
    std::function<CipherKind()> cipher;
  };
  LoadMeter(AdminRegistry& admin, Runtime runtime, Peers& peers, Sources sources);

 private:
  Task<Result<api::LoadList>> collect();
  Task<void> ask(NodeView node, api::LoadList& all);
  Task<Result<PeerMessage>> report();
  void add_slow_line(api::BoxLoad& load) const;

  Runtime runtime_;
  Peers& peers_;
  Sources sources_;
  const TimePoint started_;
  std::map<CipherKind, uint64_t> cipher_speeds_;  // measured once
};

}  // namespace covey
