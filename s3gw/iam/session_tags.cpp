#include "s3gw/iam/session_tags.h"

#include <algorithm>
#include <set>

#include "s3gw/ops/text.h"

namespace covey {
namespace {

constexpr size_t kSessionTagsMax = 50, kKeyMax = 128, kValueMax = 256;

size_t characters(std::string_view text) {
  return static_cast<size_t>(std::count_if(text.begin(), text.end(), [](char c) {
    return (static_cast<unsigned char>(c) & 0xC0) != 0x80;
  }));
}

// Letters, digits and spaces of any language, and _.:/=+-@.
bool plain_tag(std::string_view text) {
  return std::all_of(text.begin(), text.end(), [](char c) {
    const auto byte = static_cast<unsigned char>(c);
    return byte >= 0x80 || std::isalnum(byte) ||
           std::string_view(" _.:/=+-@").find(c) != std::string_view::npos;
  });
}

std::unexpected<Error> wrong_tag(std::string message) {
  return s3_error(S3Code::kValidationError, std::move(message));
}

Status check(const SessionTags& tags) {
  if (tags.size() > kSessionTagsMax) return wrong_tag("A session can have at most 50 tags.");
  std::set<std::string> keys;
  for (const SessionTag& tag : tags) {
    const std::string key = lower(tag.key);
    if (key.empty() || characters(key) > kKeyMax || characters(tag.value) > kValueMax ||
        !plain_tag(key) || !plain_tag(tag.value) || key.starts_with("aws:"))
      return wrong_tag("\"" + tag.key +
                       "\" is not a valid session tag. The key must have 1 to 128 characters and "
                       "must not begin with aws:, the value can have at most 256, and both may "
                       "contain only letters, digits, spaces and _.:/=+-@.");
    if (!keys.insert(key).second)
      return wrong_tag("The tag " + tag.key +
                       " is specified twice. Tag keys are case-insensitive.");
  }
  return {};
}

Result<SessionTags> with_transitive(SessionTags tags, const std::vector<std::string>& transitive) {
  for (const std::string& key : transitive) {
    const auto found = std::find_if(tags.begin(), tags.end(), [&key](const SessionTag& tag) {
      return lower(tag.key) == lower(key);
    });
    if (found == tags.end())
      return wrong_tag("The tag " + key + " is marked as transitive but was not passed.");
    found->transitive = true;
  }
  TRY_STATUS(check(tags));
  return tags;
}

}  // namespace

Result<SessionTags> read_session_tags(const IamCall& call) {
  SessionTags tags;
  for (auto& [key, value] : call.pairs("Tags", "Key", "Value"))
    tags.push_back({std::move(key), std::move(value), false});
  return with_transitive(std::move(tags), call.members("TransitiveTagKeys"));
}

Result<SessionTags> read_session_tags(const Jwt& token) {
  SessionTags tags;
  for (const auto& [key, values] : token.tags) {
    if (values.size() != 1)
      return s3_error(S3Code::kInvalidIdentityToken,
                      "The token's tag " + key + " must have a single value.");
    tags.push_back({key, values.front(), false});
  }
  return with_transitive(std::move(tags), token.transitive_tags);
}

Result<SessionTags> with_inherited(SessionTags passed, const Session* caller) {
  if (!caller) return passed;
  for (const SessionTag& tag : caller->tags) {
    if (!tag.transitive) continue;
    for (const SessionTag& one : passed)
      if (lower(one.key) == lower(tag.key))
        return wrong_tag("The tag " + one.key +
                         " is inherited from the calling session and cannot be changed.");
    passed.push_back(tag);
  }
  TRY_STATUS(check(passed));
  return passed;
}

void tell_tags(RequestContext& context, const SessionTags& passed, const rows::IamRow& role) {
  auto& said = context.claims;
  said.erase("aws:tagkeys"), said.erase("sts:transitivetagkeys");
  std::erase_if(said, [](const auto& one) { return one.first.starts_with("aws:resourcetag/"); });
  for (const SessionTag& tag : passed) {
    said["aws:requesttag/" + lower(tag.key)] = {tag.value};
    said["aws:tagkeys"].push_back(tag.key);
    if (tag.transitive) said["sts:transitivetagkeys"].push_back(tag.key);
  }
  for (const auto& tag : role.tags()) said["aws:resourcetag/" + lower(tag.key())] = {tag.value()};
}

}  // namespace covey
