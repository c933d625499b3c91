#include "admin/classes_api.h"

#include <fmt/format.h>

#include "admin/reply.h"
#include "proto/protocol.h"
#include "store/objects/model/storage_class.h"

namespace covey {

Result<std::string> storage_class_named(std::string name) {
  for (char& c : name)
    c = c == '-' ? '_' : static_cast<char>(std::toupper(static_cast<unsigned char>(c)));
  if (is_storage_class(name)) return name;
  return fail(ErrorCode::kInvalid, fmt::format("there is no such storage class; there are {}",
                                               fmt::join(kStorageClasses, ", ")));
}

Status check_erasure_level(const Topology& topology) {
  const auto layout = topology.layout();
  if (layout && layout->level >= kErasureLevel) return {};
  return fail(ErrorCode::kInvalid,
              "this needs every node to have run this release for 10 minutes: see covey status");
}

Task<Status> ClassesApi::change(std::string verb, Json wanted) {
  CO_TRY_STATUS(check_erasure_level(topology_));
  if (verb == "pause" || verb == "resume")
    co_return co_await classes_.pause(verb == "pause", call_deadline(clock_));
  if (verb != "set") co_return fail(ErrorCode::kInvalid, "classes take set, pause and resume");
  CO_TRY(std::string name, storage_class_named(text_of(wanted, "name")));
  StorageProfile profile = classes_.profile_of(name);
  if (wanted.contains("coded")) profile.coded = flag_of(wanted, "coded");
  if (wanted.contains("slow")) profile.slow = flag_of(wanted, "slow");
  co_return co_await classes_.set(std::move(name), profile, call_deadline(clock_));
}

Task<HttpResponse> ClassesApi::answer(std::string method, std::string verb, Json wanted) {
  if (method != "GET" && method != "POST")
    co_return error_reply(ErrorCode::kInvalid, "classes take GET and POST");
  if (method == "POST") {
    const Status changed = co_await change(std::move(verb), std::move(wanted));
    if (!changed) co_return error_reply(changed.error());
  }
  Json json;
  json["paused"] = classes_.is_paused();
  json["copies"] = topology_.layout()->current.copies;
  for (const std::string_view name : kStorageClasses) {
    const StorageProfile profile = classes_.profile_of(name);
    Json& one = json["classes"].emplace_back();
    one["name"] = name, one["coded"] = profile.coded, one["slow"] = profile.slow;
  }
  co_return reply(200, json);
}

}  // namespace covey
