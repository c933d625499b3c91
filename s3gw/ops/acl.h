// Access control lists as requests give and get them: canned, granted in headers or in XML. How
// they are kept: store/objects/model/acl.h. Source: AWS, "Access control list (ACL) overview", S3
// user guide.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "s3gw/ops/call.h"

namespace covey {

inline constexpr size_t kAclGrantsMax = 100;            // AWS's limit
inline constexpr size_t kObjectAclBytesMax = 2 * 1024;  // an object's head stays small

// What x-amz-acl or x-amz-grant-* ask for, as save_acl() writes it; nullopt without such a header.
// `bucket_owner` is who the bucket-owner-* lists mean; empty for the ACL of a bucket.
Result<std::optional<std::string>> read_acl_headers(Call& call, const std::string& owner,
                                                    const std::string& bucket_owner);
// The ACL of a new object: "" for private.
Result<std::string> read_new_acl(Call& call);
// The owner of what this request makes: the sender, or the bucket's owner if the sender is
// anonymous or the bucket's object ownership demands it.
const std::string& maker(const Call& call);

}  // namespace covey
