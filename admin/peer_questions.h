// PeerQuestions: what other nodes ask this one through PeerService::kAdmin.
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "admin/activity.h"
#include "admin/own_numbers.h"
#include "peer/identity/names.h"
#include "proto/peers.h"

namespace covey {

// How a question begins. Any other one, such as "numbers", is answered with this node's numbers.
inline constexpr std::string_view kTraceAsked = "trace ";
inline constexpr std::string_view kActivityAsked = "activity";
inline constexpr std::string_view kAllActivityAsked = "activity all";  // with the jobs that rest
inline constexpr const char* kExamine = "examine";  // look at your box, for `covey doctor`

class PeerQuestions final : public PeerHandler {
 public:
  struct Sources {
    // What `covey trace` asks of this node: {"number": N, "errors", "bucket", "key"}.
    std::function<Task<Result<std::string>>(Json wish)> trace;
    std::function<GivenName(const NameRequest&)> give_name;  // to a new box
    std::function<std::string()> partitions;  // what this node says of its partitions, for "check"
    std::function<Task<std::string>()> examine;
  };
  // `numbers` and `activity` outlive it.
  PeerQuestions(OwnNumbers& numbers, Activity& activity, Sources sources)
      : numbers_(numbers), activity_(activity), sources_(std::move(sources)) {}

  Task<Result<PeerMessage>> serve(NodeId from, PeerMessage request) override;

 private:
  OwnNumbers& numbers_;
  Activity& activity_;
  Sources sources_;
};

}  // namespace covey
