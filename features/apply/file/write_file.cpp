#include "features/apply/file/write_file.h"

#include <fmt/format.h>

#include "base/core/text.h"
#include "config/config.h"
#include "report/json.h"
#include "s3gw/ops/text.h"

namespace covey {
namespace {

std::string key_text(const std::string& name) {
  return is_word(name, "-_") ? name : toml_text(name);
}

// With the largest unit that loses nothing. The units are sorted, and the last one is 1.
std::string with_unit(uint64_t number,
                      std::initializer_list<std::pair<const char*, uint64_t>> units) {
  const auto* unit = units.begin();
  while (unit->second > 1 && (number == 0 || number % unit->second != 0)) ++unit;
  return fmt::format("\"{}{}\"", number / unit->second, unit->first);
}

std::string number_text(FieldType type, const Doc& value) {
  if (value.is_null()) return type == FieldType::kTime ? "\"never\"" : "\"none\"";
  const uint64_t number = value;
  if (type == FieldType::kNumber) return std::to_string(number);
  if (type == FieldType::kTime) {
    const std::string time = iso8601_ms({static_cast<int64_t>(number)});
    return time.ends_with(".000Z") ? time.substr(0, time.size() - 5) + "Z" : time;
  }
  if (type == FieldType::kDuration)
    return with_unit(number,
                     {{"d", 86'400'000}, {"h", 3'600'000}, {"m", 60'000}, {"s", 1000}, {"ms", 1}});
  if (type == FieldType::kBandwidth)
    return with_unit(number * 8, {{"Mbit", 1'000'000}, {"kbit", 1000}, {"bit", 1}});
  return with_unit(number, {{"TiB", 1ULL << 40},
                            {"TB", 1'000'000'000'000},
                            {"GiB", 1 << 30},
                            {"GB", 1'000'000'000},
                            {"MiB", 1 << 20},
                            {"MB", 1'000'000},
                            {"KiB", 1 << 10},
                            {"B", 1}});
}

// Documents and lists of tables get several lines.
std::string long_value_text(const FileField& field, const Doc& value) {
  if (field.type == FieldType::kTables && !value.empty()) {
    std::string text = "[\n";
    for (const Doc& table : value) text += "  " + value_text(field, table) + ",\n";
    return text + "]";
  }
  if (field.type != FieldType::kDocument) return value_text(field, value);
  const Json document = parse_json(value.get<std::string>());
  const std::string text = document.dump(2, ' ', true, Json::error_handler_t::replace);
  if (!document.is_object() || text.find(std::string(3, '\'')) != std::string::npos)
    return value_text(field, value);
  return fmt::format("{0}\n{1}\n{0}", std::string(3, '\''), text);
}

}  // namespace

std::string value_text(const FileField& field, const Doc& value) {
  if (value.is_string()) return toml_text(value);
  if (value.is_boolean()) return value == true ? "true" : "false";
  if (!value.is_structured()) return number_text(field.type, value);
  std::vector<std::string> parts;
  if (value.is_array()) {
    for (const Doc& item : value) parts.push_back(value_text(field, item));
    return "[" + joined(parts) + "]";
  }
  if (field.type == FieldType::kMap) {
    for (const auto& [name, part] : value.items())
      parts.push_back(key_text(name) + " = " + value_text(field.fields[0], part));
  } else {
    for (const FileField& part : field.fields)
      if (const auto at = value.find(part.name); at != value.end())
        parts.push_back(fmt::format("{} = {}", part.name, value_text(part, *at)));
  }
  return parts.empty() ? "{}" : "{ " + joined(parts) + " }";
}

void write_entry(const FileField& section, const std::string& name, const Doc& fields,
                 const std::string& secrets_in, api::ExportedFile& out) {
  out.text += fmt::format("\n[{}{}]\n", section.name, name.empty() ? "" : "." + key_text(name));
  for (const FileField& field : entry_fields(section).fields) {
    const auto value = fields.find(field.name);
    if (value == fields.end()) continue;
    if (holds_secret(field, *value) && secrets_in.empty()) {
      out.text += fmt::format(
          "# {} is set but omitted; to export it, run: covey export --secrets DIR\n", field.name);
    } else if (holds_secret(field, *value)) {
      std::string path = fmt::format("{}/{}.", secrets_in, section.name);
      for (const char c : name)
        path += is_word({&c, 1}, "-_") ? std::string(1, c) : fmt::format("%{:02X}", uint8_t(c));
      path += fmt::format("{}{}", name.empty() ? "" : ".", field.name);
      out.files[path] = *value;
      out.text += fmt::format("{} = {{ file = {} }}\n", field.name, toml_text(path));
    } else if (field.type == FieldType::kMap && !value->empty()) {
      for (const auto& [key, part] : value->items())
        out.text += fmt::format("{}.{} = {}\n", field.name, key_text(key),
                                long_value_text(field.fields[0], part));
    } else {
      out.text += fmt::format("{} = {}\n", field.name, long_value_text(field, *value));
    }
  }
}

}  // namespace covey
