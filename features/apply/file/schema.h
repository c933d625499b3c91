// The sections and fields of a cluster file. Reading, writing and comparing all follow this table.
#pragma once

#include <functional>
#include <nlohmann/json.hpp>
#include <string>
#include <string_view>
#include <vector>

namespace covey {

// A value of the file or of the cluster. Its members are sorted, so equal values compare equal.
using Doc = nlohmann::json;

enum class FieldType : uint8_t {
  kText,
  kSecret,    // text that never stands in the file itself
  kAddress,   // text that may hold a secret
  kDocument,  // a policy as compact JSON, or the name of a ready-made one
  kHours,     // "22:00-06:00"; empty: all day
  kFlag,
  // Numbers, or null for "none".
  kNumber,
  kSize,
  kDuration,   // in milliseconds
  kTime,       // in milliseconds since 1970
  kBandwidth,  // in bytes a second
  kSet,        // sorted texts
  kList,       // texts in their order
  kTable,      // with `fields`
  kTables,
  kMap,  // from any name to a value like `fields[0]`
};

enum FieldRule : uint8_t {
  kRequired = 1,      // to create the entry, or in every table
  kFixed = 2,         // it cannot be changed
  kAtCreation = 4,    // an entry that exists keeps its own
  kNeverPruned = 8,   // it stays when the file no longer names it
  kAlwaysInXml = 16,  // S3's document has it also with its default
};

struct FileField {
  FileField(std::string_view field_name, FieldType field_type, unsigned field_rules = 0)
      : name(field_name), type(field_type), rules(field_rules) {}
  FileField& refers_to(std::string_view section) { return refers = section, *this; }
  FileField& one_of(std::string words) { return choices = std::move(words), *this; }
  FileField& in_xml(std::string_view path) { return xml = path, *this; }
  FileField& given_to(std::string_view field) { return secret_of = field, *this; }
  FileField& by_default(Doc value) { return preset = std::move(value), *this; }
  FileField& with(std::vector<FileField> parts) { return fields = std::move(parts), *this; }

  Doc default_value() const;
  const FileField* find(std::string_view part) const;

  std::string_view name;
  FieldType type;
  unsigned rules;
  std::string_view refers;     // its texts, or a map's keys, name entries of this section
  std::string choices;         // for these texts or keys. Of a flag: S3's words for off and on
  std::string_view xml;        // its elements in S3's document: "Expiration/Days"
  std::string_view secret_of;  // when that field changes, the file has to give this one again
  Doc preset;
  std::vector<FileField> fields;
};

// The sections in the order in which they are applied. Each is a map of tables; a section that is
// one table has one entry, whose name is empty.
const std::vector<FileField>& file_sections();
const FileField& file_section(std::string_view name);  // REQUIRES: there is one
inline const FileField& entry_fields(const FileField& section) {
  return section.type == FieldType::kMap ? section.fields[0] : section;
}

// Calls `visit` for each entry that the value names.
void visit_references(const FileField& field, const Doc& value,
                      const std::function<void(std::string_view, const std::string&)>& visit);
// Whether the value must not be printed.
bool holds_secret(const FileField& field, const Doc& value);
// "bucket photos", "sso".
std::string entry_title(std::string_view section, const std::string& name);

}  // namespace covey
