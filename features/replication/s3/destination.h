// The ARN in a rule's <Destination>: a bucket on the other side, and maybe the link that leads
// there.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace covey {

struct NamedDestination {
  std::string link;  // empty: the ARN names none
  std::string bucket;
};
// It takes these forms:
//   arn:covey:s3::LINK:BUCKET
//   arn:minio:replication:REGION:LINK:BUCKET
//   arn:aws:s3:::LINK/BUCKET     for clients that take only ARNs of AWS
//   arn:aws:s3:::BUCKET
std::optional<NamedDestination> parse_destination(std::string_view arn);
// The first form.
std::string destination_arn(std::string_view link, std::string_view bucket);

}  // namespace covey
