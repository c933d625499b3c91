// The section layout.
#include "features/apply/sections/section.h"

namespace covey {
namespace {

LiveEntries read_layout_section(Inventory& inventory) {
  const auto state = inventory.core.topology.layout();
  LiveEntries all;
  all[""].fields = {{"tolerate", (state->next ? *state->next : state->current).tolerance}};
  return all;
}

// The members are checked when the change is made, because some of them may not have joined yet.
Status check_layout_section(const Inventory&, const Doc&, EntryChange& change) {
  if (change.number("tolerate") == 1 || change.number("tolerate") == 2) return {};
  return wrong_field("tolerate", "tolerate must be 1 or 2");
}

// A file that asks for less redundancy accepts the plan's warnings, as --yes does.
Task<Status> write_layout_section(const Inventory& inventory, const EntryChange& change) {
  const uint64_t tolerate = change.number("tolerate");
  api::LayoutEdit request{.accepted = tolerate == 1, .tolerate = tolerate};
  return outcome_of(inventory.admin.ask(api::kApplyLayout, std::move(request)));
}

}  // namespace

const Section kLayoutSection{read_layout_section, check_layout_section, write_layout_section};

}  // namespace covey
