// The trailer that ends every message between nodes (docs/internals/adr/0004-amnesia.md). Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace covey {

// Each node counts the messages that it receives from each peer. Unlike the sequence, this count
// cannot catch up by itself after a rollback.
struct Counters {
  uint32_t recoveries = 0;  // how often the sender knows the cluster to have been recovered
  uint64_t received = 0;    // messages from the receiver
  uint64_t stored = 0;      // how many of them are counted on the sender's disk
  bool in_order = false;    // the message does not normally overtake others with this flag
  // What the sender remembers of the receiver.
  uint64_t your_session = 0, your_sequence = 0, your_received = 0;
  bool operator==(const Counters&) const = default;
};

struct Trailer {
  uint64_t session = 0;
  uint64_t sequence = 0;
  std::optional<Counters> counters = {};  // absent to and from releases up to 1.1
};

// A release up to 1.1 reads a trailer with counters as one of session 0, and refuses the message.
void put_trailer(std::string& head, const Trailer& trailer);
// Removes it from `head`. nullopt: there is none.
std::optional<Trailer> take_trailer(std::string& head);

}  // namespace covey
