// The man pages: groff's man(7) macros.
#include <fmt/format.h>

#include "cli/manual.h"

namespace covey {
namespace {

// Text as it stands: no macro at the start of a line, no escape, and dashes that can be copied.
std::string roff(std::string_view text) {
  std::string out;
  bool line_start = true;
  for (char c : text) {
    if (line_start && (c == '.' || c == '\'')) out += "\\&";
    line_start = c == '\n';
    switch (c) {
      case '\\': out += "\\e"; break;
      case '-': out += "\\-"; break;
      default: out += c;
    }
  }
  return out;
}

// Lines that are not to be filled, as examples are.
std::string verbatim(std::string_view text) {
  return fmt::format(".PP\n.nf\n{}\n.fi\n", roff(text));
}

std::string option_names(const OptionText& option) {
  std::string names;
  for (const std::string& name : option.names)
    names += fmt::format("{}\\fB{}\\fR", names.empty() ? "" : ", ", roff(name));
  if (names.empty()) return fmt::format("\\fI{}\\fR", roff(option.value));
  return option.value.empty() ? names : fmt::format("{} \\fI{}\\fR", names, roff(option.value));
}

bool asks_for_help(const OptionText& option) {
  return !option.names.empty() && option.names.back() == "--help";
}

std::string options_of(const CommandText& command) {
  std::string out;
  for (const OptionText& option : command.options)
    if (!asks_for_help(option))
      out += fmt::format(".TP\n{}\n{}{}\n", option_names(option), roff(option.help),
                         option.required ? " (required)" : "");
  return out;
}

void describe(std::string& out, const CommandText& command, const std::string& path) {
  for (const CommandText& one : command.commands) {
    std::string name = path + " " + one.name;
    if (!one.commands.empty()) {
      describe(out, one, name);
      continue;
    }
    out += fmt::format(".SS {}\n{}\n{}", roff(name), roff(one.help), options_of(one));
    if (!one.footer.empty()) out += verbatim(one.footer);
  }
}

std::string title(std::string_view name, int section, std::string_view version) {
  return fmt::format(".TH {} {} \"\" \"covey {}\" \"Covey\"\n", name, section, roff(version));
}

}  // namespace

std::string man_page(const CommandText& root, std::string_view version) {
  std::string out = title("COVEY", 1, version);
  out += ".SH NAME\ncovey \\- peer-to-peer S3 storage for small clusters\n";
  out += ".SH SYNOPSIS\n\\fBcovey\\fR [\\fIOPTIONS\\fR] \\fICOMMAND\\fR\n";
  out += fmt::format(".SH DESCRIPTION\n{}\n", roff(root.help));
  out += ".SH OPTIONS\n" + options_of(root);
  out += ".SH COMMANDS\n";
  describe(out, root, root.name);
  out += ".SH NOTES\n" + verbatim(root.footer);
  out += ".SH FILES\n.TP\n/etc/covey/covey.toml\nthe configuration file; see covey.toml(5)\n";
  out += ".SH SEE ALSO\n.BR covey.toml (5)\n";
  return out;
}

std::string settings_page(std::string_view settings, std::string_view version) {
  std::string out = title("COVEY.TOML", 5, version);
  out += ".SH NAME\ncovey.toml \\- configuration file of a Covey node\n";
  out += ".SH DESCRIPTION\n\\fBcovey init\\fR writes the following file.\n";
  return out + verbatim(settings) + ".SH SEE ALSO\n.BR covey (1)\n";
}

}  // namespace covey
