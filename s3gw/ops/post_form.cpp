// POST Object: an upload from a browser's form, authorized by the policy the form carries.
#include <algorithm>
#include <memory>

#include "base/core/limits.h"
#include "s3gw/auth/checksum_headers.h"
#include "s3gw/auth/query_headers.h"
#include "s3gw/ops/encryption.h"
#include "s3gw/ops/fields.h"
#include "s3gw/ops/form.h"
#include "s3gw/ops/lifecycle.h"
#include "s3gw/ops/reply.h"
#include "s3gw/ops/text.h"

namespace covey {

namespace {

// The form's file as the store wants it, within the policy's content-length-range.
class FormFile : public BodySource {
 public:
  // REQUIRES: sent.algorithm.
  FormFile(FormReader& form, PostLimits limits, SentChecksum sent, Pool& cpu)
      : form_(form), limits_(limits), cpu_(cpu), sent_(sent), checksum_(sent.algorithm->digest) {}
  int64_t declared_bytes() const override { return -1; }
  void limit_read_ahead(bool on) override { form_.limit_read_ahead(on); }

  Task<Result<Blob>> next(size_t max_bytes) override {
    CO_TRY(Blob piece, co_await form_.next(max_bytes));
    if (piece.empty()) {
      if (limits_.has_range && size_ < limits_.min_bytes)
        co_return s3_error(S3Code::kEntityTooSmall);
      co_return piece;
    }
    size_ += piece.size();
    if (size_ > most()) co_return s3_error(S3Code::kEntityTooLarge);
    // Named first: GCC 12 destroys a closure built inside a co_await expression twice.
    auto update = [this, piece] {
      md5_.update(piece.view());
      checksum_.update(piece.view());
      return true;
    };
    co_await cpu_.run(std::move(update));
    co_return piece;
  }

  Task<Result<BodyDigests>> finish() override {
    BodyDigests digests;
    digests.md5 = md5_.finish();
    digests.etag = hex_encode(digests.md5);
    const std::string algorithm(sent_.algorithm->name);
    digests.checksum = {algorithm, base64_encode(checksum_.finish()), true};
    if (!sent_.value.empty() && sent_.value != digests.checksum.value)
      co_return s3_error(
          S3Code::kBadDigest,
          "The " + algorithm + " you specified did not match the calculated checksum.");
    co_return digests;
  }

  // Names the limit that the file did not keep.
  void explain(Call& call, const Error& error) const {
    auto& say = call.error_elements;
    if (is(error, S3Code::kEntityTooLarge))
      say.emplace_back("MaxSizeAllowed", std::to_string(most()));
    if (is(error, S3Code::kEntityTooSmall)) {
      say.emplace_back("ProposedSize", std::to_string(size_));
      say.emplace_back("MinSizeAllowed", std::to_string(limits_.min_bytes));
    }
  }

 private:
  uint64_t most() const {
    return limits_.has_range ? std::min<uint64_t>(limits_.max_bytes, kPutBytesMax) : kPutBytesMax;
  }

  FormReader& form_;
  PostLimits limits_;
  Pool& cpu_;
  SentChecksum sent_;
  Digest md5_{DigestKind::kMd5}, checksum_;
  uint64_t size_ = 0;
};

std::string field(const PostForm& form, const std::string& name) {
  auto it = form.fields.find(name);
  return it == form.fields.end() ? std::string() : it->second;
}

// Of who sends the form, and from where: not of the object.
constexpr std::string_view kSenderHeaders[] = {"host", "user-agent", "referer", "origin"};

// Fields take the place of the headers of a PUT.
Status fields_to_headers(Call& call, const PostForm& form, const std::string& file_type) {
  auto& headers = call.http.headers;
  std::erase_if(headers, [](const auto& header) {
    return std::find(std::begin(kSenderHeaders), std::end(kSenderHeaders), header.first) ==
           std::end(kSenderHeaders);
  });
  for (const auto& [name, value] : form.fields) {
    if (name == "acl") headers.emplace_back("x-amz-acl", value);
    if (name.starts_with("x-amz-") || is_kept_header(name)) headers.emplace_back(name, value);
  }
  if (field(form, "content-type").empty() && !file_type.empty())
    headers.emplace_back("content-type", file_type);
  for (const auto& [name, value] : headers) {
    TRY_STATUS(check_as_header(name, value));
  }
  return {};
}

std::string substitute_file_name(std::string key, const std::string& name) {
  static constexpr std::string_view kVariable = "${filename}";
  size_t slash = name.find_last_of("/\\");
  std::string base = slash == std::string::npos ? name : name.substr(slash + 1);
  size_t at = key.find(kVariable);
  if (at != std::string::npos) key.replace(at, kVariable.size(), base);
  return key;
}

std::string object_url(const Call& call, const std::string& key) {
  std::string url = call.http.tls ? "https://" : "http://";
  url += call.header_or_empty("host") + "/";
  if (call.path != "/") url += call.bucket_name + "/";  // else the host names the bucket
  append_url_encoded(url, key);
  return url;
}

HttpResponse answer_form(Call& call, const PostForm& form, const std::string& key,
                         const ObjectInfo& made) {
  std::string redirect = field(form, "success_action_redirect");
  if (redirect.empty()) redirect = field(form, "redirect");
  HttpResponse reply = empty_reply(204);
  if (!redirect.empty() && !has_control(redirect) && redirect.find("://") != std::string::npos) {
    reply.status = 303;
    redirect += redirect.find('?') == std::string::npos ? "?bucket=" : "&bucket=";
    redirect += aws_uri_encode(call.bucket_name, false) + "&key=" + aws_uri_encode(key, false) +
                "&etag=" + aws_uri_encode(quoted_etag(made.etag), false);
    reply.set("Location", redirect);
  } else if (std::string status = field(form, "success_action_status"); status == "201") {
    XmlWriter xml;
    xml.open("PostResponse");
    xml.element("Location", object_url(call, key));
    xml.element("Bucket", call.bucket_name);
    xml.element("Key", key);
    xml.element("ETag", quoted_etag(made.etag));
    xml.close("PostResponse");
    reply = xml_reply(xml.take());
    reply.status = 201;
  } else if (status == "200") {
    reply.status = 200;
  }
  if (reply.status != 303) reply.set("Location", object_url(call, key));
  set_checksum_headers(reply, made.checksum);
  set_encryption_headers(call, made.encryption, reply);
  set_made_version(reply, made);
  set_expiration_header(call, made, reply);
  reply.set("ETag", quoted_etag(made.etag));
  return reply;
}

}  // namespace

static Task<Result<PostForm>> read_form(Call& call, FormReader& reader, std::string& file_type) {
  CO_TRY(FormReader::Head head, co_await reader.read_head());
  PostForm form;
  form.fields = std::move(head.fields);
  form.bucket = call.bucket_name;
  if (!head.has_file)
    co_return s3_error(S3Code::kInvalidArgument,
                       "POST requires exactly one file upload per request.");
  if (!form.fields.contains("key") || form.fields["key"].empty())
    co_return call.bad_argument(
        "Bucket POST must contain a field named 'key'.  If it is specified, "
        "please check the order of the fields.",
        "key", "");
  form.fields["key"] = substitute_file_name(form.fields["key"], head.file_name);
  if (form.fields["key"].empty())
    co_return call.bad_argument("The key is empty because the uploaded file has no name.", "key",
                                "");
  file_type = head.file_type;
  co_return form;
}

// The sender, the key and what a PUT would have as headers are known now.
static Task<Status> open_for_form(Call& call, const PostForm& form) {
  call.asker = asker_of(call);
  std::map<std::string, std::string> tags;
  if (std::string tagging = field(form, "tagging"); !tagging.empty()) {
    CO_TRY(tags, parse_object_tagging(tagging));
  }
  tell_tags(call, std::move(tags));
  co_return co_await authorize(call);
}

ReplyTask post_object(Call& call) {
  if (!lower(call.header_or_empty("content-type")).starts_with("multipart/form-data"))
    co_return fail(ErrorCode::kPreconditionFailed, {},
                   "Bucket POST must be of the enclosure-type multipart/form-data");
  FormReader reader(*call.http.body, call.header("content-type").value_or(""));
  std::string file_type;
  CO_TRY(PostForm form, co_await read_form(call, reader, file_type));
  const AuthSettings settings = auth_settings(call);
  auto known = authenticate_post(form, call.gateway.users(), settings, call.wall_now());
  if (!known && rests_on_keys(known.error())) {
    CO_TRY_STATUS(co_await call.gateway.users().confirm(call.runtime().clock.after(kConfirmKeys)));
    known = authenticate_post(form, call.gateway.users(), settings, call.wall_now());
  }
  CO_TRY(call.who.identity, std::move(known));
  CO_TRY(PostLimits limits, check_post_policy(form, call.wall_now()));
  const std::string key = field(form, "key");
  CO_TRY_STATUS(check_key(call, key));
  call.key = key;
  CO_TRY_STATUS(fields_to_headers(call, form, file_type));
  CO_TRY_STATUS(co_await open_for_form(call, form));
  CO_TRY_STATUS(refuse_unsupported(call));
  PutRequest request;
  request.bucket = call.bucket;
  request.bucket.set_cause(Cause::kForm);
  request.key = key;
  CO_TRY(request.attributes, read_attributes(call));
  request.attributes.tags = call.asker->context.tags;
  CO_TRY(request.client_key, read_client_key(call));
  CO_TRY(SentChecksum sent, read_body_checksum(call.http));
  if (!sent.algorithm) sent.algorithm = find_checksum_algorithm(kDefaultChecksum);
  FormFile file(reader, limits, std::move(sent), call.runtime().cpu);
  auto made = co_await call.store().put(std::move(request), file, call.long_after());
  if (!made) {
    file.explain(call, made.error());
    co_return std::unexpected<Error>(std::move(made).error());
  }
  CO_TRY_STATUS(co_await reader.drain());
  co_return answer_form(call, form, key, *made);
}

}  // namespace covey
