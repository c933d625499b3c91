// MetricText: numbers in the text form that Prometheus reads (version 0.0.4). A number whose name
// ends in `_total` only grows and is a counter, any other a gauge; units are bytes and seconds.
#pragma once

#include <initializer_list>
#include <string>
#include <string_view>
#include <utility>

namespace covey {

class MetricText {
 public:
  using Labels = std::initializer_list<std::pair<std::string_view, std::string_view>>;

  template <class Number>
  void add(std::string_view name, std::string_view help, Number value) {
    family(name, help);
    line({}, value);
    under_old_name(name, static_cast<double>(value));
  }
  // Repeats a number under the name of an earlier release. `now`: its current name.
  void old(std::string_view name, std::string_view now, double value);

  // Begins a family: one number for each of several things. A family without a line() is left out.
  void family(std::string_view name, std::string_view help);
  void histogram(std::string_view name, std::string_view help);
  // Empty labels are left out, which means the same to Prometheus. `part`: "_bucket" of a
  // histogram.
  template <class Number>
  void line(Labels labels, Number value, std::string_view part = {}) {
    write(labels, static_cast<double>(value), part);
  }

  std::string take() { return std::move(out_); }

 private:
  void begin(std::string_view name, std::string_view help, std::string_view type);
  void under_old_name(std::string_view name, double value);
  void write(Labels labels, double value, std::string_view part);

  std::string out_, name_;
  std::string head_;  // of the family, until its first line
};

}  // namespace covey
