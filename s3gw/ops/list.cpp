// ListObjects (version 1), ListObjectsV2 and ListObjectVersions. A page of 1,000 keys is written in
// well under 200 µs: one string, no formatting library, owners looked up once.
#include <charconv>
#include <cstring>

#include "base/core/limits.h"
#include "s3gw/ops/fields.h"
#include "s3gw/ops/list_metadata.h"
#include "s3gw/ops/reply.h"
#include "s3gw/ops/text.h"
#include "store/objects/versions/version_name.h"

namespace covey {

namespace {

// What all three listings ask and answer alike.
struct Page {
  ListRequest request;
  bool url = false;  // encoding-type=url
  ListResult found;
  std::unique_ptr<ListMetadataWriter> metadata;  // null: not requested

  std::string shown(std::string_view text) const {
    if (!url) return std::string(text);
    std::string out;
    append_url_encoded(out, text);
    return out;
  }
  size_t bytes_estimate() const {
    return 1024 + found.objects.size() * 420 + found.common_prefixes.size() * 128;
  }
};

Result<Page> read_page(Call& call) {
  Page page;
  page.request.bucket = call.bucket;
  page.request.prefix = call.param_or_empty("prefix");
  page.request.delimiter = call.param_or_empty("delimiter");
  TRY(page.request.limit, read_limit(call, "max-keys", kListKeysMax));
  TRY(page.url, read_encoding(call));
  // Version 2 does not sign this parameter, so the holder of a presigned URL could add it.
  const VerifiedSignature& signature = call.who.identity.signature;
  const bool is_v2_url =
      signature.version == 2 && signature.place == VerifiedSignature::Place::kQuery;
  page.request.with_rows = call.param_or_empty("metadata") == "true" && !is_v2_url;
  if (page.request.with_rows) page.metadata = std::make_unique<ListMetadataWriter>(call);
  return page;
}

Task<Status> fetch(Call& call, Page& page) {
  if (page.request.limit == 0) co_return Status();  // nothing asked for: nothing more either
  ListRequest request = page.request;
  CO_TRY(page.found, co_await call.store().list(std::move(request), call.soon()));
  co_return Status();
}

void append_key(std::string& out, const Page& page, std::string_view key) {
  if (page.url)
    append_url_encoded(out, key);
  else
    append_xml_escaped(out, key);
}

// Appends many short texts to room that is made once.
class RowText {
 public:
  RowText(std::string& out, size_t room) : out_(out), begin_(out.size()) {
    out_.resize(begin_ + room);
    at_ = out_.data() + begin_;
  }
  RowText(const RowText&) = delete;
  RowText& operator=(const RowText&) = delete;
  ~RowText() { out_.resize(static_cast<size_t>(at_ - out_.data())); }

  // REQUIRES: all texts together fit into the room.
  RowText& operator<<(std::string_view text) {
    std::memcpy(at_, text.data(), text.size());
    at_ += text.size();
    return *this;
  }
  RowText& operator<<(uint64_t number) {
    at_ = std::to_chars(at_, at_ + kDigitsMax, number).ptr;
    return *this;
  }
  RowText& operator<<(WallTime time) {
    put_iso8601(at_, time);
    at_ += kIso8601Size;
    return *this;
  }

  static constexpr size_t kDigitsMax = 20;

 private:
  std::string& out_;
  size_t begin_;
  char* at_;
};

// More than all elements of a row and their names need, without the values of changing length.
constexpr size_t kRowRoom = 384;

void write_details(std::string& out, const ListedObject& info) {
  RowText row(out, kRowRoom + info.etag.size() + info.checksum_algorithm.size());
  row << "<LastModified>" << info.modified << "</LastModified><ETag>&quot;" << info.etag
      << "&quot;</ETag>";
  if (!info.checksum_algorithm.empty())
    row << "<ChecksumAlgorithm>" << info.checksum_algorithm << "</ChecksumAlgorithm><ChecksumType>"
        << type_of(info.checksum_full_object) << "</ChecksumType>";
  row << "<Size>" << info.size << "</Size>";
}

// One <Contents> or <Version>.
Status write_object(XmlWriter& xml, const Page& page, const ListedObject& info,
                    std::string_view element, OwnerWriter* owners,
                    const ListedVersion* version = nullptr) {
  std::string& out = xml.text();
  RowText(out, element.size() + 8) << "<" << element << "><Key>";
  append_key(out, page, info.key);
  out.append("</Key>");
  if (version) {
    out.append("<VersionId>").append(version->version_id).append("</VersionId><IsLatest>");
    out.append(version->latest ? "true" : "false").append("</IsLatest>");
  }
  write_details(out, info);
  if (owners) owners->write(xml, "Owner", info.owner);
  if (page.metadata) {
    TRY_STATUS(page.metadata->write(xml, info, version));
  }
  const std::string_view name =
      info.storage_class.empty() ? "STANDARD" : std::string_view(info.storage_class);
  RowText(out, name.size() + element.size() + 32)
      << "<StorageClass>" << name << "</StorageClass></" << element << ">";
  return {};
}

void write_common_prefixes(XmlWriter& xml, const Page& page) {
  for (const std::string& prefix : page.found.common_prefixes) {
    xml.open("CommonPrefixes");
    xml.element("Prefix", page.shown(prefix));
    xml.close("CommonPrefixes");
  }
}

void write_head(XmlWriter& xml, const Page& page) {
  xml.element("Name", page.request.bucket->name);
  xml.element("Prefix", page.shown(page.request.prefix));
  xml.element("MaxKeys", uint64_t{page.request.limit});
  if (!page.request.delimiter.empty()) xml.element("Delimiter", page.shown(page.request.delimiter));
  if (page.url) xml.element("EncodingType", "url");
  xml.flag("IsTruncated", page.found.truncated);
}

Status write_contents(XmlWriter& xml, const Page& page, OwnerWriter* owners) {
  for (const ListedObject& info : page.found.objects) {
    TRY_STATUS(write_object(xml, page, info, "Contents", owners));
  }
  write_common_prefixes(xml, page);
  return {};
}

ReplyTask list_v1(Call& call) {
  CO_TRY(Page page, read_page(call));
  page.request.after = call.param_or_empty("marker");
  CO_TRY_STATUS(co_await fetch(call, page));
  XmlWriter xml("ListBucketResult", page.bytes_estimate());
  write_head(xml, page);
  xml.element("Marker", page.shown(page.request.after));
  // Without a delimiter the last key is the next marker, and AWS says nothing.
  if (page.found.truncated && !page.request.delimiter.empty())
    xml.element("NextMarker", page.shown(page.found.next));
  OwnerWriter owners(call.gateway.users());
  CO_TRY_STATUS(write_contents(xml, page, &owners));
  co_return xml_reply(xml.take());
}

// Opaque to clients: the hexadecimal form of the key to go on after.
Result<std::string> read_token(Call& call, const std::string& token) {
  auto after = hex_decode(token);
  if (after) return std::move(*after);
  return call.bad_argument("The continuation token provided is incorrect", "continuation-token",
                           token);
}

ReplyTask list_v2(Call& call) {
  CO_TRY(Page page, read_page(call));
  const std::string* token = call.param("continuation-token");
  const std::string* start_after = call.param("start-after");
  if (token && !token->empty()) {
    CO_TRY(page.request.after, read_token(call, *token));
  } else if (start_after) {
    page.request.after = *start_after;
  }
  const bool with_owner = lower(call.param_or_empty("fetch-owner")) == "true";
  page.request.with_owners = with_owner || page.metadata != nullptr;
  CO_TRY_STATUS(co_await fetch(call, page));
  XmlWriter xml("ListBucketResult", page.bytes_estimate());
  write_head(xml, page);
  xml.element("KeyCount", uint64_t{page.found.objects.size() + page.found.common_prefixes.size()});
  if (token) xml.element("ContinuationToken", *token);
  if (start_after) xml.element("StartAfter", page.shown(*start_after));
  if (page.found.truncated) xml.element("NextContinuationToken", hex_encode(page.found.next));
  OwnerWriter owners(call.gateway.users());
  CO_TRY_STATUS(write_contents(xml, page, with_owner ? &owners : nullptr));
  co_return xml_reply(xml.take());
}

}  // namespace

ReplyTask list_objects(Call& call) {
  if (call.param_or_empty("list-type") == "2") co_return co_await list_v2(call);
  co_return co_await list_v1(call);
}

static Status write_version(XmlWriter& xml, const Page& page, const ListedVersion& version,
                            OwnerWriter& owners) {
  if (!version.deletion)
    return write_object(xml, page, version.object, "Version", &owners, &version);
  xml.open("DeleteMarker");
  xml.element("Key", page.shown(version.object.key));
  xml.element("VersionId", version.version_id);
  xml.flag("IsLatest", version.latest);
  xml.raw_element("LastModified", iso8601(version.object.modified));
  if (!version.object.owner.empty()) owners.write(xml, "Owner", version.object.owner);
  xml.close("DeleteMarker");
  return {};
}

// In a bucket without versions, the only version of a key has the id "null". In an available bucket
// a key also has the versions that lost to concurrent writes.
ReplyTask list_object_versions(Call& call) {
  CO_TRY(Page page, read_page(call));
  ListVersionsRequest request;
  request.bucket = page.request.bucket;
  request.prefix = page.request.prefix;
  request.delimiter = page.request.delimiter;
  request.key_marker = call.param_or_empty("key-marker");
  request.version_marker = call.param_or_empty("version-id-marker");
  request.limit = page.request.limit;
  request.with_rows = page.request.with_rows;
  if (request.key_marker.empty() && !request.version_marker.empty())
    co_return call.bad_argument("A version-id marker cannot be specified without a key marker.",
                                "version-id-marker", request.version_marker);
  if (!request.version_marker.empty() && !parse_version(request.version_marker) &&
      !(call.bucket->has_old_ids && is_old_id(request.version_marker)))
    co_return call.bad_argument("Invalid version id specified", "version-id-marker",
                                request.version_marker);
  ListVersionsRequest sent = request;
  CO_TRY(ListVersionsResult found,
         co_await call.store().list_versions(std::move(sent), call.soon()));
  page.found.truncated = found.truncated;
  page.found.common_prefixes = std::move(found.common_prefixes);
  XmlWriter xml("ListVersionsResult", 1024 + found.versions.size() * 480);
  write_head(xml, page);
  xml.element("KeyMarker", page.shown(request.key_marker));
  xml.element("VersionIdMarker", request.version_marker);
  if (found.truncated) {
    xml.element("NextKeyMarker", page.shown(found.next_key));
    if (!found.next_version.empty()) xml.element("NextVersionIdMarker", found.next_version);
  }
  OwnerWriter owners(call.gateway.users());
  for (const ListedVersion& version : found.versions) {
    CO_TRY_STATUS(write_version(xml, page, version, owners));
  }
  write_common_prefixes(xml, page);
  co_return xml_reply(xml.take());
}

}  // namespace covey
