// Confirmations: a lease holder may have missed writes before its lease began. So it answers only
// for keys of which it has its grantors' rows, or later ones (protocol.md, "Read leases").
#pragma once

#include <map>
#include <string>
#include <vector>

#include "store/register/acceptor.h"

namespace covey {

inline constexpr size_t kConfirmRows = 1000;              // in one question
inline constexpr size_t kConfirmedBytesMax = 128 * kKiB;  // of one partition's bounds

// Ranges [begin, end) of store keys.
class KeyRanges {
 public:
  // Beyond kConfirmedBytesMax, the ranges so far are dropped.
  void add(std::string begin, std::string end);
  // The first key from `key` on that no range has.
  std::string reach(const std::string& key) const;
  // Where the next range after `key` begins, or `end` if that comes first.
  std::string next(const std::string& key, const std::string& end) const;

 private:
  std::map<std::string, std::string> ranges_;  // begin -> end; no two touch
  size_t bytes_ = 0;
};

// A lease holder's kConfirm for the first rows of [begin, end). Errors: kCorrupt, kIo.
Result<ConfirmRequest> confirmation_of(Kv& kv, PartitionId partition, std::string begin,
                                       const std::string& end);
// A grantor's answer. It lists ranks only if its digest differs.
Reply answer_confirmation(Kv& kv, Acceptor& acceptor, const ConfirmRequest& question);
// The keys of an answer for which this replica has neither that row nor a later one.
std::vector<std::string> keys_behind(Acceptor& acceptor, PartitionId partition,
                                     const Reply& answer);

}  // namespace covey
