// Traffic: what has crossed the line to each node this month, and how much of it was sent twice.
//
// A node counts the TCP connections that it has dialled, in both directions, and the datagrams that
// it has received. So two nodes together count each byte between them once. A tunnel counts for the
// lines that it takes.
#pragma once

#include <map>
#include <optional>

#include "base/core/limits.h"
#include "base/os/tcp_counters.h"
#include "gossip/swim/member.h"

namespace covey {

// Pure.
class Traffic {
 public:
  // Months since January 1970, in UTC.
  static uint32_t month_of(WallTime time);
  static std::string month_text(uint32_t month);  // "2026-12"

  // `dialled`: whose ports these are. `members` have the counts of datagrams.
  void count(WallTime now, const std::vector<TcpCounters>& connections,
             const std::map<Address, NodeId>& dialled, const std::vector<MemberView>& members);

  bool is_empty() const { return lines_.empty(); }
  uint32_t month() const { return month_; }
  uint64_t month_bytes(const NodeId& node) const;
  // The share of this node's recent TCP segments that it sent again. nullopt: too few were sent.
  std::optional<double> loss(const NodeId& node) const;

  // Of TCP on all lines, since the start.
  uint64_t counted_bytes() const { return counted_bytes_; }

  // The month's bytes, for the next start. docs/internals/formats/metadata.md has the form.
  std::string encode() const;
  // Ignores what it cannot read: the figures then begin at 0.
  void decode(std::string_view stored);

 private:
  struct Line {
    uint64_t month_bytes = 0;
    uint64_t datagram_bytes = 0;  // as counted last
    uint64_t segments = 0, retransmitted = 0;
  };
  uint32_t month_ = 0;
  uint64_t counted_bytes_ = 0;
  std::map<NodeId, Line> lines_;
  std::map<uint64_t, std::pair<NodeId, TcpCounters>> connections_;  // as counted last
};

// When the counts are saved. A save writes to the journal, which would wake its disk. So it waits
// for a moment at which the journal is in use anyway, or for heavy traffic. Pure.
class TrafficSaves {
 public:
  static constexpr Duration kEvery = std::chrono::hours(1);
  static constexpr uint64_t kHeavyBytes = 64 * kMiB;  // in kEvery; an idle node has far less

  explicit TrafficSaves(TimePoint now) : saved_(now), hour_began_(now) {}
  // Call after each count, and save if it says so. `sequence`: of the journal's last batch.
  bool is_due(TimePoint now, uint64_t sequence, uint64_t counted_bytes);

 private:
  TimePoint saved_, hour_began_;
  uint64_t sequence_ = 0, bytes_before_hour_ = 0;
};

}  // namespace covey
