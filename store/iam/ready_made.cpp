#include "store/iam/ready_made.h"

#include <utility>

namespace covey {
namespace {

constexpr std::string_view kReadOnly = R"({
  "Version": "2012-10-17",
  "Statement": [{"Effect": "Allow", "Action": ["s3:Get*", "s3:List*"], "Resource": "*"}]
}
)";
constexpr std::string_view kReadWrite = R"({
  "Version": "2012-10-17",
  "Statement": [
    {
      "Effect": "Allow",
      "Action": [
        "s3:Get*", "s3:List*", "s3:PutObject*", "s3:DeleteObject*", "s3:AbortMultipartUpload",
        "s3:RestoreObject", "s3:CreateBucket", "s3:DeleteBucket"
      ],
      "Resource": "*"
    }
  ]
}
)";
constexpr std::string_view kWriteOnly = R"({
  "Version": "2012-10-17",
  "Statement": [
    {
      "Effect": "Allow",
      "Action": ["s3:PutObject", "s3:AbortMultipartUpload", "s3:ListMultipartUploadParts"],
      "Resource": "*"
    }
  ]
}
)";
constexpr std::string_view kAdmin = R"({
  "Version": "2012-10-17",
  "Statement": [{"Effect": "Allow", "Action": "*", "Resource": "*"}]
}
)";
constexpr std::string_view kCoveyAdmin = R"({
  "Version": "2012-10-17",
  "Statement": [{"Effect": "Allow", "Action": ["*", "covey:*"], "Resource": "*"}]
}
)";
constexpr std::string_view kAllOfS3 = R"({
  "Version": "2012-10-17",
  "Statement": [{"Effect": "Allow", "Action": "s3:*", "Resource": "*"}]
}
)";
constexpr std::string_view kAllOfIam = R"({
  "Version": "2012-10-17",
  "Statement": [{"Effect": "Allow", "Action": "iam:*", "Resource": "*"}]
}
)";
constexpr std::string_view kReadIam = R"({
  "Version": "2012-10-17",
  "Statement": [{"Effect": "Allow", "Action": ["iam:Get*", "iam:List*"], "Resource": "*"}]
}
)";

constexpr std::pair<std::string_view, std::string_view> kReadyMade[] = {
    {"readonly", kReadOnly},          {"readwrite", kReadWrite},
    {"writeonly", kWriteOnly},        {"admin", kAdmin},
    {"covey-admin", kCoveyAdmin},     {"AmazonS3ReadOnlyAccess", kReadOnly},
    {"AmazonS3FullAccess", kAllOfS3}, {"AdministratorAccess", kAdmin},
    {"IAMFullAccess", kAllOfIam},     {"IAMReadOnlyAccess", kReadIam},
};

}  // namespace

std::string_view ready_made_policy(std::string_view name) {
  for (const auto& [known, document] : kReadyMade)
    if (known == name) return document;
  return {};
}

std::vector<std::string_view> ready_made_policies() {
  std::vector<std::string_view> names;
  for (const auto& [name, document] : kReadyMade) names.push_back(name);
  return names;
}

}  // namespace covey
