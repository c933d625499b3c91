// The section class.
#include "store/erasure/classes.h"

#include "features/apply/sections/section.h"
#include "store/objects/model/storage_class.h"

namespace covey {
namespace {

LiveEntries read_classes(Inventory& inventory) {
  LiveEntries all;
  for (const std::string_view name : kStorageClasses) {
    const StorageProfile profile = inventory.sources.classes.profile_of(name);
    all[std::string(name)] = {{{"coded", profile.coded}, {"slow", profile.slow}}};
  }
  return all;
}

Task<Status> write_class(const Inventory& inventory, const EntryChange& change) {
  return inventory.sources.classes.set(change.name, {change.flag("coded"), change.flag("slow")},
                                       inventory.core.soon());
}

}  // namespace

const Section kClassSection{read_classes, nullptr, write_class};

}  // namespace covey
