// MessageCounts: writes and reads the trailers of this node's messages. Their counts show when this
// node or a peer was rolled back with its memory (docs/internals/adr/0004-amnesia.md). Loop thread
// only.
#pragma once

#include <map>
#include <string>

#include "cluster/amnesia/marks.h"
#include "cluster/amnesia/start_check.h"
#include "cluster/amnesia/trailer.h"

namespace covey {

class MessageCounts {
 public:
  // Everything outlives it.
  MessageCounts(Kv& kv, Marks& marks, StartCheck& start_check)
      : kv_(kv), marks_(marks), start_check_(start_check) {}

  // Once, after Marks::load().
  void load();

  // Whether the node's current session is known to understand counters, or known not to.
  bool has_counters(const NodeId& node) const;
  bool lacks_counters(const NodeId& node) const;
  void note_lack_of_counters(const NodeId& node);

  Trailer trailer_for(const NodeId& node, bool with_counters, bool in_order) const;
  // Takes the trailer off a message. Rejects this node if the sender remembers more of it than it
  // has. Errors: kInvalid.
  Result<Trailer> receive(const NodeId& from, std::string& head);
  // Whether a request has a lower count than an earlier one. It is then either late, or comes from
  // a process that was rolled back and does not know it yet. Call it before Marks::heard().
  bool is_overtaken(const NodeId& from, const Trailer& trailer);

  // This node's starts, from the one on that `node` remembers.
  StartHistory history_for(const NodeId& node) const;

 private:
  // What the latest messages of a peer have shown.
  struct Link {
    enum class Format : uint8_t { kUnknown, kPlain, kCounters };
    uint64_t session = 0;
    Format format = Format::kUnknown;  // that this session understands
    uint64_t knows_session = 0;        // the session of this node that it remembers
    // The highest Counters::received of a request in the admitted session.
    uint64_t requested_session = 0, requested = 0;
  };

  Kv& kv_;
  Marks& marks_;
  StartCheck& start_check_;
  std::map<NodeId, Link> links_;
};

}  // namespace covey
