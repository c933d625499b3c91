#include "features/replication/s3/destination.h"

#include <vector>

#include "store/crypt/sealed_rows.h"

namespace covey {
namespace {

constexpr size_t kDestinationBytesMax = 400;

// Other stores allow more names than Covey does. The name goes into a path or a host name.
bool is_bucket_there(std::string_view name) {
  return is_word(name, "-._") && name != "." && name != "..";
}

}  // namespace

std::optional<NamedDestination> parse_destination(std::string_view arn) {
  if (arn.size() > kDestinationBytesMax) return std::nullopt;
  std::vector<std::string_view> parts;
  for (size_t colon; (colon = arn.find(':')) != std::string_view::npos;
       arn.remove_prefix(colon + 1))
    parts.push_back(arn.substr(0, colon));
  if (parts.size() != 5 || parts[0] != "arn") return std::nullopt;
  const std::string_view partition = parts[1], service = parts[2];
  std::string_view link = parts[4], bucket = arn;
  if ((partition == "aws" || partition.starts_with("aws-")) && service == "s3" && link.empty()) {
    if (const size_t slash = bucket.find('/'); slash != std::string_view::npos) {
      link = bucket.substr(0, slash);
      bucket.remove_prefix(slash + 1);
      if (!is_row_name(link)) return std::nullopt;
    }
  } else {
    const bool known = (partition == "covey" && service == "s3") ||
                       (partition == "minio" && service == "replication");
    if (!known || !is_row_name(link)) return std::nullopt;
  }
  if (!is_bucket_there(bucket)) return std::nullopt;
  return NamedDestination{std::string(link), std::string(bucket)};
}

std::string destination_arn(std::string_view link, std::string_view bucket) {
  return "arn:covey:s3::" + std::string(link) + ":" + std::string(bucket);
}

}  // namespace covey
