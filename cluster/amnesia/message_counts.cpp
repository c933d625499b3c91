#include "cluster/amnesia/message_counts.h"

#include <algorithm>
#include <utility>

#include "base/core/node_names.h"
#include "base/core/seeded_bug.h"

namespace covey {

void MessageCounts::load() {
  for (const auto& [node, mark] : marks_.all())
    if (const uint64_t reported = marks_.receipts_of(node).reported; reported > 0)
      links_[node] = {.session = mark.session,
                      .format = Link::Format::kCounters,
                      .requested_session = mark.session,
                      .requested = reported};
}

bool MessageCounts::lacks_counters(const NodeId& node) const {
  const auto link = links_.find(node);
  return link != links_.end() && link->second.format == Link::Format::kPlain;
}

void MessageCounts::note_lack_of_counters(const NodeId& node) {
  Link::Format& format = links_[node].format;
  if (format == Link::Format::kUnknown) format = Link::Format::kPlain;
}

bool MessageCounts::has_counters(const NodeId& node) const {
  const auto link = links_.find(node);
  return link != links_.end() && link->second.format == Link::Format::kCounters;
}

Trailer MessageCounts::trailer_for(const NodeId& node, bool with_counters, bool in_order) const {
  Trailer trailer{start_check_.start().session, marks_.own_sequence()};
  if (!with_counters) return trailer;
  trailer.counters = marks_.counters_for(node);
  trailer.counters->in_order = in_order;
  return trailer;
}

Result<Trailer> MessageCounts::receive(const NodeId& from, std::string& head) {
  const std::optional<Trailer> trailer = take_trailer(head);
  if (!trailer)
    return fail(ErrorCode::kInvalid,
                "invalid message from node " + node_name(from) + ": missing trailer");
  Link& link = links_[from];
  if (std::exchange(link.session, trailer->session) != trailer->session)
    link.format = Link::Format::kUnknown;
  if (!trailer->counters) return *trailer;
  const Counters& counters = *trailer->counters;
  link.format = Link::Format::kCounters, link.knows_session = counters.your_session;
  // The stored count must not catch up before the sender has judged this session by it.
  if (counters.your_session != start_check_.start().session) return *trailer;
  const bool lost_messages =
      counters.your_received > marks_.receipts_of(from).own && !SEEDED_BUG("witness-count-ignored");
  const bool went_back = counters.recoveries >= marks_.recoveries() &&
                         (lost_messages || counters.your_sequence > kv_.durable_sequence());
  // The count must not catch up either, because the sender judges this node by it.
  if (went_back)
    start_check_.reject(from, counters.recoveries,
                        "its state is older than its earlier responses, which can happen when a VM "
                        "is rolled back to a snapshot that includes memory");
  else
    marks_.count_message_from(from);
  return *trailer;
}

bool MessageCounts::is_overtaken(const NodeId& from, const Trailer& trailer) {
  if (trailer.counters && !trailer.counters->in_order) return false;
  const Receipts receipts = marks_.receipts_of(from);
  if (trailer.session != receipts.session) return false;
  Link& link = links_[from];
  if (std::exchange(link.requested_session, trailer.session) != trailer.session) link.requested = 0;
  const uint64_t received = trailer.counters ? trailer.counters->received : 0;
  // A recovery of the cluster has reset the receipts.
  link.requested = std::min(link.requested, receipts.reported);
  const bool overtaken = received < link.requested;
  link.requested = std::max(link.requested, received);
  return overtaken && !SEEDED_BUG("witness-late-request-served");
}

StartHistory MessageCounts::history_for(const NodeId& node) const {
  const StartHistory& all = start_check_.history();
  const auto link = links_.find(node);
  const uint64_t known = link == links_.end() ? 0 : link->second.knows_session;
  const auto first = std::ranges::find(all, known, &SessionStart::session);
  return {first == all.end() ? all.begin() : first, all.end()};
}

}  // namespace covey
