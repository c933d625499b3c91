// The settings of a bucket that are sub-resources with a document: one table. Which methods each
// has, and what they need to be allowed: s3gw/access/rights.cpp.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "s3gw/ops/call.h"
#include "s3gw/ops/setting_put.h"
#include "s3gw/xml/xml.h"

namespace covey {

// What a GET answers where nothing is set: an error, or a document.
struct Unset {
  std::optional<S3Code> error;
  std::string_view root, body;
};

struct BucketSetting {
  std::string_view name;  // the sub-resource, and the key in BucketState::settings
  // What a PUT's document may have (s3gw/xml/shape.h); empty: `parse` looks at every element.
  std::string_view shape;
  Unset unset;
  // What is kept of a PUT's document; nullopt when it says what holds without any setting. An
  // error refuses it. nullptr: not built.
  Result<std::optional<std::string>> (*parse)(SettingPut& put, const XmlNode& document) = nullptr;
  // What is kept as a document; nullptr: it is one.
  std::string (*show)(std::string_view kept) = nullptr;
  // Several of them, each with an id.
  std::string_view list_root = {};
  // Headers that answers to GET and PUT have beside it; nullptr: none.
  void (*headers)(std::string_view kept, HttpResponse& reply) = nullptr;
  // Refuses what is well-formed, but cannot be done; nullptr: nothing is.
  Task<Status> (*check)(Call& call, std::string kept) = nullptr;
  // Whether what `unset` shows holds here; where not, its error answers. nullptr: it has but one.
  bool (*holds)(const Call& call) = nullptr;
};

const BucketSetting* find_bucket_setting(std::string_view name);

// What is kept of x-amz-object-ownership and of ?ownershipControls; `acl` is the bucket's.
Result<std::string> check_ownership(std::string_view name, const Acl& acl,
                                    const std::string& owner);
// What is kept of the tags of a bucket, from a <Tagging> or a <Tags> element's children.
Result<std::string> read_bucket_tags(const XmlNode& set);
// Of a bucket's policy. As at AWS, a name that nobody has is refused: a typing error must not deny
// nothing. `iam` may be null. Errors: kMalformedPolicy.
Status check_principals(const std::vector<AccessKey>& keys, const Iam* iam, const Policy& policy);

}  // namespace covey
