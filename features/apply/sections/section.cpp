#include "features/apply/sections/section.h"

namespace covey {

std::string short_policy_name(const Doc& cluster, const std::string& name) {
  const std::string last = name.substr(name.rfind('/') + 1);
  return cluster.at("policy").contains(last) ? name : last;
}

std::unexpected<Error> in_file_terms(Error error) {
  std::string& text = error.message;
  std::string first;
  for (size_t at = 0; (at = text.find("--", at)) != std::string::npos;) {
    const size_t end = text.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-", at);
    const std::string option = text.substr(at, end - at);
    std::string field = option.substr(2);
    for (const std::string_view suffix : {"-stdin", "-file"})
      if (field.ends_with(suffix)) field.resize(field.size() - suffix.size());
    std::ranges::replace(field, '-', '_');
    text.replace(at, option.size(), field);
    if (first.empty()) first = field;
  }
  return wrong_field(first, std::move(text));
}

}  // namespace covey
