// ReadLeases: the read leases that this replica holds (protocol.md, "Read leases"). Under a lease
// it answers for confirmed keys from its own disk, and the answer is linearizable.
#pragma once

#include <map>
#include <set>
#include <vector>

#include "store/register/calls.h"
#include "store/register/confirmation.h"

namespace covey {

inline constexpr Duration kRenewEvery = std::chrono::milliseconds(400);
inline constexpr Duration kLeaseIdle = std::chrono::seconds(60);  // without a read; then it ends

class ReadLeases {
 public:
  // `boot` is this node's boot epoch. Everything outlives it; `scope` joins its tasks.
  ReadLeases(ReplicaCalls& calls, Replica& replica, Kv& kv, Scope& scope, uint32_t boot)
      : calls_(calls), replica_(replica), kv_(kv), scope_(scope), boot_(boot) {}

  // Off at first. Safety does not need the nodes to agree on this.
  void set_enabled(bool enabled);
  bool enabled() const { return enabled_; }
  // Switches off, and waits a moment for the grantors to hear it: no write then waits for a node
  // that has stopped.
  Task<void> give_back();
  // The layout epoch has changed.
  void drop_all();
  // Valid ones.
  size_t held() const;

  // Answer kReadLeased and kRangeLeased. Any answer but Yes means: ask a quorum. A miss asks for
  // the lease and the confirmation in the background. A range may have rows in doubt.
  Reply read(const RegisterKey& key, Want want, const Fence& fence);
  // Before read(); as Replica::load.
  Task<bool> load(const Request& read, TimePoint deadline) { return replica_.load(read, deadline); }
  Task<Reply> range(RangeRequest query);
  // Answers kForget.
  void forget(PartitionId partition);
  // Another node writes in the partition, and has to wait for the lease holders.
  void count_write(PartitionId partition);

 private:
  struct Wanted {
    std::string end;
    Fence fence;
    int pages = 1;
  };
  struct Lease {
    uint32_t epoch = 0;
    uint64_t first_request = 0;          // earlier ones may have been given back
    std::map<NodeId, TimePoint> grants;  // by Clock::since_boot(); a quorum with this node
    uint64_t round = 0;                  // of confirmations; a question counts in its round only
    KeyRanges confirmed;
    std::map<BucketId, uint64_t> generations;  // that the grantors had not fenced out
    std::map<std::string, Wanted> wanted;      // to be confirmed, by their first store key
  };
  // Reads raise the credit, and writes lower it. A lease is worth its price while it is positive.
  struct Use {
    int credit = 0;
    TimePoint last_read, last_write;
  };

  // Counts a read. nullptr: this node wants no lease on the partition.
  Lease* lease_for_read(PartitionId partition);
  Lease* find(PartitionId partition, uint64_t round);
  bool is_valid(const Lease& lease) const;
  // The first store key from `begin` on that may not be answered here.
  std::string reach(const Lease& lease, const std::string& begin, const Fence& fence) const;
  void begin(PartitionId partition, const Replicas& at);
  void forget(Lease& lease);

  Task<void> renew_all();
  void ask_grantors();
  Task<void> renew(NodeId grantor, LeaseRequest request);

  void want(PartitionId partition, Lease& lease, std::string begin, Wanted wanted);
  void start_confirming(PartitionId partition);
  Task<void> confirm_wanted(PartitionId partition);
  // Returns the store key at which the next page begins. nullopt: nothing was confirmed.
  Task<std::optional<std::string>> confirm_page(PartitionId partition, uint64_t round,
                                                std::string begin, Wanted wanted);

  ReplicaCalls& calls_;
  Replica& replica_;
  Kv& kv_;
  Scope& scope_;
  const uint32_t boot_;
  bool enabled_ = false;
  std::map<PartitionId, Lease> leases_;
  std::map<PartitionId, Use> uses_;
  std::set<PartitionId> confirming_;
  std::set<NodeId> grantors_;  // whose last request listed a partition
  uint64_t requests_ = 0, rounds_ = 0;
  size_t renewals_under_way_ = 0;
  bool renewing_ = false;
  Event changed_;  // a lease began or ended
};

}  // namespace covey
