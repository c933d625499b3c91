// The ARNs by which rules name targets. Pure.
#pragma once

#include <optional>
#include <string_view>

namespace covey {

// Both are parts of the ARN.
struct NamedTarget {
  std::string_view name;
  std::string_view kind;  // as kind_name() has it; empty: the ARN does not say
};

// These forms, with any region and any account; nullopt for all others:
//   arn:covey:sqs::NAME:KIND             arn:minio:sqs:REGION:NAME:KIND
//   arn:aws:sqs:REGION:ACCOUNT:NAME      arn:aws:sns:REGION:ACCOUNT:NAME
//   arn:aws:lambda:REGION:ACCOUNT:function:NAME
std::optional<NamedTarget> parse_target_arn(std::string_view arn);

}  // namespace covey
