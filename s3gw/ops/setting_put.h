// SettingPut: what the parser of a bucket's setting knows beside the document. A PUT of a client
// has one, and so has an import from another store.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "s3gw/xml/xml.h"
#include "store/objects/model/bucket_state.h"

namespace covey {

struct SettingPut {
  const BucketState& bucket;
  std::function<std::string()> new_id;  // for a lifecycle rule that has none
  std::string minimum_size;             // of objects that a lifecycle rule moves; empty: the usual
  std::vector<std::pair<std::string, std::string>> error_elements;  // as Call has them

  // InvalidArgument that names the argument, as AWS does.
  std::unexpected<Error> bad_argument(std::string message, std::string name, std::string value);
};

// What a bucket keeps of `document` under `name`; nullopt: the document says what holds without
// any setting. REQUIRES: a PUT of that sub-resource is implemented. Errors: those of S3.
Result<std::optional<std::string>> parse_setting(std::string_view name, SettingPut& put,
                                                 const XmlNode& document);

}  // namespace covey
