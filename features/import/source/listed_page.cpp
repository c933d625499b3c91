#include "features/import/source/listed_page.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/core/limits.h"
#include "features/import/source/old_headers.h"
#include "remote/plain_listing.h"
#include "s3gw/auth/auth.h"
#include "s3gw/auth/sigv4.h"
#include "s3gw/ops/fields.h"
#include "s3gw/ops/text.h"
#include "store/objects/imported/imported_versions.h"

namespace covey {
namespace {

constexpr size_t kDetailDigits = 32;
constexpr size_t kOldEtagBytesMax = 256;

// `items` is "<name>value</name>" for each, in an order that changes from one answer to the next.
std::string digest_of_items(std::string_view items) {
  std::vector<std::string_view> sorted;
  while (!items.empty()) {
    const size_t end = std::min(items.find('>', items.find("</")), items.size() - 1) + 1;
    sorted.push_back(items.substr(0, end));
    items.remove_prefix(end);
  }
  std::ranges::sort(sorted);
  std::string all;
  for (const std::string_view item : sorted) all += item;
  std::string digest = sigv4::sha256_hex(all).substr(0, kDetailDigits);
  if (lower(all).find("<x-amz-server-side-encryption-customer-algorithm>") != std::string::npos)
    digest += kClientKeyDetail;
  return digest;
}

// MinIO makes an element of each name of metadata, even where XML does not allow that name. So the
// content of each such `element` is replaced by its digest before the parser sees it. The result
// of `keep` for that content follows the element.
std::string with_digests(std::string_view answer, std::string_view element,
                         std::string (*keep)(std::string_view)) {
  const std::string open = fmt::format("<{}>", element), close = fmt::format("</{}>", element);
  std::string out;
  for (;;) {
    const size_t begin = answer.find(open), end = answer.find(close, begin);
    if (end == std::string_view::npos) return out.append(answer);
    const size_t inside = begin + open.size();
    const std::string_view content = answer.substr(inside, end - inside);
    out.append(answer.substr(0, inside)) += digest_of_items(content) + close + keep(content);
    answer.remove_prefix(end + close.size());
  }
}

std::string keep_tags(std::string_view tags) {
  return fmt::format("<x-amz-tagging>{}</x-amz-tagging>", tags);
}

std::string keep_lock(std::string_view items) {
  const std::string names = lower(items);
  std::string kept;
  for (const char* part : {"mode", "retain-until-date", "legal-hold"}) {
    const std::string open = fmt::format("<x-amz-object-lock-{}>", part);
    const size_t begin = names.find(open);
    if (begin == std::string::npos) continue;
    const std::string_view rest = items.substr(begin + open.size());
    kept += fmt::format("{}{}</{}", open, rest.substr(0, rest.find('<')), open.substr(1));
  }
  return kept;
}

// The kept elements are named like the headers of a HEAD, so that one reader serves both.
std::string listed_tags_and_lock(const XmlNode& entry) {
  S3Reply reply;
  for (const XmlNode& child : entry.children)
    if (child.name.starts_with("x-amz-")) reply.headers.emplace_back(child.name, child.text);
  const Result<rows::HeadRow> row = row_of_old_headers(reply, "", true);
  return row ? tags_and_lock_hash(*row) : std::string();
}

Result<OldEntry> read_entry(const XmlNode& list, const XmlNode& entry) {
  OldEntry listed;
  listed.key = listed_key(list, entry);
  listed.latest = entry.name == "Contents" || entry.value("IsLatest") == "true";
  listed.garbled =
      list.value("EncodingType") != "url" && listed.key.find("\xef\xbf\xbd") != std::string::npos;
  OldVersion& version = listed.version;
  version.deletion = entry.name == "DeleteMarker";
  if (entry.value("VersionId") != "null") version.id = entry.value("VersionId");
  const std::optional<WallTime> modified = parse_exact_date(entry.value("LastModified"));
  const std::optional<uint64_t> size = parse_number(entry.value("Size"));
  if (listed.key.empty() || !modified || (!size && !version.deletion))
    return fail(ErrorCode::kInvalid,
                "the source store listed an object without a key, date or size");
  version.modified = *modified;
  if (version.deletion) return listed;
  version.size = *size;
  version.etag = unquote_etag(entry.value("ETag"));
  version.storage_class = entry.value("StorageClass");
  if (!entry.child("UserMetadata")) return listed;
  version.details = fmt::format("{} {}", entry.value("UserTags"), entry.value("UserMetadata"));
  version.tags_and_lock = listed_tags_and_lock(entry);
  return listed;
}

// MinIO's marker is a key and a tag.
std::string key_in_marker(const std::string& marker) {
  return marker.substr(0, marker.ends_with(']') ? marker.rfind("[minio_cache:") : marker.npos);
}

// Stores differ in whether they encode NextKeyMarker as they encode keys, and no answer says which
// it is. So the right reading is the one that names a key of the page. A wrong one would skip keys.
void read_key_marker(const XmlNode& list, std::string_view sent, ListedPage& page) {
  XmlNode as_entry;
  if (const XmlNode* marker = list.child("NextKeyMarker"))
    as_entry.children.emplace_back(*marker).name = "Key";
  const std::string decoded = listed_key(list, as_entry);
  std::string readings[] = {decoded, as_entry.children.empty() ? "" : as_entry.children[0].text};
  std::ranges::sort(readings);
  for (const std::string& reading : readings)
    if (std::ranges::count(page.entries, key_in_marker(reading), &OldEntry::key) > 0)
      page.next = reading;
  if (page.next.empty() && key_in_marker(decoded) != decoded) page.next = decoded;
  // The marker lies behind the entries. The last key, or else the lower reading, skips nothing.
  if (page.next.empty())
    for (const OldEntry& entry : page.entries)
      if (entry.key > sent) page.next = std::max(page.next, entry.key);
  for (const std::string& reading : readings)
    if (page.next.empty() && reading > sent) page.next = reading;
  page.last = key_in_marker(page.next);
}

std::string why_key_is_refused(const std::string& key, const std::vector<OldEntry>& entries) {
  if (key.size() > kObjectKeyBytesMax)
    return fmt::format("the key is longer than {} bytes; rename it in the source store",
                       kObjectKeyBytesMax);
  if (!is_utf8(key) || key.find('\0') != std::string::npos)
    return "the key is not valid UTF-8 text; rename it in the source store";
  if (climbs_out(key))
    return "the key has \"..\" components that lead outside the bucket; rename it in the source "
           "store";
  if (entries.size() > kOldVersionsMax)
    return fmt::format("the key has more than {} versions; delete some in the source store",
                       kOldVersionsMax);
  for (const OldEntry& entry : entries) {
    if (entry.garbled)
      return "the source store does not list this key correctly; rename it in the source store";
    if (entry.version.id.size() > kOldIdBytesMax || entry.version.etag.size() > kOldEtagBytesMax)
      return "a version ID or ETag is too long";
  }
  return {};
}

// Some stores list all versions, and then all delete markers. Only the dates tell how they lie
// between each other.
void interleave(std::vector<OldEntry>& entries) {
  if (entries.empty()) return;
  const auto is_of_first_kind = [kind = entries.front().version.deletion](const OldEntry& e) {
    return e.version.deletion == kind;
  };
  if (!std::is_partitioned(entries.begin(), entries.end(), is_of_first_kind)) return;
  const auto middle = std::partition_point(entries.begin(), entries.end(), is_of_first_kind);
  std::vector<OldEntry> merged;
  for (auto a = entries.begin(), b = middle; a != middle || b != entries.end();) {
    const bool takes_b = a == middle || (b != entries.end() && !a->latest &&
                                         (b->latest || a->version.modified < b->version.modified));
    merged.push_back(std::move(takes_b ? *b++ : *a++));
  }
  entries = std::move(merged);
}

}  // namespace

std::optional<WallTime> parse_exact_date(std::string_view text) {
  std::optional<WallTime> date = parse_date(text);
  const size_t dot = text.find('.');
  if (!date || dot == std::string_view::npos) return date;
  int64_t weight = 100;
  for (const char digit : text.substr(dot + 1, 3)) {
    if (digit < '0' || digit > '9') break;
    date->ms += (digit - '0') * weight;
    weight /= 10;
  }
  return date;
}

Result<ListedPage> read_listed_page(std::string_view answer, bool versions,
                                    std::string_view marker) {
  const std::string text =
      with_digests(with_digests(answer, "UserMetadata", keep_lock), "UserTags", keep_tags);
  if (text.size() > kXmlBodyBytesMax)
    return fail(ErrorCode::kTooLarge, "a page of the source store's listing is too large");
  const Result<XmlNode> list = parse_store_xml(trim_space(text));
  // Some stores have their own name for the root, but an error or a web page never has this.
  if (!list || !list->child("IsTruncated"))
    return fail(ErrorCode::kUnavailable,
                "the source store's response is not an S3 listing; check the address and port");
  if (versions && list->child("Contents"))
    return fail(ErrorCode::kNotImplemented, "the source store does not support listing versions");
  ListedPage page;
  page.more = list->value("IsTruncated") == "true";
  page.next_version = list->value("NextVersionIdMarker");
  for (const XmlNode& entry : list->children) {
    if (entry.name != "Contents" && entry.name != "Version" && entry.name != "DeleteMarker")
      continue;
    TRY(OldEntry listed, read_entry(*list, entry));
    page.entries.push_back(std::move(listed));
  }
  if (versions) read_key_marker(*list, marker, page);
  if (!versions) page.next = next_token(*list);
  return page;
}

OldKey old_key_of(std::string key, std::vector<OldEntry> entries, bool interleaved) {
  OldKey made;
  if (!entries.empty()) made.refused = why_key_is_refused(key, entries);
  made.key = std::move(key);
  if (!made.refused.empty()) return made;
  if (!interleaved) interleave(entries);
  const auto latest = std::ranges::find(entries, true, &OldEntry::latest);
  if (latest != entries.end()) std::rotate(entries.begin(), latest, latest + 1);
  for (OldEntry& entry : entries) made.versions.push_back(std::move(entry.version));
  return made;
}

}  // namespace covey
