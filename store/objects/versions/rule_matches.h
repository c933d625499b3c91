// Which rules of links a version matches by its tags and its date. A link reads a version when it
// sends it, and the tags may have changed by then. So each change of the tags notes in the version
// which rules it has matched (docs/internals/adr/0018-replication.md). Pure.
#pragma once

#include <string>

#include "proto/link.pb.h"

namespace covey {

// Whether the version has the rule's tags, or has had them while the rule wanted it.
bool matches_tags(const rows::LinkRules::Rule& rule, const rows::HeadRow& version);
// Whether the rule wants a version that was there before it, or that came later, or that got the
// rule's tags later.
bool is_in_time(const rows::LinkRules::Rule& rule, const rows::HeadRow& version);

// For HeadMutation::tag_rules: those of a bucket's stored rules that name tags.
std::string tag_rules_of(const std::string& stored_rules);
// The version has just got its tags in the place of `old_tags`.
void note_retagging(rows::HeadRow& version,
                    google::protobuf::Map<std::string, std::string> old_tags,
                    const std::string& tag_rules);

}  // namespace covey
