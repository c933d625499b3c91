#include "cli/role_options.h"

#include <filesystem>

#include "cli/client.h"
#include "config/config.h"

namespace covey {

Result<RoleSettings> RoleOptions::settings() const {
  RoleSettings chosen;
  if (arbiter || gateway)
    chosen.role = role_name(arbiter ? NodeRole::kArbiter : NodeRole::kGateway);
  if (cache.empty()) return chosen;
  if (!gateway) return usage_error("--cache requires --gateway");
  if (cache.size() != 2 || cache[0].empty() || parse_size(cache[1]).value_or(0) < kCacheBytesMin)
    return usage_error(
        "--cache requires a directory and a size of at least 16MiB, as in --cache /mnt/nvme/cache "
        "200GB");
  std::error_code error;
  chosen.cache_dir = std::filesystem::absolute(cache[0], error).lexically_normal();
  chosen.cache_size = cache[1];
  return chosen;
}

std::vector<std::string> RoleOptions::arguments() const {
  std::vector<std::string> given = cache;
  if (!cache.empty()) given.insert(given.begin(), "--cache");
  if (arbiter || gateway) given.insert(given.begin(), arbiter ? "--arbiter" : "--gateway");
  return given;
}

void add_arbiter_option(Command command, RoleOptions& options) {
  command.option("--arbiter", options.arbiter,
                 "run as an arbiter: a small node that votes alongside two data nodes and stores "
                 "objects only while one of them is down");
}

void add_role_options(Command command, RoleOptions& options) {
  add_arbiter_option(command, options);
  command
      .option("--gateway", options.gateway,
              "run as a gateway: a node that serves S3, stores no replicas and can be shut down at "
              "any time")
      .excludes("--arbiter")
      .pair("--cache", options.cache, "DIR SIZE",
            "the directory and maximum size of a gateway's read cache");
}

}  // namespace covey
