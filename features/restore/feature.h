// Connects point-in-time restore to a node.
#pragma once

#include <optional>

#include "features/hooks/feature.h"
#include "features/restore/core/restorer.h"

namespace covey {

class RestoreFeature final : public Feature {
 public:
  void add_commands(std::vector<CommandFamily>& commands) const override;
  std::vector<Job> start(const ObjectStage& node) override;
  void add_admin(const ServerStage& node, const AdminCore& core) override;

  // REQUIRES: start() was called.
  Restorer& service() { return *restorer_; }

 private:
  std::optional<Restorer> restorer_;
};

}  // namespace covey
