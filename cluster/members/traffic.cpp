#include "cluster/members/traffic.h"

#include <fmt/format.h>

namespace covey {
namespace {

constexpr uint32_t kFirstMonth = 56 * 12;  // of 2026: no right clock shows less
constexpr uint64_t kLossSegmentsMin = 200, kLossSegmentsMax = 20'000;

}  // namespace

uint32_t Traffic::month_of(WallTime time) {
  const std::chrono::sys_time<std::chrono::milliseconds> at{std::chrono::milliseconds(time.ms)};
  const std::chrono::year_month_day day(std::chrono::floor<std::chrono::days>(at));
  return static_cast<uint32_t>(std::max(0, int(day.year()) - 1970)) * 12 + unsigned(day.month()) -
         1;
}

std::string Traffic::month_text(uint32_t month) {
  return fmt::format("{}-{:02}", 1970 + month / 12, month % 12 + 1);
}

void Traffic::count(WallTime now, const std::vector<TcpCounters>& connections,
                    const std::map<Address, NodeId>& dialled,
                    const std::vector<MemberView>& members) {
  // A box without a clock may start in the last month, or in 1970. That begins no new month.
  if (const uint32_t month = month_of(now);
      month > month_ || (month + 1 < month_ && month >= kFirstMonth)) {
    month_ = month;
    for (auto& [node, line] : lines_) line.month_bytes = 0;
  }
  const auto before = std::exchange(connections_, {});
  for (const TcpCounters& one : connections) {
    const auto known = before.find(one.id);
    const auto owner = dialled.find(one.peer);
    if (known == before.end() && owner == dialled.end()) continue;
    const auto [node, last] =
        known != before.end() ? known->second : std::pair(owner->second, TcpCounters());
    connections_[one.id] = {node, one};
    if (one.bytes < last.bytes || one.segments < last.segments) continue;  // a counter has wrapped
    Line& line = lines_[node];
    line.month_bytes += one.bytes - last.bytes;
    counted_bytes_ += one.bytes - last.bytes;
    line.segments += one.segments - last.segments;
    line.retransmitted += one.retransmitted - last.retransmitted;
    while (line.segments > kLossSegmentsMax) line.segments /= 2, line.retransmitted /= 2;
  }
  for (const MemberView& member : members) {
    if (member.datagram_bytes == 0) continue;
    Line& line = lines_[member.id];
    line.month_bytes +=
        member.datagram_bytes - std::min(line.datagram_bytes, member.datagram_bytes);
    line.datagram_bytes = member.datagram_bytes;
  }
}

uint64_t Traffic::month_bytes(const NodeId& node) const {
  const auto found = lines_.find(node);
  return found == lines_.end() ? 0 : found->second.month_bytes;
}

std::optional<double> Traffic::loss(const NodeId& node) const {
  const auto found = lines_.find(node);
  if (found == lines_.end() || found->second.segments < kLossSegmentsMin) return std::nullopt;
  const Line& line = found->second;
  return std::min(1.0,
                  static_cast<double>(line.retransmitted) / static_cast<double>(line.segments));
}

std::string Traffic::encode() const {
  std::string stored;
  Writer writer(stored);
  writer.u32(month_);
  for (const auto& [node, line] : lines_)
    if (line.month_bytes > 0) writer.raw(node.view()), writer.u64(line.month_bytes);
  return stored;
}

void Traffic::decode(std::string_view stored) {
  Reader reader(stored);
  month_ = reader.u32();
  while (reader.ok() && !reader.done()) {
    const auto node = NodeId::from_bytes(reader.raw(NodeId::kSize));
    const uint64_t bytes = reader.u64();
    if (node && reader.ok()) lines_[NodeId{*node}].month_bytes = bytes;
  }
}

bool TrafficSaves::is_due(TimePoint now, uint64_t sequence, uint64_t counted_bytes) {
  const bool in_use = std::exchange(sequence_, sequence) != sequence;
  const bool heavy = counted_bytes - bytes_before_hour_ >= kHeavyBytes;
  if (now - hour_began_ >= kEvery) hour_began_ = now, bytes_before_hour_ = counted_bytes;
  if (now - saved_ < kEvery || !(in_use || heavy)) return false;
  saved_ = hour_began_ = now, bytes_before_hour_ = counted_bytes;
  return true;
}

}  // namespace covey
