#include "features/apply/sections/bucket_xml.h"

#include "config/config.h"
#include "config/times.h"
#include "s3gw/ops/text.h"

namespace covey {
namespace {

std::string flag_word(const FileField& field, bool on) {
  std::string_view words = field.choices.empty() ? std::string_view("false true") : field.choices;
  const std::string_view off = take_item(words, ' ');
  return std::string(on ? words : off);
}

// A new element at the end of `path`. Those on the way are shared.
XmlNode& add_element(XmlNode& parent, std::string_view path) {
  if (path.empty()) return parent;
  const std::string_view name = take_item(path, '/');
  const auto known = std::ranges::find(parent.children, name, &XmlNode::name);
  if (!path.empty() && known != parent.children.end()) return add_element(*known, path);
  return add_element(parent.children.emplace_back(XmlNode{std::string(name)}), path);
}

void find_elements(const XmlNode& parent, std::string_view path,
                   std::vector<const XmlNode*>& found) {
  if (path.empty()) return found.push_back(&parent);
  const std::string_view name = take_item(path, '/');
  for (const XmlNode& child : parent.children)
    if (child.name == name) find_elements(child, path, found);
}

Doc element_value(const FileField& field, const XmlNode& element) {
  if (field.type == FieldType::kFlag) return element.text == flag_word(field, true);
  if (field.type == FieldType::kTime) return parse_time(element.text, true).value_or(WallTime()).ms;
  if (field.type == FieldType::kNumber || field.type == FieldType::kSize)
    return parse_number(element.text).value_or(0);
  if (field.fields.empty()) return element.text;
  Doc table = Doc::object();
  for (const FileField& part : field.fields) {
    Doc value = value_in_xml(part, element);
    const bool goes_without_saying =
        (part.rules & kAlwaysInXml) != 0 && value == part.default_value();
    if (!value.is_null() && !goes_without_saying) table[std::string(part.name)] = std::move(value);
  }
  return table;
}

}  // namespace

void add_as_xml(const FileField& field, const Doc& value, XmlNode& parent) {
  if (value.is_null()) return;
  if (value.is_array()) {
    for (const Doc& item : value) add_as_xml(field, item, parent);
    return;
  }
  if (field.type == FieldType::kMap) {
    for (const auto& [key, text] : value.items())
      add_element(parent, field.xml).children = {{"Key", key}, {"Value", text.get<std::string>()}};
    return;
  }
  XmlNode& element = add_element(parent, field.xml);
  if (value.is_string()) element.text = value.get<std::string>();
  if (value.is_boolean()) element.text = flag_word(field, value.get<bool>());
  if (value.is_number())
    element.text = field.type == FieldType::kTime ? iso8601({value.get<int64_t>()}) : value.dump();
  for (const FileField& part : field.fields) {
    const Doc otherwise = (part.rules & kAlwaysInXml) != 0 ? part.default_value() : Doc();
    add_as_xml(part, value.contains(part.name) ? value.at(part.name) : otherwise, element);
  }
}

Doc value_in_xml(const FileField& field, const XmlNode& parent) {
  std::vector<const XmlNode*> found;
  find_elements(parent, field.xml, found);
  Doc value;
  for (const XmlNode* element : found) {
    if (field.type == FieldType::kMap) {
      const XmlNode *key = element->child("Key"), *text = element->child("Value");
      if (key && text) value[key->text] = text->text;
    } else if (field.type == FieldType::kList || field.type == FieldType::kTables) {
      value.push_back(element_value(field, *element));
    } else {
      value = element_value(field, *element);
    }
  }
  return value;
}

void gather_conditions(XmlNode& rule) {
  for (XmlNode& child : rule.children) {
    if (child.name == "Prefix") child = XmlNode{"Filter", {}, {}, {child}};
    if (child.name == "Filter" && !child.child("And"))
      child.children = {XmlNode{"And", {}, {}, child.children}};
  }
}

void spread_conditions(XmlNode& rule) {
  const auto filter = std::ranges::find(rule.children, "Filter", &XmlNode::name);
  if (filter == rule.children.end())
    rule.children.push_back({"Filter"});
  else if (filter->children[0].children.size() == 1)
    filter->children = std::vector(filter->children[0].children);
}

}  // namespace covey
