#include "s3gw/xml/shape.h"

#include <algorithm>
#include <optional>

#include "s3gw/errors/errors.h"

namespace covey {
namespace {

// Of object lock: a hold that ends some time after an event.
constexpr std::string_view kNotBuilt[] = {"EventHold", "EventHoldDuration", "DefaultEventHold"};

// Takes the first of "A(B C) D" off `shapes`; what stands in its parentheses is `inside`.
std::string_view next_shape(std::string_view& shapes, std::string_view& inside) {
  const size_t name_end = std::min(shapes.find_first_of(" ("), shapes.size());
  const std::string_view name = shapes.substr(0, name_end);
  size_t end = name_end;
  inside = {};
  if (end < shapes.size() && shapes[end] == '(') {
    int depth = 0;
    do {
      if (shapes[end] == '(') ++depth;
      if (shapes[end] == ')') --depth;
      ++end;
    } while (depth > 0 && end < shapes.size());
    inside = shapes.substr(name_end + 1, end - name_end - 2);
  }
  shapes.remove_prefix(std::min(end + 1, shapes.size()));
  return name;
}

// What may stand in the element `name`; nullopt: `shapes` do not have it.
std::optional<std::string_view> find_shape(std::string_view shapes, std::string_view name) {
  while (!shapes.empty()) {
    std::string_view inside;
    if (next_shape(shapes, inside) == name) return inside;
  }
  return std::nullopt;
}

Status refuse(const XmlNode& node, const XmlNode& parent) {
  if (std::find(std::begin(kNotBuilt), std::end(kNotBuilt), node.name) != std::end(kNotBuilt))
    return s3_error(S3Code::kNotImplemented,
                    node.name + " is not implemented by this version of Covey.");
  return malformed_xml("Unknown element " + node.name + " in " + parent.name + ".");
}

Status check_children(const XmlNode& parent, std::string_view shapes) {
  if (shapes == "*") return {};
  for (const XmlNode& node : parent.children) {
    const auto inside = find_shape(shapes, node.name);
    if (!inside) return refuse(node, parent);
    TRY_STATUS(check_children(node, *inside));
  }
  return {};
}

}  // namespace

Status check_shape(const XmlNode& root, std::string_view shape) {
  if (shape.empty()) return {};
  std::string_view inside;
  const std::string name(next_shape(shape, inside));
  if (root.name != name) return malformed_xml("The root element must be " + name + ".");
  return check_children(root, inside);
}

std::unexpected<Error> malformed_xml(std::string why) {
  return s3_error(S3Code::kMalformedXML, std::move(why));
}

}  // namespace covey
