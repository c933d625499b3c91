// The messages of the admin API as JSON. Fields stand in the order of their declaration.
#pragma once

#include <functional>
#include <map>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>
#include <vector>

#include "base/core/result.h"

namespace covey::api {

// JSON of a form that something else defines, such as a record of a log.
struct RawJson {
  std::string text;
};

// A place in a document that is read or written, so that one generated function does both.
class JsonCursor {
 public:
  using Convert = std::function<void(JsonCursor)>;
  static std::string write(const Convert& convert, int indent);
  static Status read(std::string_view text, const Convert& convert);

  void value(bool& flag);
  void value(uint64_t& number);
  void value(int64_t& number);
  void value(double& number);
  void value(std::string& text);
  void value(RawJson& raw);
  template <class T>
  void value(std::optional<T>& nullable) {
    if (!is_null()) nullable.emplace();
    if (nullable) value(*nullable);
  }
  template <class T>
  void value(std::vector<T>& list) {
    if (const size_t size = open_array(); outcome_) list = std::vector<T>(size);
    for (size_t i = 0; i < list.size(); ++i) element(i).value(list[i]);
  }
  template <class T>
  void value(std::map<std::string, T>& map) {
    if (!open_object()) return;
    for (const std::string& key : keys()) map.try_emplace(key);
    for (auto& [key, one] : map) field(key, one, true);
  }
  template <class Message>
  void value(Message& message) {
    if (open_object()) convert_fields(*this, message);
  }

  template <class T>
  void field(std::string_view name, T& one, bool is_written) {
    if (auto at = member(name, is_written, false)) at->value(one);
  }
  template <class T>
  void optional_field(std::string_view name, std::optional<T>& one, bool is_nullable) {
    if (auto at = member(name, one.has_value(), is_nullable)) at->value(one ? *one : one.emplace());
  }
  // False while writing.
  bool has(std::string_view name) { return member(name, false, false).has_value(); }

 private:
  JsonCursor(nlohmann::ordered_json& json, std::string_view name, Status* outcome)
      : json_(&json), name_(name), outcome_(outcome) {}
  template <class T>
  void scalar(T& one, bool fits, const char* type);
  bool expect(bool fits, const char* type);
  bool is_null() const;
  bool open_object();
  size_t open_array();
  std::vector<std::string> keys() const;
  JsonCursor element(size_t index);
  std::optional<JsonCursor> member(std::string_view name, bool is_written, bool is_nullable);

  nlohmann::ordered_json* json_;
  std::string_view name_;
  Status* outcome_;  // of reading; null while writing
};

// One line, unless `indent` is given. Bytes that are no UTF-8 are replaced.
template <class Message>
std::string write_json(const Message& message, int indent = -1) {
  // Writing changes nothing.
  auto convert = [&message](JsonCursor json) { json.value(const_cast<Message&>(message)); };
  return JsonCursor::write(convert, indent);
}
inline std::string write_json(const RawJson& raw) { return raw.text; }

// Ignores unknown fields, which a later release may send. Errors: kInvalid. If a field has another
// type, Error::detail names it, and the other fields were read.
template <class Message>
Status read_json(std::string_view text, Message& message) {
  return JsonCursor::read(text, [&message](JsonCursor json) { json.value(message); });
}

}  // namespace covey::api
