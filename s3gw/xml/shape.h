// Which elements a document may have. What is not known is refused, never dropped: a client would
// take the answer for a promise.
#pragma once

#include <string_view>

#include "base/core/result.h"
#include "s3gw/xml/xml.h"

namespace covey {

// `shape`: the root with what may stand in it, "Tagging(TagSet(Tag(Key Value)))"; "*" is anything.
// An empty shape allows every document. Errors: MalformedXML with the element's name;
// NotImplemented for elements of AWS's that are not built.
Status check_shape(const XmlNode& root, std::string_view shape);

// MalformedXML. `why` names the element and says what it must be.
std::unexpected<Error> malformed_xml(std::string why);

}  // namespace covey
