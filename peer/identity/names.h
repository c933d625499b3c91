// Names: gives each new box a name that no other node has. Every fresh Raspberry Pi is called
// `raspberrypi`.
//
// Only the first live member gives out names, and remembers them, so that two boxes that join at
// the same time get different names. Two members may both give out names for a while, if one takes
// the other for dead. Even then the layout accepts only one node of each name.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/async/clock.h"
#include "base/core/ids.h"
#include "base/core/result.h"

namespace covey {

inline constexpr size_t kNodeNameBytesMax = 63;
inline constexpr size_t kNamesGivenMax = 256;
inline constexpr Duration kNameKeptFor = std::chrono::hours(1);  // until the box joins

struct NameRequest {
  std::string name;
  bool exact = false;  // no other name will do
  NodeId node;         // its id as a node, or one that stands for a new box; may be zero
  std::string box;     // distinguishes boxes that ask at the same time
  std::string host;    // the address of the box
};

struct GivenName {
  enum class Why : uint8_t {
    kFree = 0,
    kHeir = 1,   // it is the name of a silent node, whose place this box takes
    kTaken = 2,  // the requested name belongs to another box; `name` is free
  };
  std::string name;
  Why why = Why::kFree;
  uint32_t silent_s = 0;  // of the node with the requested name; 0: it is up, or has not joined yet
};

// A node and its name.
struct NameHolder {
  NodeId node;
  std::string name, host;
  std::optional<Duration> silent;  // nullopt: it is up
  bool behind_router = false;      // other boxes may have the same `host`
};

class Names {
 public:
  // A box at another address may take over the name of a node that was silent for `heir_after`.
  explicit Names(Duration heir_after) : heir_after_(heir_after) {}

  // The same box gets the same answer to the same request. If an exact name is taken, no name is
  // kept for the box.
  GivenName give(const NameRequest& wish, const std::vector<NameHolder>& holders, TimePoint now);

 private:
  struct Given {
    GivenName name;
    std::string wished, box;
    TimePoint until;
  };
  bool kept_for_another(std::string_view name, const std::string& box) const;

  Duration heir_after_;
  std::vector<Given> given_;  // the oldest first
};

// The encoding between box and node.
inline constexpr std::string_view kNameAsked = "name ";  // before it, on PeerService::kAdmin
std::string encode(const NameRequest& wish);
std::string encode(const GivenName& name);
// Errors: kInvalid.
Result<NameRequest> decode_name_request(std::string_view bytes);
Result<GivenName> decode_given_name(std::string_view bytes);

}  // namespace covey
