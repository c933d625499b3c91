// AccountsLoad: operators create, change and revoke keys and users on any node amid the faults, and
// raise the floor every few deletions. A revoked credential must never become valid again.
#pragma once

#include <map>
#include <set>

#include "tests/sim/cluster/world.h"

namespace covey::sim {

class AccountsLoad {
 public:
  AccountsLoad(World& world, SimRng rng) : world_(world), rng_(rng) {}

  Task<void> run();
  // At any moment: no node accepts a secret that it knew to be revoked.
  void watch();
  // After the faults: each node has every acknowledged key and revocation.
  void check();

 private:
  using At = std::shared_ptr<Incarnation>;
  using Secrets = std::set<std::string>;  // each is given to one key, once

  Task<void> create_key(At at, std::string access_key, bool stays);
  Task<void> change_key(At at, std::string access_key, bool new_secret);
  Task<void> disable_key(At at, std::string access_key);
  Task<void> delete_key(At at, std::string access_key);
  Task<void> create_user(At at, std::string name);
  Task<void> raise_floor(At at);
  // False: no majority has answered.
  Task<bool> probe(At at);
  // Traces the outcome. The answer of a process that has died reaches nobody.
  bool is_acknowledged(const At& at, const std::string& what, const Status& done);
  std::string next_secret() { return fmt::format("secret-{}", ++secrets_); }

  World& world_;
  SimRng rng_;
  int secrets_ = 0;
  std::map<std::string, Secrets> given_;  // acknowledged, by access key
  Secrets revoked_, lasting_;             // acknowledged; nobody touches the latter
  std::set<std::string> user_names_;      // acknowledged
  std::map<NodeId, Secrets> confirmed_;   // revoked, and on that node's disk
  std::map<At, Secrets> deleted_;         // by that process, with or without a majority
};

}  // namespace covey::sim
