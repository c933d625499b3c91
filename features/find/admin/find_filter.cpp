#include "features/find/admin/find_filter.h"

#include <fnmatch.h>

#include <algorithm>
#include <clocale>

#include "base/core/text.h"
#include "features/find/admin/decoded_words.h"
#include "s3gw/ops/encoded_words.h"
#include "store/objects/model/storage_class.h"

namespace covey {
namespace {

bool matches_pattern(const std::string& pattern, std::string_view text) {
  if (pattern.find_first_of("*?[\\") == std::string::npos) return pattern == text;
  // `?` stands for a character, not a byte.
  static const locale_t utf8 = ::newlocale(LC_CTYPE_MASK, "C.UTF-8", nullptr);
  const locale_t previous = ::uselocale(utf8);
  const bool matches = ::fnmatch(pattern.c_str(), std::string(text).c_str(), 0) == 0;
  ::uselocale(previous);
  return matches;
}

}  // namespace

Result<std::vector<FindFilter::Field>> FindFilter::parse_fields(
    const std::vector<std::string>& texts) {
  std::vector<Field> fields;
  for (const std::string& text : texts) {
    const size_t equals = text.find('=');
    fields.push_back(
        {text.substr(0, equals), equals == std::string::npos ? "*" : text.substr(equals + 1)});
    if (fields.back().name.empty())
      return fail(ErrorCode::kInvalid,
                  "invalid value for --meta or --tag: expected NAME=PATTERN or NAME");
  }
  return fields;
}

Result<FindFilter> FindFilter::of(const api::FindRequest& request) {
  if (!request.storage_class.empty() && !is_storage_class(request.storage_class))
    return fail(
        ErrorCode::kInvalid,
        "invalid value for --class: expected a storage class such as STANDARD or STANDARD_IA");
  if (request.name.find('/') != std::string::npos)
    return fail(ErrorCode::kInvalid,
                "--name matches only the part of the key after the last slash; use --path to match "
                "the whole key");
  FindFilter filter;
  filter.request_ = &request;
  TRY(filter.metadata_, parse_fields(request.metadata));
  TRY(filter.tags_, parse_fields(request.tags));
  constexpr std::string_view kHeaderPrefix = "x-amz-meta-";
  for (Field& field : filter.metadata_) {
    field.name = lower(field.name);
    if (field.name.starts_with(kHeaderPrefix)) field.name.erase(0, kHeaderPrefix.size());
  }
  return filter;
}

bool FindFilter::matches(const ListedObject& object, bool is_delete_marker) const {
  const api::FindRequest& want = *request_;
  if (is_delete_marker && (want.smaller || !want.storage_class.empty())) return false;
  const std::string_view key = object.key;
  return (!want.larger || object.size > *want.larger) &&
         (!want.smaller || object.size < *want.smaller) &&
         (!want.newer_ms || object.modified.ms >= *want.newer_ms) &&
         (!want.older_ms || object.modified.ms < *want.older_ms) &&
         (want.storage_class.empty() || class_of(object) == want.storage_class) &&
         (want.name.empty() || matches_pattern(want.name, key.substr(key.rfind('/') + 1))) &&
         (want.path.empty() || matches_pattern(want.path, key));
}

bool FindFilter::Field::is_in(const ListedDetails::Fields& fields) const {
  return std::ranges::any_of(fields, [this](const auto& field) {
    // Encoding first also converts a value that was sent in ISO 8859-1.
    return field.first == name &&
           (matches_pattern(pattern, field.second) ||
            matches_pattern(pattern, decoded_words(encoded_words(field.second))));
  });
}

bool FindFilter::matches(const ListedDetails& details) const {
  auto in_metadata = [&](const Field& field) {
    return field.is_in(details.user_metadata) || field.is_in(details.headers);
  };
  auto in_tags = [&](const Field& field) { return field.is_in(details.tags); };
  return std::ranges::all_of(metadata_, in_metadata) && std::ranges::all_of(tags_, in_tags);
}

}  // namespace covey
