#include "features/bulk/s3/entry_rules.h"

#include "base/core/limits.h"
#include "features/bulk/tar/content_types.h"
#include "s3gw/ops/encryption.h"
#include "s3gw/ops/fields.h"
#include "s3gw/ops/text.h"

namespace covey {
namespace {

bool controls_extraction(const std::string& name) {
  return name == "x-amz-meta-snowball-auto-extract" ||
         name.starts_with("x-amz-meta-minio-snowball-");
}

// Clients send these by default, or derive them from the name of the archive.
bool is_archive_type(std::string_view content_type) {
  std::string type = lower(trim(take_item(content_type, ';')));
  type.erase(0, type.find('/') + 1);
  if (type.starts_with("x-")) type.erase(0, 2);
  return type.empty() ||
         has_word(
             "octet-stream www-form-urlencoded tar gtar ustar gtar-compressed compressed-tar "
             "compressed tgz gzip bzip bzip2 bzip-compressed-tar bzip2-compressed-tar zstd "
             "zstd-compressed-tar lz4 lz4-compressed-tar snappy-framed",
             type);
}

bool describes_archive(const std::pair<std::string, std::string>& header) {
  const auto& [name, value] = header;
  return (name == "content-type" && is_archive_type(value)) || name == "content-encoding" ||
         controls_extraction(name);
}

// Removes empty and "." segments and resolves "..", because sync tools skip keys that have them.
// A ".." that leads above the start is kept.
std::string normalized_path(std::string_view path) {
  std::vector<std::string> segments;
  while (!path.empty()) {
    const std::string_view segment = take_item(path, '/');
    if (segment == ".." && !segments.empty() && segments.back() != "..")
      segments.pop_back();
    else if (!segment.empty() && segment != ".")
      segments.emplace_back(segment);
  }
  return joined(segments, "/");
}

// Other headers could change what policies see of the sender, such as the user agent.
bool may_describe_entry(const std::string& name) {
  return name.starts_with("x-amz-meta-") || is_kept_header(name) || name == "x-amz-tagging" ||
         name == "x-amz-storage-class";
}

Status add_entry_headers(const TarEntry& entry, HttpRequest& http) {
  size_t bytes = 0;
  for (const auto& [record, value] : entry.records) {
    if (record == "minio.versionId")
      return s3_error(S3Code::kNotImplemented, "An archive entry cannot specify a version ID.");
    if (!record.starts_with(kPaxHeaderPrefix)) continue;
    const std::string name = lower(record.substr(kPaxHeaderPrefix.size()));
    if (controls_extraction(name)) continue;
    bytes += name.size() + value.size();
    if (bytes > kHttpHeaderBytesMax || http.headers.size() > kHttpHeadersMax)
      return s3_error(S3Code::kMetadataTooLarge);
    if (!is_header_name(name) || has_control(value))
      return s3_error(S3Code::kInvalidArgument, "An archive entry has an invalid header.");
    if (may_describe_entry(name)) {
      std::erase_if(http.headers, [&name](const auto& header) { return header.first == name; });
      http.headers.emplace_back(name, trim(value));
    } else if (name.starts_with("x-amz-")) {
      return s3_error(S3Code::kNotImplemented, "An archive entry cannot specify the header " +
                                                   name + ". Set it on the request instead.");
    }
  }
  return {};
}

Task<Result<OpenBucket>> open_for_entry(Call& call, const std::string& key) {
  return open_bucket(call, {.asks = questions_of(call, key, {}), .bucket = call.bucket_name});
}

}  // namespace

Task<Result<EntryRules>> EntryRules::of(Call& call) {
  const Identity& sender = call.who.identity;
  if (sender.anonymous) {
    CO_TRY_STATUS(co_await authorize(call));
  } else if (sender.signature.place != VerifiedSignature::Place::kHeader) {
    co_return s3_error(
        S3Code::kAccessDenied,
        "A presigned URL is valid for only one key, so it cannot be used to extract an archive.");
  }
  auto option = [&call](const std::string& name) {
    return call.header_or_empty("x-amz-meta-minio-snowball-" + name);
  };
  EntryRules rules(call);
  rules.ignores_directories_ = lower(option("ignore-dirs")) == "true";
  rules.ignores_errors_ = lower(option("ignore-errors")) == "true";
  rules.prefix_ = normalized_path(option("prefix"));
  if (!rules.prefix_.empty()) rules.prefix_ += '/';
  std::erase_if(call.http.headers, describes_archive);
  CO_TRY(rules.shared_.attributes, read_attributes(call));
  CO_TRY(rules.shared_.client_key, read_client_key(call));
  rules.shared_.conditions = read_write_conditions(call);
  co_return rules;
}

std::string EntryRules::key_of(const TarEntry& entry) const {
  const std::string name = normalized_path(entry.name);
  const bool is_directory = entry.kind == TarEntry::Kind::kDirectory;
  if (name.empty() || (is_directory && ignores_directories_)) return {};
  return concat({prefix_, name, is_directory ? "/" : ""});
}

Task<Result<PutRequest>> EntryRules::authorize_entry(const TarEntry& entry, std::string key) const {
  PutRequest request = shared_;
  if (key.empty()) co_return s3_error(S3Code::kInvalidArgument, "An archive entry has no name.");
  if (concat({"/", key, "/"}).find("/../") != std::string::npos)
    co_return s3_error(S3Code::kInvalidArgument,
                       "An archive entry name must not contain a '..' component.");
  if (entry.records.empty()) {
    CO_TRY(request.bucket, co_await open_for_entry(*call_, key));
  } else {
    HttpRequest http = call_->http;
    CO_TRY_STATUS(add_entry_headers(entry, http));
    Call put{call_->gateway, http,        call_->request_id, {}, call_->bucket_name, key, {},
             call_->who,     call_->route};
    put.asker = asker_of(put);
    CO_TRY(put.bucket, co_await open_for_entry(put, key));
    CO_TRY_STATUS(check_storage_class(put.header_or_empty("x-amz-storage-class")));
    CO_TRY(request.attributes, read_attributes(put));
    request.bucket = std::move(put.bucket);
  }
  const Status valid = check_key(*call_, key);
  call_->error_elements.clear();  // they would accumulate over skipped entries
  if (!valid && is(valid.error(), S3Code::kInvalidURI))
    co_return s3_error(S3Code::kInvalidArgument,
                       "A key must be valid UTF-8 and must not contain NUL characters.");
  CO_TRY_STATUS(valid);
  if (entry.kind == TarEntry::Kind::kHardLink)
    co_return s3_error(
        S3Code::kInvalidArgument,
        "Hard links are not supported. Create the archive with tar --hard-dereference.");
  if (const std::string_view type = content_type_of(key, ""); !type.empty())
    request.attributes.headers.emplace("content-type", type);  // unless it has one
  request.key = std::move(key);
  co_return request;
}

// A denial or a failure of the cluster is never hidden behind a success.
bool EntryRules::ignores(const Error& error) const {
  if (!ignores_errors_) return false;
  const int status = describe(answer_of(error, true)).status;
  return status == 400 || status == 412 || status == 501;
}

}  // namespace covey
