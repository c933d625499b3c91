#include "store/erasure/classes.h"

#include "store/objects/model/storage_class.h"

namespace covey {
namespace {

constexpr char kClassTable[] = "storage-classes";  // a class's name -> the words of its profile
constexpr char kClassPausedRow[] = "paused";       // no class is called so

}  // namespace

StorageProfile StorageClasses::profile_of(std::string_view name) const {
  const std::string words = tables_.get(kClassTable, name.empty() ? "STANDARD" : name).value_or("");
  return {words.find("coded") != words.npos, words.find("slow") != words.npos};
}

bool StorageClasses::is_set(std::string_view name) const {
  return tables_.get(kClassTable, name).has_value();
}

StorageProfile StorageClasses::of_any() const {
  StorageProfile any;
  for (const std::string_view name : kStorageClasses) {
    const StorageProfile profile = profile_of(name);
    any.coded = any.coded || profile.coded, any.slow = any.slow || profile.slow;
  }
  return any;
}

bool StorageClasses::is_paused() const {
  return tables_.get(kClassTable, kClassPausedRow) == "yes";
}

void StorageClasses::on_change(std::function<void()> watcher) {
  tables_.on_change(kClassTable, [watcher = std::move(watcher)](std::string_view) { watcher(); });
}

Task<Status> StorageClasses::set(std::string name, StorageProfile profile, TimePoint deadline) {
  std::string words =
      std::string(profile.coded ? "coded" : "copies") + (profile.slow ? " slow" : "");
  return tables_.put(kClassTable, std::move(name), std::move(words), deadline);
}

Task<Status> StorageClasses::pause(bool paused, TimePoint deadline) {
  return tables_.put(kClassTable, kClassPausedRow, paused ? "yes" : "no", deadline);
}

}  // namespace covey
