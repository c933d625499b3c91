// How far the links of an event stream are with one version, as the event stream's holder knows it.
#pragma once

#include <string>
#include <string_view>

#include "features/events/core/teller.h"
#include "proto/link.pb.h"

namespace covey {

class LinkProgress {
 public:
  // Everything outlives it.
  LinkProgress(Kv& kv, RegisterService& registers, Teller& teller)
      : kv_(kv), registers_(registers), teller_(teller) {}

  // Pending, too, if this node does not hold the event stream. `head`: the key's register.
  rows::LinkNodeAnswer::Status of(const std::string& link, const RegisterKey& head, uint64_t order);
  // Whether every link has sent all that was written to the key up to `rank`.
  bool all_told(const RegisterKey& head, const Rank& rank);

 private:
  bool has_change_after(const RegisterKey& head, uint64_t order, const Rank& rank) const;

  Kv& kv_;
  RegisterService& registers_;
  Teller& teller_;
};

}  // namespace covey
