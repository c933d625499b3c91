// Tags of objects; those of buckets are a setting (settings.cpp).
#include "base/core/limits.h"
#include "s3gw/ops/fields.h"
#include "s3gw/ops/reply.h"
#include "s3gw/ops/settings.h"
#include "s3gw/xml/shape.h"

namespace covey {

using Tags = std::map<std::string, std::string>;
static constexpr size_t kTagsOfObjectMax = 10;
static constexpr size_t kTagsOfBucketMax = 50;

static Result<Tags> read_tags(const XmlNode& set, size_t most) {
  Tags tags;
  for (const XmlNode& node : set.children) {
    const XmlNode *key = node.child("Key"), *value = node.child("Value");
    if (node.name != "Tag" || !key || !value)
      return malformed_xml("Each Tag must contain a Key and a Value.");
    if (!tags.emplace(key->text, value->text).second)
      return s3_error(S3Code::kInvalidTag, "Cannot provide multiple Tags with the same key");
  }
  TRY_STATUS(check_tags(tags, most));
  return tags;
}

Result<Tags> parse_object_tagging(std::string_view body) {
  TRY(XmlNode root, parse_xml(body));
  TRY_STATUS(check_shape(root, "Tagging(TagSet(Tag(Key Value)))"));
  const XmlNode* set = root.child("TagSet");
  if (!set) return malformed_xml("Tagging must contain a TagSet.");
  return read_tags(*set, kTagsOfObjectMax);
}

static std::string write_tagging(const Tags& tags) {
  XmlWriter xml("Tagging");
  xml.open("TagSet");
  for (const auto& [key, value] : tags) {
    xml.open("Tag");
    xml.element("Key", key);
    xml.element("Value", value);
    xml.close("Tag");
  }
  xml.close("TagSet");
  return xml.take();
}

Result<std::string> read_bucket_tags(const XmlNode& set) {
  TRY(Tags tags, read_tags(set, kTagsOfBucketMax));
  return write_tagging(tags);
}

static Task<Result<Tags>> read_tagging(Call& call) {
  CO_TRY(std::string body,
         co_await read_small_body(call.http, call.who, kXmlBodyBytesMax, call.runtime().cpu));
  if (body.empty()) co_return s3_error(S3Code::kMissingRequestBodyError);
  co_return parse_object_tagging(body);
}

ReplyTask get_object_tagging(Call& call) {
  CO_TRY(ObjectInfo info, co_await read_object_info(call));
  HttpResponse reply = xml_reply(write_tagging(info.tags));
  set_version(reply, info.version_id);
  co_return reply;
}

static ReplyTask set_object_tags(Call& call, Tags tags, int status) {
  CO_TRY(std::optional<std::string> version, read_version(call));
  CO_TRY(ObjectInfo info, co_await call.store().set_tags(call.bucket, call.key, version,
                                                         std::move(tags), call.soon()));
  HttpResponse reply = empty_reply(status);
  set_version(reply, info.version_id);
  co_return reply;
}

// Policies may ask which tags are to be set: they are read before anybody is asked.
ReplyTask put_object_tagging(Call& call) {
  CO_TRY(Tags tags, co_await read_tagging(call));
  tell_tags(call, tags);
  CO_TRY_STATUS(co_await authorize(call));
  co_return co_await set_object_tags(call, std::move(tags), 200);
}

ReplyTask delete_object_tagging(Call& call) {
  co_return co_await set_object_tags(call, Tags(), 204);
}

}  // namespace covey
