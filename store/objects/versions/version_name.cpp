#include "store/objects/versions/version_name.h"

#include <fmt/core.h>

#include <algorithm>
#include <charconv>

namespace covey {

static constexpr std::string_view kNull = "null";
static constexpr size_t kOrderDigits = 16;

std::string VersionName::text() const {
  if (null) return std::string(kNull);
  return order == 0 ? id.hex() : fmt::format("{:016x}{}", order, id.hex());
}

std::optional<VersionName> parse_version(std::string_view text) {
  VersionName name;
  name.null = text == kNull;
  if (name.null) return name;
  if (text.size() == kOrderDigits + 2 * VersionId::kSize) {
    const char* end = text.data() + kOrderDigits;
    auto [at, error] = std::from_chars(text.data(), end, name.order, 16);
    if (error != std::errc() || at != end) return std::nullopt;
    text.remove_prefix(kOrderDigits);
  }
  auto id = VersionId::from_hex(text);
  if (!id) return std::nullopt;
  name.id = *id;
  return name;
}

bool is_old_id(std::string_view text) {
  return !text.empty() && text.size() <= kOldIdBytesMax && text != kNull &&
         std::all_of(text.begin(), text.end(), [](char c) { return c > ' ' && c <= '~'; });
}

std::string shown_id(const rows::HeadRow& row) {
  return row.old_id().empty() ? name_of(row).text() : row.old_id();
}

VersionName name_of(const rows::HeadRow& row) {
  return {is_null(row), row.order(), VersionId::from_bytes(id_of(row)).value_or(VersionId{})};
}

rows::VersionMessage to_message(const VersionName& name) {
  rows::VersionMessage message;
  message.set_null(name.null);
  if (name.null) return message;
  message.set_order(name.order);
  message.set_version(std::string(name.id.view()));
  return message;
}

rows::VersionMessage message_of(const rows::HeadRow& row) {
  rows::VersionMessage message;
  message.set_order(row.order()), message.set_version(id_of(row));
  return message;
}

bool counts(const rows::HeadRow& past, const rows::HeadRow& head) {
  if (past.order() >= head.order()) return false;
  return !is_null(past) || (head.has_null() && is(past, head.null()));
}

}  // namespace covey
