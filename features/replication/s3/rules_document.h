// A <ReplicationConfiguration>, from and to the rules that a bucket stores.
// Source: AWS, "PutBucketReplication", S3 API reference.
#pragma once

#include <string>

#include "proto/link.pb.h"
#include "s3gw/ops/call.h"
#include "s3gw/xml/xml.h"

namespace covey {

// A rule's `link` is empty where its ARN names none. `before`: the bucket's rules until now.
// Errors: MalformedXML, InvalidArgument, InvalidRequest, InvalidTag, NotImplemented.
Result<rows::LinkRules> read_link_rules(Call& call, const XmlNode& document,
                                        const rows::LinkRules& before);
// The rule in `before` that `rule` takes the place of; nullptr: it is new.
const rows::LinkRules::Rule* earlier_rule(const rows::LinkRules& before,
                                          const rows::LinkRules::Rule& rule);

std::string show_link_rules(const rows::LinkRules& rules);

}  // namespace covey
