// OwnMeta: what this node tells the others of itself through gossip: its name, zone and
// release, its addresses, and the room on its disks.
#pragma once

#include <string>
#include <vector>

#include "cluster/layout/own_address.h"
#include "config/config.h"
#include "gossip/swim/swim.h"
#include "report/problems.h"

namespace covey {

class OwnMeta {
 public:
  // `config` outlives it.
  explicit OwnMeta(const Config& config) : config_(config) {}
  // What it remembers in `kv`, which outlives it. Before meta(). Errors: kCorrupt, kIo.
  Status load(Kv& kv);

  MemberMeta meta() const;
  void set_space(uint64_t capacity_bytes, uint64_t free_bytes);
  uint64_t capacity_bytes() const { return capacity_bytes_; }
  // Looks at the addresses that this box has now. True: meta() has others than before.
  bool look();
  // Remembers for the next start what look() found. Errors: as Kv::write.
  Task<Status> save();
  // Gossip addresses of this node, the best first. Errors: as own_addresses().
  Result<std::vector<Address>> places() const;
  // Whether places() has changed since load().
  bool has_moved() const;
  std::vector<Problem> problems() const;

 private:
  std::vector<std::string> advertised() const;
  std::vector<std::string> find_hosts() const;

  const Config& config_;
  Kv* kv_ = nullptr;
  OwnAddress address_;
  std::vector<std::string> hosts_;  // as MemberMeta::hosts
  std::vector<Address> first_places_;
  std::string kept_;  // as it is stored
  uint64_t capacity_bytes_ = 0, free_bytes_ = 0;
};

}  // namespace covey
