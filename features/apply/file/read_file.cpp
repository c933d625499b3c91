#include "features/apply/file/read_file.h"

#include <fmt/format.h>

#include <cmath>
#include <set>

#include "base/core/nearest.h"
#include "base/core/text.h"
#include "config/config.h"
#include "config/times.h"
#include "config/toml.h"
#include "report/json.h"
#include "store/policy/policy.h"

namespace covey {
namespace {

constexpr size_t kMistakesShownMax = 20;

// Letter case, and '-' for '_', make no difference.
std::string folded(std::string_view name) {
  std::string text = lower(trim(name));
  std::ranges::replace(text, '-', '_');
  return text;
}

Result<std::string> chosen(const FileField& field, std::string text) {
  if (field.choices.empty() || (text.empty() && field.default_value() == "")) return text;
  std::vector<std::string> all;
  for (std::string_view rest = field.choices; !rest.empty();) {
    all.emplace_back(take_item(rest, ' '));
    if (folded(all.back()) == folded(text)) return all.back();
  }
  return fail(ErrorCode::kInvalid,
              fmt::format("must be one of {}, not {}", joined(all), toml_text(text)));
}

// A number or a date as the user could have written it in quotes. Helm writes 30 as 30.0.
std::optional<std::string> scalar_text(const toml::node& node) {
  auto day = [](const toml::date& date) {
    return fmt::format("{:04}-{:02}-{:02}", date.year, date.month, date.day);
  };
  if (const auto* text = node.as_string()) return text->get();
  if (const auto* whole = node.as_integer()) return std::to_string(whole->get());
  if (const auto* real = node.as_floating_point(); real && std::floor(**real) == **real)
    return fmt::format("{:.0f}", **real);
  if (const auto* date = node.as_date()) return day(**date);
  if (!node.is_date_time()) return std::nullopt;
  const toml::date_time& at = **node.as_date_time();
  const int zone = at.offset ? at.offset->minutes : 0;
  return fmt::format("{}T{:02}:{:02}:{:02}.{:03}{}{:02}:{:02}", day(at.date), at.time.hour,
                     at.time.minute, at.time.second, at.time.nanosecond / 1'000'000,
                     zone < 0 ? '-' : '+', std::abs(zone) / 60, std::abs(zone) % 60);
}

Result<Doc> number_from(FieldType type, const std::string& text) {
  if (has_word("none never unlimited", lower(text))) return Doc();
  auto or_else = [](auto number, const char* what) -> Result<Doc> {
    if (!number) return fail(ErrorCode::kInvalid, what);
    return Doc(static_cast<uint64_t>(*number));
  };
  if (type == FieldType::kSize)
    return or_else(parse_size(text), R"(must be a size such as "500MB" or "10GiB", or "none")");
  if (type == FieldType::kTime) {
    const auto time = parse_time(text, true);
    return or_else(time ? std::optional(time->ms) : std::nullopt,
                   R"(must be a time such as 2027-01-31 or 2027-01-31T18:00:00Z, or "never")");
  }
  if (type == FieldType::kDuration) {
    const auto span = parse_milliseconds(text);
    if (span && span->count() == 0) return Doc();
    return or_else(span ? std::optional(span->count()) : std::nullopt,
                   R"(must be a duration such as "10s" or "30d", or "none")");
  }
  if (type == FieldType::kNumber) return or_else(parse_number(text), "must be a whole number");
  const auto bandwidth = parse_bandwidth(text);
  if (bandwidth == 0U) return Doc();
  return or_else(bandwidth, R"(must be a bandwidth such as "20Mbit" or "2MB", or "unlimited")");
}

class FileReader {
 public:
  FileReader(const std::string& file, const ResolveValue& resolve)
      : mistakes_(file), resolve_(resolve) {}

  Result<FileContents> read(const std::string& file, const std::string& text) {
    // The parser recurses for each part of a dotted key, without a limit.
    constexpr size_t kLineDotsMax = 8192;
    uint32_t line = 1, dots = 0;
    for (const char c : text) {
      if (c == '\n') ++line, dots = 0;
      if (c != '.' || ++dots <= kLineDotsMax) continue;
      mistakes_.add(
          line,
          fmt::format(
              "line contains too many '.' characters (maximum {}); split it into several lines",
              kLineDotsMax));
      return mistakes_.error();
    }
    const toml::parse_result parsed = toml::parse(text);
    if (!parsed) {
      // Not what the parser saw: it may be a secret.
      const std::string_view why = parsed.error().description();
      mistakes_.add(parsed.error().source().begin.line,
                    std::string(why.substr(0, why.find(", saw"))));
      return mistakes_.error();
    }
    FileContents contents{file};
    FileField root("", FieldType::kTable);
    root.with(file_sections()).fields.emplace_back("name", FieldType::kText);
    root.fields.emplace_back("prune", FieldType::kFlag);
    for (const FileField& section : file_sections()) contents.sections[section.name];
    for (const auto& [key, node] : parsed.table()) {
      const FileField* field = field_named(root, key, "section");
      if (!field) continue;
      if (field->name == "prune") {
        contents.prune = value(*field, node) == true;
      } else if (field->name == "name") {
        contents.name = value(*field, node);
        if (!is_word(contents.name, "-_.", 64))
          mistake(node, "name must consist of 1 to 64 letters, digits, '-', '_' or '.'");
      } else {
        read_section(*field, node, contents.sections[field->name]);
      }
    }
    if (!mistakes_.empty()) return mistakes_.error();
    return contents;
  }

 private:
  void mistake(const toml::node& node, const std::string& what) {
    mistakes_.add(node.source().begin.line, what);
  }

  const FileField* field_named(const FileField& table, const toml::key& key, const char* what) {
    const std::string name = folded(key.str());
    if (const FileField* field = table.find(name)) return field;
    std::vector<std::string> known;
    for (const FileField& field : table.fields) known.emplace_back(field.name);
    const std::string meant = nearest_name(name, known);
    mistakes_.add(key.source().begin.line,
                  fmt::format("unknown {} {}; {}", what, toml_text(std::string(key.str())),
                              meant.empty() ? "expected one of " + joined(known)
                                            : "did you mean " + meant + "?"));
    return nullptr;
  }

  void read_section(const FileField& section, const toml::node& node,
                    std::map<std::string, FileEntry>& entries) {
    auto read_entry = [&](const std::string& name, const toml::node& entry) {
      if (!entry.is_table())
        return mistake(
            entry, fmt::format("each {0} must have its own section header: [{0}{1}]", section.name,
                               section.type == FieldType::kMap ? ".NAME" : ""));
      const auto [at, is_new] = entries.try_emplace(name);
      if (!is_new) return mistake(entry, entry_title(section.name, name) + " is defined twice");
      at->second.line = entry.source().begin.line;
      read_fields(entry_fields(section), *entry.as_table(), at->second);
    };
    if (section.type != FieldType::kMap || !node.is_table()) return read_entry("", node);
    for (const auto& [key, entry] : *node.as_table()) {
      const Result<std::string> name = chosen(section, std::string(key.str()));
      if (!name)
        mistake(entry, fmt::format("{} name {}", section.name, name.error().message));
      else if (name->empty())
        mistake(entry, fmt::format("{} name must not be empty", section.name));
      else if (!is_dotted(section, *name, entry))
        read_entry(*name, entry);
    }
  }

  // [bucket.my.data] is a table within the bucket "my" for TOML.
  bool is_dotted(const FileField& section, const std::string& name, const toml::node& entry) {
    const toml::table* table = entry.as_table();
    if (!table || table->size() != 1) return false;
    const auto first = table->cbegin();
    const bool same_line = first->first.source().begin.line == entry.source().begin.line;
    if (!same_line || table->is_inline() || !first->second.is_table() ||
        entry_fields(section).find(folded(first->first.str())))
      return false;
    mistake(entry, fmt::format("a name that contains a dot must be quoted: [{}.{}]", section.name,
                               toml_text(name + "." + std::string(first->first.str()))));
    return true;
  }

  void read_fields(const FileField& table, const toml::table& given, FileEntry& entry) {
    for (const auto& [key, node] : given) {
      const FileField* field = field_named(table, key, "field");
      if (!field) continue;
      if (!entry.lines.emplace(field->name, key.source().begin.line).second)
        mistake(node, fmt::format("{} is set twice", field->name));
      entry.fields[std::string(field->name)] = value(*field, node);
    }
  }

  Doc value(const FileField& field, const toml::node& node, std::string_view name = {}) {
    if (!field.name.empty()) name = field.name;
    Result<Doc> read =
        field.type >= FieldType::kSet ? container(field, node, name) : scalar(field, node);
    if (read) return std::move(*read);
    mistake(node, fmt::format("{} {}", name, read.error().message));
    return field.default_value();
  }

  Result<Doc> nested_table(const FileField& field, const toml::node& node) {
    if (!node.is_table())
      return fail(ErrorCode::kInvalid, "requires table syntax: { name = value }");
    FileEntry entry;
    read_fields(field, *node.as_table(), entry);
    if (field.type == FieldType::kTable && entry.fields.empty()) return entry.fields;
    for (const FileField& part : field.fields)
      if ((part.rules & kRequired) != 0 && (!entry.lines.contains(part.name) ||
                                            (entry.fields[part.name] == "" && mistakes_.empty())))
        mistake(node, fmt::format("{} requires {}", field.name, part.name));
    return entry.fields;
  }

  Result<Doc> container(const FileField& field, const toml::node& node, std::string_view name) {
    if (field.type == FieldType::kTable) return nested_table(field, node);
    if (field.type == FieldType::kMap) {
      if (!node.is_table()) return fail(ErrorCode::kInvalid, "must be a table: { name = value }");
      Doc map = Doc::object();
      for (const auto& [key, part] : *node.as_table())
        map[std::string(key.str())] = value(field.fields[0], part, name);
      return map;
    }
    std::vector<const toml::node*> items;
    if (!node.is_array()) items.push_back(&node);  // one needs no brackets
    if (node.is_array())
      for (const toml::node& item : *node.as_array()) items.push_back(&item);
    Doc list = Doc::array();
    for (const toml::node* item : items) {
      if (field.type == FieldType::kTables) {
        TRY(list.emplace_back(), nested_table(field, *item));
      } else {
        if (!item->is_string())
          return fail(ErrorCode::kInvalid, R"(must be a list of strings: ["a", "b"])");
        if (!field.refers.empty() && item->as_string()->get().empty())
          return fail(ErrorCode::kInvalid, "contains an empty name");
        TRY(list.emplace_back(), chosen(field, item->as_string()->get()));
      }
    }
    return field.type == FieldType::kSet ? Doc(list.get<std::set<std::string>>()) : list;
  }

  Result<std::string> referred_text(const toml::table& reference) {
    const auto first = reference.cbegin();
    const std::string kind = reference.size() == 1 ? lower(first->first.str()) : "";
    if (!has_word("env file", kind) || !first->second.is_string())
      return fail(ErrorCode::kInvalid,
                  R"(must be a string, { env = "NAME" } or { file = "PATH" })");
    auto text = resolve_(kind + ":" + first->second.as_string()->get());
    if (!text) return fail(ErrorCode::kInvalid, "has no value: " + text.error().message);
    return text;
  }

  Result<Doc> scalar(const FileField& field, const toml::node& node) {
    std::optional<std::string> text = scalar_text(node);
    if (field.type == FieldType::kFlag) {
      if (node.is_boolean()) return Doc(**node.as_boolean());
      if (text && has_word("true false", lower(*text))) return Doc(lower(*text) == "true");
      return fail(ErrorCode::kInvalid, "must be true or false");
    }
    if (node.is_table()) {
      TRY(text, referred_text(*node.as_table()));
    } else if (field.type == FieldType::kSecret && text != "") {
      return fail(
          ErrorCode::kInvalid,
          R"(must not be written directly in the file; use { env = "NAME" } or { file = "PATH" })");
    }
    if (node.is_boolean() && has_word(field.choices, "on"))
      text = **node.as_boolean() ? "on" : "off";
    if (field.type > FieldType::kFlag) return number_from(field.type, text.value_or(""));
    if (!text) return fail(ErrorCode::kInvalid, "must be a quoted string");
    if (field.type == FieldType::kHours) {
      const auto hours = parse_hours(lower(*text));
      if (!hours)
        return fail(ErrorCode::kInvalid, R"(must be "all" or a time range such as "22:00-06:00")");
      return Doc(hours_text(hours->from_minute, hours->until_minute));
    }
    if (field.type == FieldType::kDocument && text->find('{') != std::string::npos) {
      // Before it is made compact, which would hide a name that is there twice.
      if (const auto policy = Policy::read(*text); !policy)
        return fail(ErrorCode::kInvalid, "is not a valid policy: " + policy.error().message);
      return Doc(compact_document(*text));
    }
    TRY(std::string word, chosen(field, std::move(*text)));
    return Doc(std::move(word));
  }

  Mistakes mistakes_;
  const ResolveValue& resolve_;
};

}  // namespace

std::unexpected<Error> Mistakes::error() const {
  std::vector<std::string> lines;
  for (const auto& [line, what] : all_)
    if (lines.size() < kMistakesShownMax)
      lines.push_back(fmt::format("{}:{}: {}", file_, line, what));
  if (all_.size() > lines.size())
    lines.push_back(fmt::format("{}: and {} more", file_, all_.size() - lines.size()));
  return fail(ErrorCode::kInvalidArgument, joined(lines, "\n"));
}

Result<FileContents> read_cluster_file(const std::string& file, std::string text,
                                       const ResolveValue& resolve) {
  // Texts of several lines must not differ by who saved the file.
  if (text.find('\n') == std::string::npos) std::ranges::replace(text, '\r', '\n');
  std::erase(text, '\r');
  return FileReader(file, resolve).read(file, text);
}

std::string compact_document(std::string_view text) {
  const Json document = parse_json(text);
  return document.is_object() ? dump(document) : std::string(text);
}

std::string hours_text(uint32_t from_minute, uint32_t until_minute) {
  if (from_minute == until_minute) return "";
  return fmt::format("{:02}:{:02}-{:02}:{:02}", from_minute / 60, from_minute % 60,
                     until_minute / 60, until_minute % 60);
}

}  // namespace covey
