// CipherChoice: the cipher that this node gives to new bodies. Any node may have to decrypt them,
// so it is AES only while no node of the layout lacks AES instructions. Arbiters are left out: they
// are the smallest boxes, and are there to vote.
//
// A node that lacks the instructions keeps a row in a control table, so it counts while it is down,
// too. Nodes may disagree for a while. That costs only time, since each body names its cipher.
// Loop thread only.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/async/scope.h"
#include "gossip/ring/topology.h"
#include "store/crypt/body_cipher.h"
#include "store/table/control.h"

namespace covey {

class CipherChoice {
 public:
  struct Options {
    std::optional<CipherKind> set;  // by the operator, for this node
    bool has_aes = true;            // this node's processor
  };
  // Everything outlives it. `use` is told the cipher in start(), and whenever it changes.
  CipherChoice(Clock& clock, Scope& scope, ControlTables& tables, const Topology& topology,
               Options options, std::function<void(CipherKind)> use);

  // REQUIRES: the topology has a layout.
  void start();
  // Call it with each layout that the node adopts.
  void choose(const LayoutState& layout);

  CipherKind cipher() const { return cipher_; }
  // For people: "xchacha20-poly1305, since pi1 has no AES instructions".
  std::string explain() const;

 private:
  void follow_table();
  std::vector<std::string> names_without_aes(const LayoutState& layout) const;
  std::string explain(const std::vector<std::string>& names) const;
  Task<void> announce();

  Clock& clock_;
  Scope& scope_;
  ControlTables& tables_;
  const Topology& topology_;
  const Options options_;
  const std::function<void(CipherKind)> use_;
  CipherKind cipher_ = CipherKind::kAes256Gcm;
};

}  // namespace covey
