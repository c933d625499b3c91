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

Status check_forms_level(const Topology& topology) {
  const auto layout = topology.layout();
  if (layout && layout->level >= kFormsLevel) return {};
  return fail(ErrorCode::kInvalid,
              "this needs every node to have run this release for 10 minutes: see covey status");
}

Task<Status> ClassesApi::change(std::string verb, Json wish) {
  CO_TRY_STATUS(check_forms_level(topology_));
  if (verb == "pause" || verb == "resume")
    co_return co_await classes_.pause(verb == "pause", call_deadline(clock_));
  if (verb != "set") co_return fail(ErrorCode::kInvalid, "classes take set, pause and resume");
  CO_TRY(std::string name, storage_class_named(text_of(wish, "name")));
  Form form = classes_.form_of(name);
  if (wish.contains("coded")) form.coded = flag_of(wish, "coded");
  if (wish.contains("slow")) form.slow = flag_of(wish, "slow");
  co_return co_await classes_.set(std::move(name), form, call_deadline(clock_));
}

Task<HttpResponse> ClassesApi::answer(std::string method, std::string verb, Json wish) {
  if (method != "GET" && method != "POST")
    co_return error_reply(ErrorCode::kInvalid, "classes take GET and POST");
  if (method == "POST") {
    const Status changed = co_await change(std::move(verb), std::move(wish));
    if (!changed) co_return error_reply(changed.error());
  }
  Json json;
  json["paused"] = classes_.is_paused();
  json["copies"] = topology_.layout()->current.copies;
  for (const std::string_view name : kStorageClasses) {
    const Form form = classes_.form_of(name);
    Json& one = json["classes"].emplace_back();
    one["name"] = name, one["coded"] = form.coded, one["slow"] = form.slow;
  }
  co_return reply(200, json);
}

}  // namespace covey
