// Clients that put, remove and look for links of chains while a cluster has its faults.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "tests/sim/register/chain_judge.h"
#include "tests/sim/register/node.h"

namespace covey {

class ChainClients {
 public:
  using Complain = std::function<void(const std::string&)>;
  // Everything outlives the clients.
  ChainClients(SimLoop& loop, std::vector<std::unique_ptr<RegisterNode>>& nodes, Complain complain)
      : loop_(loop), nodes_(nodes), complain_(std::move(complain)) {}

  // One client: some operations through random nodes.
  Task<void> client(SimRng rng);
  // Once the faults are over: writes each chain, lists it and judges what was seen of it.
  Task<void> end(std::shared_ptr<RegisterIncarnation> at, SimRng rng);
  uint64_t links() const { return static_cast<uint64_t>(values_); }

  size_t stretch = 1;  // as of Clients

 private:
  using Name = std::pair<PartitionId, int>;
  static RegisterKey head_of(const Name& name);
  Task<bool> put(std::shared_ptr<RegisterIncarnation> at, Name name, SimRng* rng);
  Task<void> remove(std::shared_ptr<RegisterIncarnation> at, Name name, ChainLink link,
                    SimRng* rng);
  Task<void> look(std::shared_ptr<RegisterIncarnation> at, Name name, ChainLink link);
  Task<void> list(std::shared_ptr<RegisterIncarnation> at, Name name);

  SimLoop& loop_;
  std::vector<std::unique_ptr<RegisterNode>>& nodes_;
  Complain complain_;
  int values_ = 0;
  std::map<Name, ChainJudge> judges_;
  std::map<Name, std::vector<ChainLink>> known_;  // what was put, also if it is gone
};

}  // namespace covey
