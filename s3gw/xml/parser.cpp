#include <expat.h>

#include <memory>

#include "base/core/limits.h"
#include "s3gw/errors/errors.h"
#include "s3gw/xml/xml.h"

namespace covey {

const XmlNode* XmlNode::child(std::string_view child_name) const {
  for (const XmlNode& node : children)
    if (node.name == child_name) return &node;
  return nullptr;
}

std::string_view XmlNode::value(std::string_view child_name) const {
  const XmlNode* node = child(child_name);
  return node ? trim_space(node->text) : std::string_view();
}

namespace {

// The tree under construction. `path` points into it; a child vector only grows while its last
// element is the open one, so the pointers to open elements stay valid.
struct Builder {
  XML_Parser parser = nullptr;
  XmlNode root;
  std::vector<XmlNode*> path;
  size_t nodes = 0;
  const char* refused = nullptr;  // the reason

  void refuse(const char* why) {
    refused = why;
    XML_StopParser(parser, XML_FALSE);
  }
};

std::string_view without_prefix(std::string_view name) {
  size_t colon = name.rfind(':');
  return colon == std::string_view::npos ? name : name.substr(colon + 1);
}

void on_start(void* user, const XML_Char* name, const XML_Char** attributes) {
  Builder& b = *static_cast<Builder*>(user);
  if (b.refused) return;
  if (b.path.size() >= kXmlDepthMax) return b.refuse("elements are nested too deeply");
  if (++b.nodes > kXmlNodesMax) return b.refuse("too many elements");
  XmlNode* node = &b.root;
  if (!b.path.empty()) node = &b.path.back()->children.emplace_back();
  node->name = without_prefix(name);
  for (; attributes[0]; attributes += 2)
    node->attributes.emplace_back(attributes[0], attributes[1]);
  b.path.push_back(node);
}

void on_end(void* user, const XML_Char*) {
  Builder& b = *static_cast<Builder*>(user);
  if (!b.refused && !b.path.empty()) b.path.pop_back();
}

void on_text(void* user, const XML_Char* text, int size) {
  Builder& b = *static_cast<Builder*>(user);
  if (!b.refused && !b.path.empty()) b.path.back()->text.append(text, static_cast<size_t>(size));
}

void on_doctype(void* user, const XML_Char*, const XML_Char*, const XML_Char*, int) {
  static_cast<Builder*>(user)->refuse("a DOCTYPE is not allowed");
}

void on_instruction(void* user, const XML_Char*, const XML_Char*) {
  static_cast<Builder*>(user)->refuse("processing instructions are not allowed");
}

struct ParserFree {
  void operator()(XML_Parser parser) const { XML_ParserFree(parser); }
};

}  // namespace

Result<XmlNode> parse_xml(std::string_view body) {
  if (body.size() > kXmlBodyBytesMax) return s3_error(S3Code::kMaxMessageLengthExceeded);
  std::unique_ptr<std::remove_pointer_t<XML_Parser>, ParserFree> parser(XML_ParserCreate(nullptr));
  if (!parser) return fail(ErrorCode::kOverloaded, "cannot create an XML parser: out of memory");
  Builder builder;
  builder.parser = parser.get();
  XML_SetUserData(parser.get(), &builder);
  XML_SetElementHandler(parser.get(), on_start, on_end);
  XML_SetCharacterDataHandler(parser.get(), on_text);
  XML_SetStartDoctypeDeclHandler(parser.get(), on_doctype);
  XML_SetProcessingInstructionHandler(parser.get(), on_instruction);
  bool good =
      XML_Parse(parser.get(), body.data(), static_cast<int>(body.size()), 1) == XML_STATUS_OK;
  if (good && !builder.refused) return std::move(builder.root);
  constexpr size_t kNameShownMax = 64;
#if XML_MAJOR_VERSION == 2 && XML_MINOR_VERSION < 9
  std::string place = "line " + std::to_string(XML_GetCurrentLineNumber(parser.get()));
#else
  std::string place = "line " + std::to_string(XML_GetCurrentLineNumber64(parser.get()));
#endif
  if (!builder.path.empty() && builder.path.back()->name.size() <= kNameShownMax)
    place += ", in " + builder.path.back()->name;
  const char* why =
      builder.refused ? builder.refused : XML_ErrorString(XML_GetErrorCode(parser.get()));
  return s3_error(S3Code::kMalformedXML, "Invalid XML at " + place + ": " + why + ".");
}

}  // namespace covey
