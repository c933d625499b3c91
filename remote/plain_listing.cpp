#include "remote/plain_listing.h"

#include <algorithm>
#include <charconv>

#include "remote/s3_answer.h"
#include "s3gw/auth/auth.h"

namespace covey {
namespace {

// A store may give pages without objects while it passes delete markers.
constexpr size_t kEmptyPagesMax = 1000;

// While a document is parsed, this noncharacter (U+FDD0) and a letter stand for a control
// character, and with a digit for one of kLastCharacters. Twice it stands for itself.
constexpr std::string_view kMask = "\xef\xb7\x90";
constexpr std::string_view kLastCharacters[] = {"\xef\xbf\xbe", "\xef\xbf\xbf"};  // U+FFFE, U+FFFF

bool is_forbidden_in_xml(unsigned code) {
  return (code < ' ' && code != '\t' && code != '\n' && code != '\r') || code == 0xfffe ||
         code == 0xffff;
}

// The character at the start of `text`, which may be a numeric reference, and its length there.
std::pair<unsigned, size_t> first_character(std::string_view text) {
  if (text.starts_with("&#")) {
    const bool hex = text.starts_with("&#x");
    const char* end = text.data() + text.size();
    unsigned code = 0;
    const auto [stop, error] = std::from_chars(text.data() + 2 + hex, end, code, hex ? 16 : 10);
    if (error == std::errc() && stop != end && *stop == ';')
      return {code, static_cast<size_t>(stop + 1 - text.data())};
  }
  for (const unsigned last : {0U, 1U})
    if (text.starts_with(kLastCharacters[last]))
      return {0xfffe + last, kLastCharacters[last].size()};
  return {static_cast<uint8_t>(text[0]), 1};
}

std::string mask_controls(std::string_view text) {
  std::string masked;
  while (!text.empty()) {
    const auto [code, bytes] = first_character(text);
    if (text.starts_with(kMask)) masked += kMask;
    if (is_forbidden_in_xml(code)) {
      masked.append(kMask) += static_cast<char>(code < ' ' ? '`' + code : '0' + code - 0xfffe);
    } else {
      masked += text.substr(0, bytes);
    }
    text.remove_prefix(bytes);
  }
  return masked;
}

void unmask_controls(XmlNode& node) {
  std::string& text = node.text;
  for (size_t at = 0; (at = text.find(kMask, at)) != std::string::npos; ++at) {
    text.erase(at, kMask.size());
    if (at == text.size() || text[at] == kMask[0]) continue;
    if (text[at] == '0' || text[at] == '1')
      text.replace(at, 1, kLastCharacters[text[at] - '0']);
    else
      text[at] = static_cast<char>(text[at] - '`');
  }
  for (XmlNode& child : node.children) unmask_controls(child);
}

}  // namespace

Result<XmlNode> parse_store_xml(std::string_view text) {
  Result<XmlNode> document = parse_xml(text);
  if (document) return document;
  document = parse_xml(mask_controls(text));
  if (document) unmask_controls(*document);
  return document;
}

std::string next_token(const XmlNode& list) {
  const XmlNode* token = list.child("NextContinuationToken");
  return token ? token->text : std::string();
}

Task<Result<XmlNode>> ask_document(S3Client& client, S3Call call, const char* root) {
  CO_TRY(S3Reply reply, co_await client.call(std::move(call)));
  // A store that needs long for its answer sends white space first.
  reply.body = std::string(trim_space(reply.body));
  Result<XmlNode> document = parse_store_xml(reply.body);
  if (document && document->name == root) co_return document;
  if (document && document->name == "Error") co_return std::unexpected(error_of_answer(reply));
  co_return fail(ErrorCode::kUnavailable,
                 "the remote store did not return a valid S3 response; check the address and port");
}

std::string listed_key(const XmlNode& list, const XmlNode& entry) {
  const XmlNode* key = entry.child("Key");
  if (!key) return {};
  if (list.value("EncodingType") != "url") return key->text;
  std::string encoded = key->text;
  std::ranges::replace(encoded, '+', ' ');
  return percent_decode(encoded).value_or(key->text);
}

uint64_t listed_number(const XmlNode& entry, std::string_view name) {
  const std::string_view text = entry.value(name);
  uint64_t number = 0;
  std::from_chars(text.data(), text.data() + text.size(), number);
  return number;
}

Task<Result<ListingThere>> list_there(S3Client& client, std::string bucket, std::string after,
                                      size_t limit) {
  std::string token;
  for (size_t page = 0; page < kEmptyPagesMax; ++page) {
    S3Call call;
    call.bucket = bucket;
    call.query.emplace_back("list-type", "2");
    call.query.emplace_back("encoding-type", "url");
    call.query.emplace_back("max-keys", std::to_string(limit));
    if (!after.empty()) call.query.emplace_back("start-after", after);
    if (!token.empty()) call.query.emplace_back("continuation-token", token);
    CO_TRY(const XmlNode list, co_await ask_document(client, std::move(call), "ListBucketResult"));
    ListingThere listing;
    listing.more = list.value("IsTruncated") == "true";
    for (const XmlNode& entry : list.children) {
      if (entry.name != "Contents") continue;
      std::string key = listed_key(list, entry);
      if (key <= (listing.objects.empty() ? after : listing.objects.back().key))
        co_return fail(ErrorCode::kNotImplemented,
                       "the remote store does not list objects in key order, so Covey cannot "
                       "compare the two stores; use a tool such as `rclone check`");
      listing.objects.push_back(
          {std::move(key), listed_number(entry, "Size"), std::string(entry.value("ETag"))});
    }
    if (!listing.more || !listing.objects.empty()) co_return listing;
    token = next_token(list);
    if (token.empty()) break;
  }
  co_return fail(ErrorCode::kUnavailable,
                 "the remote store returned an empty listing that is marked as truncated");
}

}  // namespace covey
