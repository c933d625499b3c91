#include "report/metric_text.h"

#include <fmt/format.h>

#include <iterator>

namespace covey {

void MetricText::begin(std::string_view name, std::string_view help, std::string_view type) {
  name_ = name;
  head_ = fmt::format("# HELP {} {}\n# TYPE {} {}\n", name, help, name, type);
}

void MetricText::family(std::string_view name, std::string_view help) {
  begin(name, help, name.ends_with("_total") ? "counter" : "gauge");
}

void MetricText::histogram(std::string_view name, std::string_view help) {
  begin(name, help, "histogram");
}

void MetricText::write(Labels labels, double value, std::string_view part) {
  out_ += std::exchange(head_, {});
  out_.append(name_).append(part);
  char before = '{';
  for (const auto& [label, text] : labels) {
    if (text.empty()) continue;
    out_.append(1, before).append(label).append("=\"");
    for (char c : text) {
      if (c == '"' || c == '\\') out_ += '\\';
      out_.append(c == '\n' ? "\\n" : std::string_view(&c, 1));
    }
    out_ += '"';
    before = ',';
  }
  if (before == ',') out_ += '}';
  fmt::format_to(std::back_inserter(out_), " {}\n", value);
}

}  // namespace covey
