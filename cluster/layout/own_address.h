// OwnAddress: whether others reach this node at the address that `advertise` names. One that this
// box had and has no more, as behind a new router, does not count: others then take the address
// that this node's datagrams come from. One that the box never had may be a router's, and counts.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "base/async/task.h"
#include "base/core/result.h"
#include "store/meta/kv.h"

namespace covey {

class OwnAddress {
 public:
  OwnAddress() = default;
  // `had`: what kept() said at an earlier start; empty: nothing.
  OwnAddress(std::string advertise, std::string had)
      : advertise_(std::move(advertise)), had_(std::move(had)) {}

  // Compares with the addresses that this box has now. True if advertised() changed.
  bool look(const std::vector<std::string>& now);
  // What others are told; empty: they are to find it out.
  std::string advertised() const { return outdated_ ? std::string() : advertise_; }
  bool outdated() const { return outdated_; }
  const std::string& advertise() const { return advertise_; }
  // The last address that `advertise` named and this box had.
  const std::string& kept() const { return had_; }

 private:
  std::string advertise_, had_;
  bool outdated_ = false;
};

// kept(), over restarts. Errors: as Kv::get, Kv::write.
Result<std::string> load_kept_address(Kv& kv);
Task<Status> save_kept_address(Kv& kv, std::string address);

}  // namespace covey
