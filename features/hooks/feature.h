// Feature: the hooks through which a node runs a feature. node/feature_list.cpp lists the features.
#pragma once

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/async/jobs.h"
#include "base/async/runtime.h"
#include "base/core/check.h"

namespace covey {

class Accounts;
class AdminRegistry;
class Expirer;
class Kv;
class Peers;
class Quotas;
class RegisterService;
class RegisterTable;
class SizeBook;
class StorageClasses;
class Store;
class Topology;
struct AdminCore;
struct Bootstrap;
struct CommandFamily;
struct Config;
struct GatewaySettings;

// The parts of a node that exist at each stage of its start. A feature may use them until the node
// has stopped.
struct MetadataStage {
  Runtime runtime;
  const Config& config;
  Kv& kv;
  Peers& peers;
  Topology& topology;
  RegisterService& registers;
  Accounts& accounts;
};

struct ObjectStage : MetadataStage {
  Store& store;
  Expirer& expirer;
  SizeBook& sizes;
  Quotas& quotas;
  StorageClasses& classes;
};

struct ServerStage : ObjectStage {
  AdminRegistry& admin;
  const Bootstrap* bootstrap;  // may be null
  bool has_founded;            // this process created the cluster
  Jobs& jobs;
  Scope& scope;  // joined before the storage stops
};

// A node calls the hooks in the order of their declaration. Every command constructs all features,
// so constructors do no work.
class Feature {
 public:
  virtual ~Feature() = default;

  virtual void add_commands(std::vector<CommandFamily>& commands) const {}

  // The tables must outlive the feature.
  virtual std::vector<const RegisterTable*> tables() const { return {}; }
  // Registers sealed tables and peer services. Other nodes are not answered yet.
  virtual void open(const MetadataStage& node, const std::vector<std::string>& cluster_secrets) {}
  // The cluster has a layout. The returned jobs begin after all features have started.
  virtual std::vector<Job> start(const ObjectStage& node) { return {}; }

  // The simulation does not call these three.
  virtual void add_s3(const ObjectStage& node, GatewaySettings& gateway) {}
  virtual void add_admin(const ServerStage& node, const AdminCore& core) {}
  // Runs before the S3 port opens. An error stops the node.
  virtual Task<Status> prepare_serving(ServerStage node) { co_return Status(); }

  // These may be called repeatedly, and after a start that ended at any stage.
  // Makes requests that wait for the feature return, so that the ports can drain.
  virtual void end_waiting() {}
  // Saves progress while other nodes are still reachable.
  virtual Task<void> stop() { co_return; }
};

// A feature may refer to earlier ones, so features are stopped and destroyed in reverse order.
class FeatureList {
 public:
  FeatureList() = default;
  FeatureList(FeatureList&&) = default;
  ~FeatureList() {
    while (!all_.empty()) all_.pop_back();
  }

  template <class F, class... Earlier>
  F& add(Earlier&... earlier) {
    return static_cast<F&>(*all_.emplace_back(new F(earlier...)));
  }
  // REQUIRES: the list contains an F.
  template <class F>
  F& get() const {
    F* found = nullptr;
    for (auto one = begin(); !found && one != end(); ++one) found = dynamic_cast<F*>(one->get());
    CHECK(found);
    return *found;
  }

  using Iterator = std::vector<std::unique_ptr<Feature>>::const_iterator;
  Iterator begin() const { return all_.begin(); }
  Iterator end() const { return all_.end(); }

  Task<void> stop() const {
    for (size_t i = all_.size(); i > 0; --i) co_await all_[i - 1]->stop();
  }

 private:
  std::vector<std::unique_ptr<Feature>> all_;
};

}  // namespace covey
