// Policies that every cluster has.
#pragma once

#include <string_view>
#include <vector>

namespace covey {

// "readonly", "readwrite", "writeonly", "admin" and "covey-admin", and by AWS's names
// "AmazonS3FullAccess", "AmazonS3ReadOnlyAccess", "AdministratorAccess", "IAMFullAccess" and
// "IAMReadOnlyAccess": their documents; empty for any other name.
std::string_view ready_made_policy(std::string_view name);
// All these names.
std::vector<std::string_view> ready_made_policies();

}  // namespace covey
