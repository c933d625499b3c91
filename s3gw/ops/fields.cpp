#include "s3gw/ops/fields.h"

#include <algorithm>
#include <array>

#include "base/core/limits.h"
#include "s3gw/auth/auth.h"
#include "s3gw/ops/acl.h"
#include "s3gw/ops/encryption.h"
#include "s3gw/ops/text.h"
#include "store/objects/model/storage_class.h"
#include "store/objects/versions/version_name.h"

namespace covey {

static constexpr const char* kRedirectField = "x-amz-website-redirect-location";
static constexpr size_t kObjectTagsMax = 10;
static constexpr size_t kTagKeyMax = 128, kTagValueMax = 256;  // characters

Status check_storage_class(std::string_view name) {
  if (name.empty() || is_storage_class(name)) return {};
  static constexpr std::string_view kOther[] = {"GLACIER", "DEEP_ARCHIVE", "OUTPOSTS", "SNOW",
                                                "EXPRESS_ONEZONE"};
  if (std::find(std::begin(kOther), std::end(kOther), name) != std::end(kOther))
    return s3_error(S3Code::kNotImplemented,
                    "The storage class " + std::string(name) + " is not implemented.");
  return s3_error(S3Code::kInvalidStorageClass);
}

static constexpr std::string_view kLockHeaders = "x-amz-object-lock-";

// A lock that is less than what was asked for would be taken for it.
static bool is_lock_header(std::string_view name) {
  name.remove_prefix(kLockHeaders.size());
  return name == "mode" || name == "retain-until-date" || name == "legal-hold";
}

Status refuse_unsupported(const Call& call) {
  TRY_STATUS(check_encryption_headers(call));
  for (const auto& [name, value] : call.http.headers) {
    std::string_view n = name;
    if (!n.starts_with("x-amz-")) continue;
    if (n == "x-amz-storage-class") {
      TRY_STATUS(check_storage_class(value));
    }
    if (n.starts_with(kLockHeaders) && !is_lock_header(n))
      return s3_error(S3Code::kNotImplemented, "The header " + name + " is not implemented.");
    if (n == "x-amz-write-offset-bytes")
      return s3_error(S3Code::kNotImplemented, "Appending to objects is not implemented.");
  }
  return {};
}

static std::vector<std::string> read_etags(const Call& call, const std::string& name) {
  std::vector<std::string> etags;
  auto value = call.http.joined(name);
  if (!value) return etags;
  std::string_view rest = *value;
  while (!rest.empty()) {
    size_t comma = rest.find(',');
    std::string_view etag = unquote_etag(rest.substr(0, comma));
    if (!etag.empty()) etags.emplace_back(etag);
    if (comma == std::string_view::npos) break;
    rest.remove_prefix(comma + 1);
  }
  // Present but empty: matches nothing, so that it is never taken for absent.
  if (etags.empty()) etags.emplace_back("\"");
  return etags;
}

Conditions read_conditions(const Call& call, std::string_view prefix) {
  std::string p(prefix);
  Conditions c;
  c.if_match = read_etags(call, p + "if-match");
  c.if_none_match = read_etags(call, p + "if-none-match");
  if (auto date = call.header(p + "if-modified-since")) c.if_modified_since = parse_date(*date);
  if (auto date = call.header(p + "if-unmodified-since")) c.if_unmodified_since = parse_date(*date);
  return c;
}

Conditions read_write_conditions(const Call& call) {
  Conditions c;
  c.if_match = read_etags(call, "if-match");
  c.if_none_match = read_etags(call, "if-none-match");
  return c;
}

bool is_conditional(const Call& call) {
  return call.header("if-match") || call.header("if-none-match");
}

std::optional<RangeSpec> read_range(std::string_view header) {
  header = trim(header);
  if (lower(header.substr(0, 6)) != "bytes=") return std::nullopt;
  header.remove_prefix(6);
  size_t dash = header.find('-');
  if (dash == std::string_view::npos || header.find(',') != std::string_view::npos)
    return std::nullopt;
  std::string_view from = trim(header.substr(0, dash)), to = trim(header.substr(dash + 1));
  RangeSpec range;
  if (from.empty()) {
    range.suffix = parse_number(to);
    return range.suffix ? std::optional(range) : std::nullopt;
  }
  range.first = parse_number(from);
  if (!to.empty()) range.last = parse_number(to);
  bool good = range.first && (to.empty() || (range.last && *range.last >= *range.first));
  return good ? std::optional(range) : std::nullopt;
}

// Letters, digits, spaces and + - = . _ : / @. Of other alphabets every character is taken.
static bool is_tag_text(std::string_view text, size_t characters_max) {
  if (text.size() > 4 * characters_max || !is_utf8(text)) return false;
  size_t characters = 0;
  for (char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    characters += (byte & 0xc0) != 0x80;
    const bool letter = is_alnum(c);
    if (byte < 0x80 && !letter && std::string_view(" +-=._:/@").find(c) == std::string_view::npos)
      return false;
  }
  return characters <= characters_max;
}

// AWS's own.
static bool is_reserved_tag(std::string_view key) { return lower(key.substr(0, 4)) == "aws:"; }

Status check_tags(const std::map<std::string, std::string>& tags, size_t most) {
  if (tags.size() > most)
    return s3_error(S3Code::kInvalidTag,
                    "The number of tags must not exceed " + std::to_string(most) + ".");
  for (const auto& [key, value] : tags) {
    if (key.empty() || !is_tag_text(key, kTagKeyMax))
      return s3_error(S3Code::kInvalidTag, "The TagKey you have provided is invalid");
    if (!is_tag_text(value, kTagValueMax))
      return s3_error(S3Code::kInvalidTag, "The TagValue you have provided is invalid");
    if (is_reserved_tag(key))
      return s3_error(S3Code::kInvalidTag, "Your TagKey cannot be prefixed with aws:");
  }
  return {};
}

Result<std::map<std::string, std::string>> parse_tag_header(std::string_view text) {
  std::map<std::string, std::string> tags;
  while (!text.empty()) {
    std::string_view pair = take_item(text, '&');
    if (pair.empty()) continue;
    size_t equals = pair.find('=');
    auto key = form_decode(pair.substr(0, equals));
    auto value = form_decode(equals == std::string_view::npos ? "" : pair.substr(equals + 1));
    if (!key || !value)
      return s3_error(S3Code::kInvalidArgument,
                      "The header 'x-amz-tagging' shall be encoded as UTF-8 then URLEncoded URL "
                      "query parameters without tag name duplicates.");
    if (!tags.emplace(*key, *value).second)
      return s3_error(S3Code::kInvalidArgument,
                      "The header 'x-amz-tagging' shall be encoded as UTF-8 then URLEncoded URL "
                      "query parameters without tag name duplicates.");
  }
  TRY_STATUS(check_tags(tags, kObjectTagsMax));
  return tags;
}

// aws-chunked describes the transfer, not the object.
static std::string without_aws_chunked(std::string_view value) {
  std::string kept;
  while (!value.empty()) {
    std::string_view coding = trim(take_item(value, ','));
    if (coding.empty() || lower(coding) == "aws-chunked") continue;
    if (!kept.empty()) kept += ", ";
    kept += coding;
  }
  return kept;
}

bool is_kept_header(std::string_view name) {
  static constexpr std::string_view kKept[] = {
      "content-type",     "cache-control", "content-disposition", "content-encoding",
      "content-language", "expires",       kRedirectField};
  return std::find(std::begin(kKept), std::end(kKept), name) != std::end(kKept);
}

static Status check_redirect(Call& call, std::string_view to) {
  if (to.empty() || to.starts_with("/") || to.starts_with("http://") || to.starts_with("https://"))
    return {};
  return call.bad_argument(
      "The website redirect location must have a prefix of 'http://' or 'https://' or '/'.",
      kRedirectField, std::string(to));
}

Result<ObjectAttributes> read_attributes(Call& call) {
  ObjectAttributes attributes;
  attributes.owner = maker(call);
  if (!call.bucket->storage_class.empty()) attributes.storage_class = call.bucket->storage_class;
  if (std::string name = call.header_or_empty("x-amz-storage-class"); !name.empty())
    attributes.storage_class = std::move(name);
  TRY(attributes.acl, read_new_acl(call));
  size_t metadata_bytes = 0;
  for (const auto& [name, value] : call.http.headers) {
    if (name.starts_with("x-amz-meta-")) {
      std::string key = name.substr(11);
      metadata_bytes += key.size() + value.size();
      auto [it, fresh] = attributes.user_metadata.emplace(key, value);
      if (!fresh) it->second += "," + value;
    } else if (is_kept_header(name)) {
      if (name == kRedirectField) {
        TRY_STATUS(check_redirect(call, value));
      }
      std::string kept = name == "content-encoding" ? without_aws_chunked(value) : value;
      if (!kept.empty()) attributes.headers.emplace(name, kept);
    }
  }
  if (metadata_bytes > kUserMetadataBytesMax) {
    call.error_elements.emplace_back("Size", std::to_string(metadata_bytes));
    call.error_elements.emplace_back("MaxSizeAllowed", std::to_string(kUserMetadataBytesMax));
    return s3_error(S3Code::kMetadataTooLarge);
  }
  if (auto tagging = call.header("x-amz-tagging")) {
    TRY(attributes.tags, parse_tag_header(*tagging));
  }
  TRY(attributes.lock, read_lock_headers(call));
  attributes.encryption = read_encryption(call);
  return attributes;
}

Result<std::optional<std::string>> read_version(Call& call) {
  const std::string* given = call.param("versionId");
  if (!given) return std::optional<std::string>();
  if (call.has_old_id || parse_version(*given)) return std::optional<std::string>(*given);
  return call.bad_argument("Invalid version id specified", "versionId", *given);
}

Task<Result<ObjectInfo>> read_object_info(Call& call) {
  GetRequest request;
  request.bucket = call.bucket;
  request.key = call.key;
  CO_TRY(request.version, read_version(call));
  CO_TRY(GetResult got, co_await call.store().head(std::move(request), call.soon()));
  co_return std::move(got.info);
}

Result<uint32_t> read_part_number(Call& call) {
  const std::string* given = call.param("partNumber");
  if (!given) return 0u;
  auto number = parse_number(*given);
  if (number && *number >= 1 && *number <= kPartNumberMax) return static_cast<uint32_t>(*number);
  return call.bad_argument("Part number must be an integer between 1 and 10000, inclusive",
                           "partNumber", *given);
}

Result<UploadId> read_upload_id(Call& call) {
  const std::string* given = call.param("uploadId");
  auto id = given ? UploadId::from_hex(*given) : std::nullopt;
  if (!id) return fail(ErrorCode::kNoSuchUpload);
  return *id;
}

Result<size_t> read_limit(Call& call, std::string_view name, size_t most) {
  const std::string* given = call.param(name);
  if (!given || given->empty()) return most;
  auto number = parse_number(*given);
  if (!number || *number > 2147483647)
    return call.bad_argument(
        "Argument " + std::string(name) + " must be an integer between 0 and 2147483647",
        std::string(name), *given);
  return std::min<size_t>(*number, most);
}

Result<bool> read_encoding(Call& call) {
  const std::string* given = call.param("encoding-type");
  if (!given || given->empty()) return false;
  if (lower(*given) == "url") return true;
  return call.bad_argument("Invalid Encoding Method specified in Request", "encoding-type", *given);
}

std::optional<CopySource> parse_copy_source(std::string_view given) {
  CopySource source;
  size_t mark = given.rfind("?versionId=");
  if (mark != std::string_view::npos) {
    source.version = std::string(given.substr(mark + 11));
    given = given.substr(0, mark);
  }
  // As in a query a "+" is a space: AWS finds no key with a plus that is not sent as %2B.
  std::string with_spaces(given);
  std::replace(with_spaces.begin(), with_spaces.end(), '+', ' ');
  auto decoded = percent_decode(with_spaces);
  std::string_view path = decoded ? std::string_view(*decoded) : given;
  if (path.starts_with("/")) path.remove_prefix(1);
  size_t slash = path.find('/');
  if (slash == std::string_view::npos || slash == 0 || slash + 1 == path.size())
    return std::nullopt;
  source.bucket = path.substr(0, slash);
  source.key = path.substr(slash + 1);
  return source;
}

Result<CopySource> read_copy_source(Call& call) {
  const std::string_view given = call.header("x-amz-copy-source").value_or("");
  auto source = parse_copy_source(given);
  if (!source)
    return call.bad_argument(
        "Copy Source must mention the source bucket and key: "
        "sourcebucket/sourcekey",
        "x-amz-copy-source", std::string(given));
  return std::move(*source);
}

// Source: AWS, "Naming Amazon S3 objects".
bool climbs_out(std::string_view key) {
  size_t depth = 0;
  while (true) {
    size_t slash = key.find('/');
    std::string_view element = key.substr(0, slash);
    if (element == ".." && depth-- == 0) return true;
    if (element != ".." && element != ".") ++depth;
    if (slash == std::string_view::npos) return false;
    key.remove_prefix(slash + 1);
  }
}

Status check_key(Call& call, std::string_view key) {
  if (key.size() > kObjectKeyBytesMax) {
    call.error_elements.emplace_back("Size", std::to_string(key.size()));
    call.error_elements.emplace_back("MaxSizeAllowed", std::to_string(kObjectKeyBytesMax));
    return s3_error(S3Code::kKeyTooLongError);
  }
  if (!is_utf8(key) || key.find('\0') != std::string_view::npos)
    return s3_error(S3Code::kInvalidURI);
  if (key.find("..") != std::string_view::npos && climbs_out(key))
    return s3_error(S3Code::kBadRequest,
                    "The key contains \"..\" segments that lead outside the bucket.");
  return {};
}

}  // namespace covey
