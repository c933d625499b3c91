// Completion scripts. Each finds which command the words so far name ("covey node remove"), then
// offers what that command takes.
#include <fmt/format.h>

#include <functional>

#include "cli/manual.h"

namespace covey {
namespace {

struct Offer {
  std::string word, help;
};

// What may follow the command: commands first, then options.
std::vector<Offer> offers(const CommandText& command) {
  std::vector<Offer> all;
  for (const CommandText& one : command.commands) all.push_back({one.name, one.help});
  for (const OptionText& option : command.options)
    for (const std::string& name : option.names)
      if (name.starts_with("--")) all.push_back({name, option.help});
  return all;
}

void each(const CommandText& command, const std::string& path,
          const std::function<void(const std::string&, const CommandText&)>& visit) {
  visit(path, command);
  for (const CommandText& one : command.commands) each(one, path + " " + one.name, visit);
}

// Every command but the root, as patterns of a `case`.
std::string paths(const CommandText& root, std::string_view between) {
  std::string all;
  each(root, root.name, [&](const std::string& path, const CommandText&) {
    if (path != root.name) all += fmt::format("{}'{}'", all.empty() ? "" : between, path);
  });
  return all;
}

std::string shell_quoted(std::string_view text, std::string_view specials) {
  std::string out = "'";
  for (char c : text) {
    if (c == '\'') {
      out += "'\\''";
      continue;
    }
    if (specials.find(c) != std::string_view::npos) out += '\\';
    out += c;
  }
  return out + "'";
}

// For bash and zsh: finds the command that `words` name, and begins to distinguish by it.
std::string distinguish(const CommandText& root, std::string_view words) {
  return fmt::format(
      "  local at={} word\n"
      "  for word in {}; do\n"
      "    case \"$at $word\" in\n      {}) at=\"$at $word\" ;;\n    esac\n  done\n"
      "  case $at in\n",
      root.name, words, paths(root, " | "));
}

std::string bash(const CommandText& root) {
  std::string out = "_covey() {\n  local current=${COMP_WORDS[COMP_CWORD]}\n" +
                    distinguish(root, "\"${COMP_WORDS[@]:1:COMP_CWORD-1}\"");
  each(root, root.name, [&](const std::string& path, const CommandText& command) {
    std::string words;
    for (const Offer& offer : offers(command)) words += (words.empty() ? "" : " ") + offer.word;
    out += fmt::format("    '{}') word='{}' ;;\n", path, words);
  });
  return out +
         "  esac\n  mapfile -t COMPREPLY < <(compgen -W \"$word\" -- \"$current\")\n}\n"
         "complete -o default -F _covey covey\n";
}

std::string zsh(const CommandText& root) {
  std::string out = "#compdef covey\n_covey() {\n  local -a offers\n" +
                    distinguish(root, "${words[2,CURRENT-1]}");
  each(root, root.name, [&](const std::string& path, const CommandText& command) {
    out += fmt::format("    '{}') offers=(", path);
    for (const Offer& offer : offers(command))
      out += "\n      " + shell_quoted(offer.word, ":") + ":" + shell_quoted(offer.help, ":");
    out += ") ;;\n";
  });
  return out +
         "  esac\n  _describe -o covey offers || _files\n}\n"
         "if [[ $funcstack[1] == _covey ]]; then _covey \"$@\"; else compdef _covey covey; fi\n";
}

std::string fish(const CommandText& root) {
  std::string out = fmt::format(
      "function __covey_at\n  set -l at {}\n"
      "  for word in (commandline -opc)[2..-1]\n"
      "    if contains -- \"$at $word\" {}\n      set at \"$at $word\"\n    end\n  end\n"
      "  test \"$at\" = \"$argv\"\nend\n",
      root.name, paths(root, " "));
  each(root, root.name, [&](const std::string& path, const CommandText& command) {
    for (const Offer& offer : offers(command)) {
      bool option = offer.word.starts_with("--");
      out += fmt::format("complete -c covey -n '__covey_at {}' {} {} -d {}\n", path,
                         option ? "-l" : "-f -a", option ? offer.word.substr(2) : offer.word,
                         shell_quoted(offer.help, "\\"));
    }
  });
  return out;
}

}  // namespace

std::string completion(const CommandText& root, std::string_view shell) {
  if (shell == "bash") return bash(root);
  if (shell == "zsh") return zsh(root);
  if (shell == "fish") return fish(root);
  return {};
}

}  // namespace covey
