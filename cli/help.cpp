#include "cli/help.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/core/nearest.h"
#include "base/core/text.h"
#include "cli/screen.h"
#include "cli/terminal_text.h"
#include "report/json.h"

namespace covey {
namespace {

constexpr size_t kHelpNameColumnsMax = 26;

// What other tools call the same thing. Of each line, the first word that the group has is meant.
constexpr std::string_view kSameWords[] = {"list ls",
                                           "create add new make mb mk put",
                                           "delete remove rm del rb drop",
                                           "show status info get stat describe",
                                           "disable off pause stop",
                                           "enable on resume start"};

using HelpRows = std::vector<std::pair<std::string, std::string>>;

std::string help_section(const std::string& heading, const HelpRows& rows, size_t columns,
                         size_t indent = 0) {
  if (rows.empty()) return {};
  for (const auto& [name, help] : rows)
    if (name.size() + 4 <= kHelpNameColumnsMax) indent = std::max(indent, name.size() + 4);
  std::string out = "\n" + heading + ":\n";
  for (const auto& [name, help] : rows) {
    const bool fits = name.size() + 4 <= indent;
    out += "  " + name + (fits ? "" : "\n") +
           std::string(fits ? indent - name.size() - 2 : indent, ' ');
    out += wrapped(help, indent, columns);
  }
  return out;
}

std::string command_sections(const CommandText& group, size_t columns) {
  std::vector<std::string> topics;
  size_t indent = 0;
  // In the order of their last commands, so that `help` does not put its own topic first.
  for (const CommandText& one : group.commands) {
    std::erase(topics, one.topic), topics.push_back(one.topic);
    indent = std::max(indent, one.name.size() + 4);
  }
  std::string out;
  for (const std::string& topic : topics) {
    HelpRows rows;
    for (const CommandText& one : group.commands)
      if (one.topic == topic) rows.emplace_back(one.name, one.help);
    out += help_section(topic, rows, columns, indent);
  }
  return out;
}

Json command_json(const CommandText& command) {
  Json json{{"name", command.name}, {"help", command.help}};
  json["options"] = json["commands"] = Json::array();
  for (const OptionText& one : command.options)
    json["options"].push_back({{"names", one.names},
                               {"value", one.value},
                               {"help", one.help},
                               {"required", one.required}});
  for (const CommandText& one : command.commands) json["commands"].push_back(command_json(one));
  return json;
}

// The command of the group that is called so, or that other tools call so.
std::string command_for(const CommandText& group, const std::string& word) {
  auto has = [&group](std::string_view name) {
    return std::ranges::count(group.commands, name, &CommandText::name) > 0;
  };
  if (has(word)) return word;
  for (std::string_view words : kSameWords)
    for (const bool is_among = has_word(words, word); is_among && !words.empty();)
      if (const std::string_view other = take_item(words, ' '); has(other))
        return std::string(other);
  return {};
}

}  // namespace

std::string help_text(const std::string& path, const CommandText& command, size_t columns) {
  HelpRows arguments, options;
  std::string usage = path + " [OPTIONS]" + (command.commands.empty() ? "" : " COMMAND");
  for (const OptionText& one : command.options) {
    const std::string help = one.help + (one.required ? " (required)" : "");
    if (one.names.empty()) {
      usage += one.required ? " " + upper(one.value) : " [" + upper(one.value) + "]";
      arguments.emplace_back(upper(one.value), help);
    } else {
      options.emplace_back(joined(one.names, ",") + (one.value.empty() ? "" : " " + one.value),
                           help);
    }
  }
  std::string out = wrapped(command.help, 0, columns) + "\nUsage: " + usage + "\n" +
                    command_sections(command, columns) +
                    help_section("Arguments", arguments, columns) +
                    help_section("Options", options, columns);
  if (!command.footer.empty()) out += "\n";
  for (std::string_view rest = command.footer; !rest.empty();) {
    const std::string_view line = take_item(rest, '\n');
    out += line.starts_with(' ') ? std::string(line) + "\n" : wrapped(line, 0, columns);
  }
  return out;
}

std::string help_json(const CommandText& command) { return command_json(command).dump(2); }

std::string no_such_command(const CommandText& group, const std::string& word) {
  const std::string small = lower(word);
  std::vector<std::string> meant, known;
  if (const std::string same = command_for(group, small); !same.empty()) meant.push_back(same);
  // `covey ls`: what can be listed.
  for (const CommandText& one : group.commands) {
    known.push_back(one.name);
    if (!has_word("bucket key user node target policy", one.name)) continue;
    if (const std::string inner = command_for(one, small); !inner.empty())
      meant.push_back(one.name + " " + inner);
  }
  if (const std::string near = nearest_name(small, known); meant.empty() && !near.empty())
    meant.push_back(near);
  return fmt::format("there is no command `{}`{}", terminal_text(word),
                     meant.empty() ? "" : "; did you mean `" + joined(meant, "`, `") + "`?");
}

std::string no_such_option(const CommandText& command, std::string word) {
  word.resize(std::min(word.size(), word.find('=')));  // the value may be a secret
  const std::string bare = lower(trim(word, "-"));
  std::vector<std::string> known{"config"};
  for (const OptionText& option : command.options)
    for (const std::string& name : option.names)
      if (name.starts_with("--")) known.push_back(name.substr(2));
  const auto begun = std::ranges::find_if(
      known, [&bare](const std::string& name) { return !bare.empty() && name.starts_with(bare); });
  const std::string meant = begun != known.end() ? *begun : nearest_name(bare, known);
  return fmt::format("unknown option `{}`{}", terminal_text(word),
                     meant.empty() ? "" : "; did you mean `--" + meant + "`?");
}

}  // namespace covey
