#include "admin/encryption_api.h"

#include <algorithm>

#include "admin/reply.h"
#include "proto/protocol.h"
#include "store/crypt/encryption_keys.h"
#include "store/objects/model/digest.h"

namespace covey {
namespace {

constexpr size_t kKeyBytes = 32;
// One answer of count_encrypted: the command asks again, and shows how far it is.
constexpr Duration kCountWithin = std::chrono::seconds(1);

Json encryption_key_json(const EncryptionKeys::Shown& key) {
  Json json;
  json["name"] = key.name;
  json["created_ms"] = key.created.ms;
  json["rotated_ms"] = key.rotated.ms;
  json["versions"] = key.versions;
  json["disabled"] = key.disabled;
  json["own"] = key.name == kServerKey || key.name == kDefaultKmsKey;
  if (!key.service_key.empty()) json["external"] = key.service_key;
  return json;
}

// How far the objects under older versions of a key are.
Json rewrap_json(const Rewrapper::Progress& progress) {
  Json json;
  json["running"] = progress.running;
  json["done"] = progress.done, json["left"] = progress.left;
  json["why"] = progress.why;
  json["ended_ms"] = progress.ended.ms;
  json["unused_since"] = progress.unused_since;
  return json;
}

// It becomes part of a URL.
bool is_service_key(std::string_view name) {
  constexpr size_t kBytesMax = 128;
  auto good = [](unsigned char c) { return std::isalnum(c) || c == '-' || c == '_' || c == '.'; };
  return !name.empty() && name.size() <= kBytesMax && name.front() != '.' &&
         std::all_of(name.begin(), name.end(), good);
}

}  // namespace

Task<HttpResponse> EncryptionApi::count(Json wish) {
  const std::string name = text_of(wish, "name");
  const Json from = part_of(wish, "next");
  const std::string first = text_of(from, "bucket");
  ListVersionsRequest request;
  request.key_marker = text_of(from, "key"), request.version_marker = text_of(from, "version");
  uint64_t objects = 0, bytes = 0;
  const TimePoint until = clock_.after(kCountWithin);
  auto buckets = co_await sources_.objects.buckets().all(call_deadline(clock_));
  if (!buckets) co_return error_reply(buckets.error());
  for (const BucketRef& bucket : *buckets) {
    if (bucket->name < first) continue;
    if (bucket->name != first) request.key_marker.clear(), request.version_marker.clear();
    request.bucket = OpenBucket(bucket);
    for (bool more = true; more;) {
      if (clock_.now() >= until) {
        Json json{{"objects", objects}, {"bytes", bytes}, {"done", false}};
        json["next"] = {{"bucket", bucket->name},
                        {"key", request.key_marker},
                        {"version", request.version_marker}};
        co_return reply(200, json);
      }
      ListVersionsRequest sent = request;
      auto page = co_await sources_.objects.list_versions(std::move(sent), call_deadline(clock_));
      if (page.is(ErrorCode::kNoSuchBucket)) break;
      if (!page) co_return error_reply(page.error());
      for (const ListedVersion& one : page->versions) {
        if (one.object.key_name.empty() || key_name_of(one.object.key_name) != name) continue;
        ++objects, bytes += one.object.size;
      }
      more = page->truncated;
      request.key_marker = std::move(page->next_key);
      request.version_marker = std::move(page->next_version);
    }
  }
  co_return reply(200, Json{{"objects", objects}, {"bytes", bytes}, {"done", true}});
}

Task<Status> EncryptionApi::create_external(Json wish) {
  std::string name = text_of(wish, "name"), service_key = text_of(wish, "external");
  if (!is_service_key(service_key))
    co_return fail(ErrorCode::kInvalid,
                   "'" + service_key +
                       "' is no name for a key of the key management service: it has up to 128 "
                       "letters, digits, '-', '_' and '.'; give it with --external=NAME");
  auto layout = sources_.topology.layout();
  if (!layout || layout->level < kExternalKeyLevel)
    co_return fail(ErrorCode::kNotImplemented,
                   "some nodes run a release that does not know external keys: upgrade them, then "
                   "wait ten minutes");
  co_return co_await sources_.keys.create_external(std::move(name), std::move(service_key),
                                                   call_deadline(clock_));
}

Task<HttpResponse> EncryptionApi::answer(std::string method, std::string verb, Json wish) {
  if (method == "GET" && verb == "count") co_return co_await count(std::move(wish));
  EncryptionKeys& keys = sources_.keys;
  std::string name = text_of(wish, "name");
  Status done;
  if (method == "GET") {
    done = co_await sources_.users.confirm(call_deadline(clock_));
  } else if (verb == "create" && wish.contains("external")) {
    done = co_await create_external(std::move(wish));
  } else if (verb == "create") {
    const std::string given = text_of(wish, "secret");
    auto key = base64_decode(given, kKeyBytes);
    if (!given.empty() && !key)
      co_return error_reply(ErrorCode::kInvalid,
                            "a key is 32 bytes in base64: openssl rand -base64 32");
    done = co_await keys.create(name, std::move(key).value_or(""), call_deadline(clock_));
  } else if (verb == "rotate") {
    // First: it may be refused, and looks again once the key has another version.
    if (flag_of(wish, "rewrap"))
      done = co_await sources_.rewrapper.ask(name, call_deadline(clock_));
    if (done) done = co_await keys.rotate(name, call_deadline(clock_));
  } else if (verb == "disable" || verb == "enable") {
    const bool disabled = verb == "disable";
    done = co_await keys.disable(name, disabled, call_deadline(clock_));
  } else if (verb == "delete") {
    done = co_await keys.remove(name, call_deadline(clock_));
  } else {
    done = fail(ErrorCode::kNotFound, "the admin API has no /v1/kms/" + verb);
  }
  if (!done) co_return error_reply(done.error());
  Json json = Json::array();
  for (const EncryptionKeys::Shown& key : keys.list()) {
    if (method != "GET" && key.name != name) continue;
    json.push_back(encryption_key_json(key));
    if (auto rewrap = sources_.rewrapper.progress(key.name))
      json.back()["rewrap"] = rewrap_json(*rewrap);
  }
  co_return reply(200, json);
}

}  // namespace covey
