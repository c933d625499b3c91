#include "s3gw/ops/list_metadata.h"

#include <algorithm>

#include "s3gw/ops/encoded_words.h"
#include "s3gw/ops/text.h"

namespace covey {
namespace {

// A character that XML forbids would make the whole page unreadable.
void write_metadata_value(XmlWriter& xml, std::string_view name, std::string_view value) {
  const bool is_xml_text = is_utf8(value) && !has_control(value) &&
                           value.find("\xef\xbf\xbe") == std::string_view::npos &&
                           value.find("\xef\xbf\xbf") == std::string_view::npos;
  if (is_xml_text) return xml.element(name, value);
  xml.element(name, encoded_words(value));
}

// "model-id" becomes "X-Amz-Meta-Model-Id": MinIO's clients look for this spelling.
std::string metadata_element(std::string_view name) {
  std::string element = "X-Amz-Meta-";
  for (const char c : name)
    element += element.back() == '-' && c >= 'a' && c <= 'z' ? static_cast<char>(c - 'a' + 'A') : c;
  return element;
}

void write_user_metadata(XmlWriter& xml, const ListedDetails& details) {
  xml.open("UserMetadata");
  if (std::ranges::none_of(details.headers,
                           [](const auto& one) { return one.first == "content-type"; }))
    xml.element("content-type", "binary/octet-stream");
  uint64_t missing = 0;
  auto write = [&](std::string_view name, std::string_view value) {
    if (is_word(name, "-_.", SIZE_MAX)) return write_metadata_value(xml, name, value);
    ++missing;
  };
  for (const auto& [name, value] : details.headers) write(name, value);
  for (const auto& [name, value] : details.user_metadata) write(metadata_element(name), value);
  if (missing > 0) xml.element("X-Amz-Missing-Meta", missing);
  xml.close("UserMetadata");
}

void write_user_tags(XmlWriter& xml, const ListedDetails& details) {
  std::string text;
  for (const auto& [name, value] : details.tags) {
    if (!text.empty()) text += '&';
    append_url_encoded(text, name);
    text += '=';
    append_url_encoded(text, value);
  }
  xml.element("UserTags", text);
}

}  // namespace

// The listing's own condition keys, such as s3:prefix, do not apply to reading an object.
ListMetadataWriter::ListMetadataWriter(const Call& call)
    : call_(call), asker_(asker_of_source(call)) {}

bool ListMetadataWriter::allows(const Action* action, const ListedObject& object) {
  question_.action = action;
  const Decision decision = decide(*asker_, question_, *call_.bucket, nullptr);
  if (decision.verdict != Decision::Verdict::kByObject) return decision.allowed();
  ObjectFacts facts{object.owner, std::string(details_.acl)};
  for (const auto& [name, value] : details_.tags) facts.tags.emplace(name, value);
  return decide(*asker_, question_, *call_.bucket, &facts).allowed();
}

Status ListMetadataWriter::write(XmlWriter& xml, const ListedObject& object,
                                 const ListedVersion* version) {
  TRY_STATUS(details_.read(object));
  question_.key = object.key;
  if (version) question_.version = version->version_id;
  if (details_.encryption != Encryption::Kind::kClient && allows(s3_action("s3:GetObject"), object))
    write_user_metadata(xml, details_);
  if (!details_.tags.empty() && allows(s3_action("s3:GetObjectTagging"), object))
    write_user_tags(xml, details_);
  return {};
}

}  // namespace covey
