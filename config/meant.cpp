#include "config/meant.h"

#include <arpa/inet.h>

#include <algorithm>
#include <array>
#include <cctype>

#include "base/core/nearest.h"
#include "base/core/text.h"
#include "config/config.h"

namespace covey {
namespace {

// As people type them, and as text programs replace them.
constexpr std::array<std::string_view, 9> kQuotes = {"\"", "'", "`", "“", "”", "„", "‘", "’", "‚"};

bool is_name(unsigned char c) { return std::isalnum(c) || c == '_' || c == '-'; }
bool all_digits(std::string_view text) {
  return !text.empty() &&
         std::all_of(text.begin(), text.end(), [](unsigned char c) { return std::isdigit(c); });
}

// Without the quotes, spaces and signs that may stand around a value.
std::string_view bare(std::string_view text) {
  for (size_t before = text.size() + 1; text.size() < before;) {
    before = text.size();
    text = trim(text, " \t\r\n,;");
    for (std::string_view quote : kQuotes) {
      if (text.starts_with(quote)) text.remove_prefix(quote.size());
      if (text.ends_with(quote)) text.remove_suffix(quote.size());
    }
  }
  return text;
}

// `open`: brackets that were opened and not closed yet. A text ends with its line in any case.
std::string_view without_comment(std::string_view line, int& open) {
  char quote = 0;
  size_t opened = 0;
  for (size_t i = 0; i < line.size(); ++i) {
    const char c = line[i];
    if (quote != 0) {
      if (c == quote) quote = 0;
    } else if (c == '#') {
      return line.substr(0, i);
    } else if (c == '"' || c == '\'') {
      quote = c, opened = i;
    } else {
      open += (c == '[') - (c == ']');
    }
  }
  return quote != 0 ? line.substr(0, line.find(" #", opened)) : line;
}

Statement begin_statement(std::string_view code) {
  Statement statement;
  code = trim_space(code);
  if (code.starts_with('"')) code.remove_prefix(1);
  const size_t end =
      static_cast<size_t>(std::find_if_not(code.begin(), code.end(), is_name) - code.begin());
  statement.name = code.substr(0, end);
  code.remove_prefix(end);
  if (code.starts_with('"')) code.remove_prefix(1);
  code = trim_space(code);
  statement.equals = code.starts_with('=');
  if (statement.equals || code.starts_with(':')) code.remove_prefix(1);
  statement.value = trim_space(code);
  return statement;
}

bool begins_setting(std::string_view line) {
  const Statement found = begin_statement(line);
  return !found.name.empty() && found.equals;
}

std::vector<std::string> quoted_in(std::string_view allowed) {
  std::vector<std::string> words;
  for (size_t at = 0; (at = allowed.find('"', at)) != allowed.npos;) {
    const size_t end = allowed.find('"', at + 1);
    if (end == allowed.npos) break;
    words.emplace_back(allowed.substr(at + 1, end - at - 1));
    at = end + 1;
  }
  return words;
}

// "256 mb" and "5 minutes" with the units that there are; a bare number with each that may fit.
void add_units(std::string_view text, const std::vector<std::string>& examples,
               std::vector<std::string>& texts) {
  const size_t digits = std::min(text.find_first_not_of("0123456789."), text.size());
  const std::string number(text.substr(0, digits)), unit = lower(trim_space(text.substr(digits)));
  if (number.empty()) return;
  if (!unit.empty()) {
    for (const char* size : {"KB", "MB", "GB", "TB", "KiB", "MiB", "GiB", "TiB"})
      if (unit == lower(size)) texts.push_back(number + size);
    if (unit != "mb") texts.push_back(number + unit.front());
    return;
  }
  texts.push_back(number + "s");
  for (const std::string& example : examples)
    texts.push_back(number + example.substr(std::min(example.find_first_not_of("0123456789."),
                                                     example.size())));
}

std::string with_port(std::string host, const std::string& port) {
  const auto colons = std::count(host.begin(), host.end(), ':');
  if (colons > 1 && !host.starts_with('[')) host = "[" + host + "]";
  const bool has_port = colons == 1 || host.find("]:") != host.npos;
  return has_port ? host : host + ":" + port;
}

// With and without a port, as the examples have one.
void add_addresses(std::string_view text, const std::vector<std::string>& examples,
                   std::vector<std::string>& texts) {
  if (const size_t scheme = text.find("://"); scheme != text.npos) text.remove_prefix(scheme + 3);
  text = text.substr(0, text.find('/'));
  if (text.empty()) return;
  texts.emplace_back(text);
  const std::string example = examples.empty() ? "" : examples.front();
  const size_t colon = example.rfind(':');
  if (colon == example.npos) {
    texts.emplace_back(text.substr(0, text.rfind(':')));
    return;
  }
  const std::string_view port = text.substr(text.starts_with(':'));
  if (all_digits(port)) texts.push_back("0.0.0.0:" + std::string(port));
  std::string host(text);
  for (const auto& [known, address] :
       {std::pair("localhost", "127.0.0.1"), std::pair("*", "0.0.0.0")})
    if (host.starts_with(known)) host.replace(0, std::string_view(known).size(), address);
  texts.push_back(with_port(host, example.substr(colon + 1)));
}

std::vector<std::string> items_of(std::string_view written) {
  std::string_view inner = trim_space(written);
  const auto opened = std::count(inner.begin(), inner.end(), '['),
             closed = std::count(inner.begin(), inner.end(), ']');
  if (inner.starts_with('[') && (inner.ends_with(']') || opened > closed)) inner.remove_prefix(1);
  if (inner.ends_with(']') && closed >= opened && inner.size() < trim_space(written).size())
    inner.remove_suffix(1);
  std::vector<std::string> items;
  while (!inner.empty()) {
    size_t end = std::min(inner.find(','), inner.size());
    // Folders that only a space parts.
    if (const size_t folder = inner.find(" /", 1); folder < end) end = folder;
    if (const std::string_view item = bare(inner.substr(0, end)); !item.empty())
      items.emplace_back(item);
    inner.remove_prefix(std::min(end + 1, inner.size()));
  }
  return items;
}

std::string as_name(std::string_view text) {
  std::string name;
  for (char c : text) {
    const bool fits = is_name(static_cast<unsigned char>(c)) || c == '.';
    if (fits || (!name.empty() && name.back() != '-')) name += fits ? c : '-';
  }
  while (name.ends_with('-')) name.pop_back();
  return name;
}

}  // namespace

std::vector<Statement> statements_in(std::string_view text) {
  std::vector<Statement> found;
  int open = 0;
  for (size_t line = 1; !text.empty(); ++line) {
    const std::string_view raw = take_item(text, '\n');
    if (open > 0 && begins_setting(raw)) open = 0;  // the list before it was never closed
    const bool goes_on = open > 0;
    const std::string_view code = trim_space(without_comment(raw, open));
    if (code.empty()) continue;
    if (goes_on) {
      found.back().value += "\n" + std::string(code);
      continue;
    }
    found.push_back(begin_statement(code));
    found.back().line = line;
  }
  return found;
}

std::vector<std::string> likely_values(std::string_view written, std::string_view allowed) {
  const std::string text(bare(written)), word = lower(text);
  const std::vector<std::string> examples = quoted_in(allowed);
  std::vector<std::string> likely = {std::string(trim(written, " \t\r\n,;"))}, texts = {text};
  if (word == "true" || word == "yes" || word == "on" || word == "1") likely.push_back("true");
  if (word == "false" || word == "no" || word == "off" || word == "0") {
    likely.emplace_back("false");
    texts.emplace_back("off");
  }
  const std::string_view number = trim(word, " %");
  if (all_digits(number)) likely.emplace_back(number);
  texts.push_back(word);
  if (word.find_first_of("0123456789/") == word.npos) texts.push_back(nearest_name(word, examples));
  add_units(text, examples, texts);
  add_addresses(text, examples, texts);
  texts.push_back(as_name(text));
  for (const std::string& one : texts)
    if (!one.empty()) likely.push_back(toml_text(one));
  std::vector<std::string> items = items_of(written);
  if (items.empty()) return likely;
  likely.push_back(toml_list(items));
  for (std::string& item : items) {
    std::vector<std::string> addresses;
    add_addresses(item, examples, addresses);
    if (!addresses.empty()) item = addresses.back();
  }
  likely.push_back(toml_list(items));
  return likely;
}

std::string impossible_address(std::string_view written) {
  constexpr std::string_view kParts = "0123456789.";
  for (size_t at = 0; (at = written.find_first_of(kParts, at)) != written.npos;) {
    const size_t end = std::min(written.find_first_not_of(kParts, at), written.size());
    const std::string part(written.substr(at, end - at));
    const bool whole = at == 0 || !is_name(static_cast<unsigned char>(written[at - 1]));
    in_addr address;
    if (whole && std::count(part.begin(), part.end(), '.') == 3 &&
        (end == written.size() || !is_name(static_cast<unsigned char>(written[end]))) &&
        ::inet_aton(part.c_str(), &address) == 0)
      return part;
    at = end;
  }
  return "";
}

}  // namespace covey
