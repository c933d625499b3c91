#include "features/apply/admin/marks.h"

#include <fmt/format.h>
#include <xxhash.h>

#include "proto/apply.pb.h"

namespace covey {
namespace {

constexpr const char* kMarksTable = "applied";

}  // namespace

std::string value_digest(const FileField& field, const Doc& value) {
  if (holds_secret(field, value)) return "secret";
  const std::string text = value.dump(-1, ' ', false, Doc::error_handler_t::replace);
  return fmt::format("{:016x}", XXH64(text.data(), text.size(), 0));
}

std::string ApplyMarks::row_key(std::string_view section, const std::string& name) const {
  return fmt::format("{} {} {}", file_name_, section, name);
}

std::map<std::string, ApplyMark> ApplyMarks::of(std::string_view section) const {
  const std::string prefix = row_key(section, "");
  std::map<std::string, ApplyMark> all;
  for (const auto& [key, value] : tables_.list(kMarksTable)) {
    rows::AppliedRow row;
    if (!key.starts_with(prefix) || !row.ParseFromString(value)) continue;
    all[key.substr(prefix.size())] = {
        row.created_ms(), row.made(), {row.fields().begin(), row.fields().end()}};
  }
  return all;
}

Task<Status> ApplyMarks::put(std::string_view section, const std::string& name,
                             const ApplyMark& mark, TimePoint deadline) {
  rows::AppliedRow row;
  row.set_created_ms(mark.created_ms), row.set_made(mark.made);
  row.mutable_fields()->insert(mark.fields.begin(), mark.fields.end());
  return tables_.put(kMarksTable, row_key(section, name), row.SerializeAsString(), deadline);
}

Task<Status> ApplyMarks::remove(std::string_view section, const std::string& name,
                                TimePoint deadline) {
  return tables_.remove(kMarksTable, row_key(section, name), deadline);
}

}  // namespace covey
