// Between the value of a field and the document that S3 has for it, by FileField::xml. Pure.
#pragma once

#include "features/apply/file/schema.h"
#include "s3gw/xml/xml.h"

namespace covey {

void add_as_xml(const FileField& field, const Doc& value, XmlNode& parent);
// Null: the document does not have it.
Doc value_in_xml(const FileField& field, const XmlNode& parent);

// A lifecycle rule has its conditions in one of three places. The schema knows only Filter/And.
void gather_conditions(XmlNode& rule);
void spread_conditions(XmlNode& rule);

}  // namespace covey
