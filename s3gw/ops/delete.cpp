// DeleteObject and DeleteObjects.
#include <memory>

#include "base/core/limits.h"
#include "s3gw/ops/acl.h"
#include "s3gw/ops/deeds.h"
#include "s3gw/ops/fields.h"
#include "s3gw/ops/lock.h"
#include "s3gw/ops/reply.h"
#include "s3gw/ops/text.h"
#include "s3gw/xml/shape.h"
#include "store/objects/versions/version_name.h"

namespace covey {

// Between sites each takes two round trips, however many are under way.
static constexpr size_t kDeletesInFlight = 256;

// A version that never was is as gone as one deleted now.
static Task<Result<DeleteResult>> remove_object(Call& call, DeleteRequest request) {
  DeleteResult gone;
  gone.version_id = request.version.value_or("");
  auto done = co_await call.store().remove(std::move(request), call.soon());
  if (done.is(ErrorCode::kNoSuchVersion)) co_return gone;
  if (!done) co_return std::unexpected<Error>(explain_lock(std::move(done).error()));
  if (done->version_id.empty()) done->version_id = std::move(gone.version_id);
  co_return done;
}

// For the logs: what a deletion removed or added. Empty in a bucket without versions.
static std::string describe_deletion(const DeleteResult& done, bool names_version) {
  if (done.version_id.empty()) return {};
  if (!done.deletion) return "version " + done.version_id;
  return (names_version ? "delete marker " : "new delete marker ") + done.version_id;
}

ReplyTask delete_object(Call& call) {
  DeleteRequest request;
  request.bucket = call.bucket;
  request.key = call.key;
  CO_TRY(request.version, read_version(call));
  request.conditions.if_match = read_conditions(call, "").if_match;
  if (auto date = call.header("x-amz-if-match-last-modified-time")) {
    request.conditions.if_match_last_modified = parse_date(*date);
    if (!request.conditions.if_match_last_modified)
      co_return call.bad_argument("The specified last modified time is not valid.",
                                  "x-amz-if-match-last-modified-time", std::string(*date));
  }
  if (auto size = call.header("x-amz-if-match-size")) {
    request.conditions.if_match_size = parse_number(*size);
    if (!request.conditions.if_match_size)
      co_return call.bad_argument("The specified size is not valid.", "x-amz-if-match-size",
                                  std::string(*size));
  }
  request.owner = maker(call);
  request.bypass = may_bypass(call, request.key);
  const bool names_version = request.version.has_value();
  CO_TRY(DeleteResult done, co_await remove_object(call, std::move(request)));
  call.log_reason = describe_deletion(done, names_version);
  HttpResponse reply = empty_reply(204);
  set_version(reply, done.version_id);
  if (done.deletion) reply.set("x-amz-delete-marker", "true");
  co_return reply;
}

// ---- DeleteObjects: up to 1,000 keys in one request; each succeeds or fails by itself.

struct DeleteItem {
  DeleteRequest request;
  DeleteResult done;
  std::optional<Error> error;
};

static Result<DeleteItem> read_item(Call& call, const XmlNode& node) {
  const XmlNode* key = node.child("Key");
  if (!key || key->text.empty()) return malformed_xml("Each Object must contain a Key.");
  DeleteItem item;
  item.request.key = key->text;
  if (key->text.size() > kObjectKeyBytesMax)
    item.error = s3_error(S3Code::kKeyTooLongError).error();
  if (std::string version(node.value("VersionId")); !version.empty()) {
    if (!parse_version(version) && !call.bucket->has_old_ids)
      item.error = s3_error(S3Code::kNoSuchVersion).error();
    item.request.version = std::move(version);
  }
  if (node.child("ETag"))
    item.request.conditions.if_match.emplace_back(unquote_etag(node.value("ETag")));
  if (node.child("LastModifiedTime")) {
    auto date = parse_date(node.value("LastModifiedTime"));
    if (!date) return malformed_xml("LastModifiedTime must be a date and time.");
    item.request.conditions.if_match_last_modified = date;
  }
  if (node.child("Size")) {
    auto size = parse_number(node.value("Size"));
    if (!size) return malformed_xml("Size must be a whole number.");
    item.request.conditions.if_match_size = size;
  }
  return item;
}

static Result<std::vector<DeleteItem>> read_items(Call& call, const XmlNode& root) {
  TRY_STATUS(check_shape(root, "Delete(*)"));
  std::vector<DeleteItem> items;
  for (const XmlNode& node : root.children) {
    if (node.name != "Object") continue;
    if (items.size() == kDeleteObjectsMax)
      return malformed_xml("Delete must not contain more than 1000 Object elements.");
    TRY(DeleteItem item, read_item(call, node));
    items.push_back(std::move(item));
  }
  if (items.empty()) return malformed_xml("Delete must contain at least one Object.");
  return items;
}

// Each key is a right of its own, and says by itself what it must match.
static Task<Result<OpenBucket>> open_for(Call& call, const DeleteRequest& request) {
  const auto& etags = request.conditions.if_match;
  AccessRequest wish;
  wish.asks = questions_of(call, request.key, request.version,
                           etags.empty() || etags.front() == "*" ? "" : "<ETag>");
  if (!etags.empty()) wish.asker = asker_with_etag(call, etags.front());
  co_return co_await open_state(call, call.bucket.state(), std::move(wish));
}

// One of several workers that share `next`.
static Task<void> delete_some(Call& call, std::vector<DeleteItem>& items, size_t& next) {
  while (next < items.size()) {
    DeleteItem& item = items[next++];
    if (item.error) continue;
    auto allowed = co_await open_for(call, item.request);
    if (!allowed) {
      item.error = std::move(allowed).error();
      continue;
    }
    DeleteRequest request = item.request;
    request.bucket = std::move(*allowed);
    request.owner = maker(call);
    request.bypass = may_bypass(call, request.key);
    auto done = co_await remove_object(call, std::move(request));
    if (done) {
      item.done = std::move(*done);
    } else {
      item.error = std::move(done).error();
    }
  }
}

static void write_outcome(XmlWriter& xml, const DeleteItem& item, bool quiet) {
  if (!item.error) {
    if (quiet) return;
    xml.open("Deleted");
    xml.element("Key", item.request.key);
    if (item.request.version) xml.element("VersionId", *item.request.version);
    if (item.done.deletion) {
      xml.flag("DeleteMarker", true);
      xml.element("DeleteMarkerVersionId", item.done.version_id);
    }
    xml.close("Deleted");
    return;
  }
  S3Code answer = answer_of(*item.error, !item.request.conditions.empty());
  xml.open("Error");
  xml.element("Key", item.request.key);
  if (item.request.version) xml.element("VersionId", *item.request.version);
  xml.element("Code", describe(answer).name);
  xml.element("Message", client_message(*item.error, answer));
  xml.close("Error");
}

ReplyTask delete_objects(Call& call) {
  CO_TRY_STATUS(check_terms(call, *call.bucket));
  CO_TRY(std::string body,
         co_await read_small_body(call.http, call.who, kXmlBodyBytesMax, call.runtime().cpu));
  if (body.empty()) co_return s3_error(S3Code::kMissingRequestBodyError);
  CO_TRY(XmlNode root, parse_xml(body));
  CO_TRY(std::vector<DeleteItem> items, read_items(call, root));
  {
    Scope scope;
    size_t next = 0;
    for (size_t i = 0; i < kDeletesInFlight && next < items.size(); ++i)
      scope.spawn(delete_some(call, items, next));
    co_await scope.join();
  }
  bool quiet = lower(root.value("Quiet")) == "true";
  XmlWriter xml("DeleteResult", 256 + items.size() * 96);
  for (const DeleteItem& item : items) write_outcome(xml, item, quiet);
  for (DeleteItem& item : items) {
    ObjectDeed deed;
    deed.bucket = call.bucket, deed.key = std::move(item.request.key);
    deed.reason = describe_deletion(item.done, item.request.version.has_value());
    deed.version_id = std::move(item.done.version_id);
    if (item.error) deed.error = &*item.error;
    tell_deed(call, std::move(deed));
  }
  co_return xml_reply(xml.take());
}

}  // namespace covey
