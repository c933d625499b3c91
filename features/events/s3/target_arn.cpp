#include "features/events/s3/target_arn.h"

#include <vector>

#include "features/events/core/targets.h"

namespace covey {

std::optional<NamedTarget> parse_target_arn(std::string_view arn) {
  constexpr size_t kArnBytesMax = 256;
  if (arn.size() > kArnBytesMax) return std::nullopt;
  std::vector<std::string_view> parts;
  for (size_t colon; (colon = arn.find(':')) != std::string_view::npos;
       arn.remove_prefix(colon + 1))
    parts.push_back(arn.substr(0, colon));
  parts.push_back(arn);
  if (parts.size() < 6 || parts[0] != "arn") return std::nullopt;
  const std::string_view partition = parts[1], service = parts[2];
  NamedTarget named;
  if (partition == "covey" || partition == "minio") {
    if (service == "sqs" && parts.size() == 6 && !parts[5].empty()) named = {parts[4], parts[5]};
  } else if (partition == "aws" || partition.starts_with("aws-")) {
    if ((service == "sqs" || service == "sns") && parts.size() == 6) named.name = parts[5];
    if (service == "lambda" && parts.size() == 7 && parts[5] == "function") named.name = parts[6];
  }
  return is_target_name(named.name) ? std::optional(named) : std::nullopt;
}

}  // namespace covey
