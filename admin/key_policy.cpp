#include "admin/key_policy.h"

#include "report/json.h"
#include "s3gw/ops/names.h"
#include "store/iam/ready_made.h"
#include "store/objects/users/user_policies.h"

namespace covey {

static Result<std::string> limited_to(const std::string& name,
                                      const std::vector<std::string>& buckets) {
  if (!has_word("readonly readwrite writeonly", name))
    return fail(ErrorCode::kInvalid,
                "only readonly, readwrite and writeonly can be limited to buckets; a policy "
                "document must list its buckets itself");
  Json document = parse_json(ready_made_policy(name)), arns = Json::array();
  for (const std::string& bucket : buckets) {
    if (!valid_bucket_name(bucket))
      return fail(ErrorCode::kInvalid,
                  "a bucket name must consist of 3 to 63 lowercase letters, digits, '.' or '-'; to "
                  "restrict a key to a prefix, use a policy document");
    arns.push_back("arn:aws:s3:::" + bucket), arns.push_back("arn:aws:s3:::" + bucket + "/*");
  }
  for (Json& statement : document["Statement"]) statement["Resource"] = arns;
  return dump(document);
}

Result<std::string> key_policy(const std::string& policy, const std::vector<std::string>& buckets) {
  std::string document = policy;
  if (!buckets.empty()) {
    TRY(document, limited_to(policy, buckets));
  } else if (!ready_made_policy(policy).empty()) {
    document = dump(parse_json(ready_made_policy(policy)));
  } else if (policy.find('{') == std::string::npos) {
    return fail(ErrorCode::kInvalid,
                "a key's policy must be readonly, readwrite, writeonly or a JSON document");
  }
  TRY_STATUS(check_user_document(document));
  return document;
}

}  // namespace covey
