#include "admin/classes_api.h"

#include <fmt/format.h>

#include "gossip/ring/arbiters.h"
#include "gossip/ring/columns.h"
#include "proto/protocol.h"
#include "store/objects/model/storage_class.h"

namespace covey {

Result<std::string> storage_class_named(std::string name) {
  for (char& c : name)
    c = c == '-' ? '_' : static_cast<char>(std::toupper(static_cast<unsigned char>(c)));
  if (is_storage_class(name)) return name;
  return fail(ErrorCode::kInvalid, fmt::format("unknown storage class; valid classes are {}",
                                               fmt::join(kStorageClasses, ", ")));
}

Status check_erasure_level(const Topology& topology) {
  const auto layout = topology.layout();
  if (layout && layout->level >= kErasureLevel) return {};
  return fail(ErrorCode::kInvalid,
              "this feature becomes available 10 minutes after all nodes are upgraded to this "
              "release; see `covey status`");
}

ClassesApi::ClassesApi(AdminRegistry& admin, const AdminCore& core, StorageClasses& classes)
    : core_(core), classes_(classes) {
  admin.on(api::kListClasses, &ClassesApi::list, this);
  admin.on(api::kSetClass, &ClassesApi::set, this);
  admin.on(api::kPauseClasses, &ClassesApi::pause, this, true);
  admin.on(api::kResumeClasses, &ClassesApi::pause, this, false);
}

api::ClassList ClassesApi::list() const {
  api::ClassList all{.paused = classes_.is_paused(),
                     .copies = core_.topology.layout()->current.copies};
  all.has_arbiter = block_copies(core_.topology.layout()->current) < all.copies;
  all.code = code_of(core_.topology.layout()->current) == ErasureCode::kWide ? "3+2" : "2+1";
  for (const std::string_view name : kStorageClasses) {
    const StorageProfile profile = classes_.profile_of(name);
    all.classes.push_back({std::string(name), profile.coded, profile.slow});
  }
  return all;
}

Task<Result<api::ClassList>> ClassesApi::set(api::ClassChange request) {
  CO_TRY_STATUS(check_erasure_level(core_.topology));
  CO_TRY(std::string name, storage_class_named(request.name));
  StorageProfile profile = classes_.profile_of(name);
  profile.coded = request.coded.value_or(profile.coded);
  profile.slow = request.slow.value_or(profile.slow);
  CO_TRY_STATUS(co_await classes_.set(std::move(name), profile, core_.soon()));
  co_return list();
}

Task<Result<api::ClassList>> ClassesApi::pause(bool paused) {
  CO_TRY_STATUS(check_erasure_level(core_.topology));
  CO_TRY_STATUS(co_await classes_.pause(paused, core_.soon()));
  co_return list();
}

}  // namespace covey
