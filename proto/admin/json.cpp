#include "proto/admin/json.h"

#include <nlohmann/json.hpp>

namespace covey::api {

using Document = nlohmann::ordered_json;

std::string JsonCursor::write(const Convert& convert, int indent) {
  Document json;
  convert({json, "", nullptr});
  return json.dump(indent, ' ', false, Document::error_handler_t::replace);
}

Status JsonCursor::read(std::string_view text, const Convert& convert) {
  Document json = Document::parse(text, nullptr, false);
  if (json.is_discarded()) return fail(ErrorCode::kInvalid, "the body is not valid JSON");
  Status outcome;
  convert({json, "", &outcome});
  return outcome;
}

bool JsonCursor::expect(bool fits, const char* type) {
  if (fits || !*outcome_) return fits;
  const std::string place = name_.empty() ? "the body" : "the field \"" + std::string(name_) + '"';
  *outcome_ = fail(ErrorCode::kInvalid, place + " must be " + type, std::string(name_));
  return false;
}

template <class T>
void JsonCursor::scalar(T& one, bool fits, const char* type) {
  if (!outcome_)
    *json_ = one;
  else if (expect(fits, type))
    json_->get_to(one);
}

void JsonCursor::value(bool& flag) { scalar(flag, json_->is_boolean(), "true or false"); }
void JsonCursor::value(double& number) { scalar(number, json_->is_number(), "a number"); }
void JsonCursor::value(std::string& text) { scalar(text, json_->is_string(), "a string"); }
void JsonCursor::value(uint64_t& number) {
  scalar(number, json_->is_number_unsigned(), "a non-negative integer");
}
void JsonCursor::value(int64_t& number) {
  const bool too_large = json_->is_number_unsigned() && json_->get<uint64_t>() > INT64_MAX;
  scalar(number, json_->is_number_integer() && !too_large, "an integer");
}
void JsonCursor::value(RawJson& raw) {
  if (outcome_)
    raw.text = json_->dump();
  else if (Document json = Document::parse(raw.text, nullptr, false); !json.is_discarded())
    *json_ = std::move(json);
}

bool JsonCursor::is_null() const { return json_->is_null(); }

bool JsonCursor::open_object() {
  if (!outcome_) *json_ = Document::object();
  return expect(json_->is_object(), "an object");
}

size_t JsonCursor::open_array() {
  if (!outcome_) *json_ = Document::array();
  return expect(json_->is_array(), "an array") ? json_->size() : 0;
}

std::vector<std::string> JsonCursor::keys() const {
  std::vector<std::string> all;
  for (const auto& one : json_->items()) all.push_back(one.key());
  return all;
}

JsonCursor JsonCursor::element(size_t index) { return {(*json_)[index], name_, outcome_}; }

std::optional<JsonCursor> JsonCursor::member(std::string_view name, bool is_written,
                                             bool is_nullable) {
  const std::string key(name);
  if (outcome_ ? !json_->contains(key) : !is_written) return std::nullopt;
  Document& json = (*json_)[key];
  if (outcome_ && json.is_null() && !is_nullable) return std::nullopt;
  return JsonCursor(json, name, outcome_);
}

}  // namespace covey::api
