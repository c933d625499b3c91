// image: files for cards that are flashed.
#include <fmt/format.h>
#include <unistd.h>

#include <iterator>

#include "base/os/saved_text.h"
#include "cli/cloud_config.h"
#include "cli/commands.h"
#include "config/config.h"

namespace covey {
namespace {

constexpr size_t kCardFileBytesMax = 1 << 20;
constexpr const char* kOwnSources = "/etc/apt/sources.list.d/covey.sources";

bool read_text(const std::string& path, std::string& out) {
  const Result<std::string> text = read_saved_text(path, kCardFileBytesMax);
  out = text.value_or("");
  return text.has_value();
}

}  // namespace

int run_image_user_data(const CliOptions& options) {
  auto valid = parse_duration(options.card_expires);
  if (!valid) return usage_error("--expires takes a time such as 1h or 7d");
  CardOptions wish;
  wish.name = options.name, wish.zone = options.zone;
  if (!options.ssh_key.empty() && !read_text(options.ssh_key, wish.ssh_keys))
    return usage_error("cannot read " + options.ssh_key);
  // The new box gets the package from the apt source of this one.
  const bool own = options.sources.empty() && ::access(kOwnSources, R_OK) == 0;
  const std::string sources = own ? kOwnSources : options.sources;
  if (!sources.empty() && !read_text(sources, wish.sources))
    return usage_error("cannot read " + sources);
  auto checked = cloud_config(wish);  // before an invitation is made
  if (!checked) return usage_error(checked.error().message);
  int code = kExitOk;
  Json body;
  body["expires_s"] = valid->count();
  Json reply = request(options, "POST", "/v1/invite", body, code);
  if (code != kExitOk) return code;
  wish.token = text_of(reply, "token");
  fmt::print("{}", *cloud_config(wish));
  fmt::print(stderr,
             "save this as the file user-data on the first partition of the card; with it a box "
             "can join for {}{}\n",
             options.card_expires,
             wish.sources.empty()
                 ? ". The image must contain the package covey (see deploy/image), or name an apt "
                   "source that has it: --sources covey.sources"
                 : "");
  return kExitOk;
}

}  // namespace covey
