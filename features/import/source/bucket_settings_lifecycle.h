// Rewrites the lifecycle rules of another store into rules that Covey takes. A rule never deletes
// more here than it did there, and never sooner. Pure.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "s3gw/xml/xml.h"

namespace covey {

// As a bucket keeps it; nullopt: no rule comes. What cannot come is added to `notes`.
std::optional<std::string> carry_lifecycle(const XmlNode& document, bool minio,
                                           std::vector<std::string>& notes);

}  // namespace covey
