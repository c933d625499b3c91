#include "store/crypt/cipher_choice.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/core/log.h"

namespace covey {
namespace {

// By node id in hex. The rows have no value. Earlier releases pass them on without reading them.
constexpr const char* kWithoutAesTable = "without-aes";
constexpr Duration kAnnounceWithin = std::chrono::seconds(5);

}  // namespace

CipherChoice::CipherChoice(Clock& clock, Scope& scope, ControlTables& tables,
                           const Topology& topology, Options options,
                           std::function<void(CipherKind)> use)
    : clock_(clock),
      scope_(scope),
      tables_(tables),
      topology_(topology),
      options_(options),
      use_(std::move(use)) {}

void CipherChoice::start() {
  use_(cipher_);
  tables_.on_change(kWithoutAesTable, [this](std::string_view) { follow_table(); });
  follow_table();
}

void CipherChoice::follow_table() {
  choose(*topology_.layout());
  const bool has_row = tables_.get(kWithoutAesTable, topology_.self().hex()).has_value();
  if (has_row == options_.has_aes && !scope_.stop_requested()) scope_.spawn(announce());
}

void CipherChoice::choose(const LayoutState& layout) {
  const std::vector<std::string> names = names_without_aes(layout);
  const CipherKind chosen = options_.set.value_or(names.empty() ? CipherKind::kAes256Gcm
                                                                : CipherKind::kXChaCha20Poly1305);
  if (chosen == cipher_) return;
  cipher_ = chosen;
  use_(chosen);
  log_info("encrypting new objects with {}", explain(names));
}

std::string CipherChoice::explain() const {
  return explain(names_without_aes(*topology_.layout()));
}

std::string CipherChoice::explain(const std::vector<std::string>& names) const {
  const std::string_view name = cipher_name(cipher_);
  std::string processors;
  for (const std::string& node : names) processors += (processors.empty() ? "" : ", ") + node;
  processors += names.empty()       ? "no data node or gateway is known to lack AES instructions"
                : names.size() == 1 ? " does not support AES instructions"
                                    : " do not support AES instructions";
  if (options_.set)
    return fmt::format("{}, as configured by the `encryption` setting; {}", name, processors);
  return fmt::format("{}, because {}", name, processors);
}

// This node counts for itself in any role, and before its row is written.
std::vector<std::string> CipherChoice::names_without_aes(const LayoutState& layout) const {
  std::vector<std::string> names;
  const auto add = [&](const NodeId& id, const std::string& name) {
    if (id != topology_.self() && tables_.get(kWithoutAesTable, id.hex())) names.push_back(name);
  };
  for (const Member& member : (layout.joint() ? *layout.next : layout.current).members)
    if (!member.arbiter) add(member.id, member.name);
  for (const GatewayNode& gateway : layout.gateways) add(gateway.id, gateway.name);
  std::ranges::sort(names);
  if (!options_.has_aes) names.insert(names.begin(), "this node");
  return names;
}

// The row goes when the node's disks have moved to a box with AES. One try is enough: a write that
// reaches no majority is in force here, and spreads by itself.
Task<void> CipherChoice::announce() {
  const std::string key = topology_.self().hex();
  const TimePoint deadline = clock_.after(kAnnounceWithin);
  Task<Status> write = options_.has_aes ? tables_.remove(kWithoutAesTable, key, deadline)
                                        : tables_.put(kWithoutAesTable, key, "", deadline);
  (void)co_await std::move(write);
}

}  // namespace covey
