#include "features/replication/cli/way_options.h"

#include "cli/client.h"
#include "config/config.h"

namespace covey {

Result<std::optional<bool>> FlagPair::value(const std::string& names) const {
  if (on && off) return usage_error(names + " cannot be used together");
  return on || off ? std::optional(on) : std::nullopt;
}

Status put_pace(api::RemoteChange& request, const WayOptions& way) {
  if (!way.bandwidth.empty()) {
    const auto rate = parse_bandwidth(way.bandwidth);
    if (!rate)
      return fail(ErrorCode::kInvalid,
                  "invalid value for --bandwidth: expected a rate per second such as 20Mbit or "
                  "2MB, or `unlimited`");
    request.bytes_per_second = *rate;
  }
  if (!way.hours.empty()) {
    const auto hours = parse_hours(way.hours);
    if (!hours)
      return fail(
          ErrorCode::kInvalid,
          "invalid value for --hours: expected two different times such as 22:00-06:00, or `all`");
    request.from_minute = hours->from_minute, request.until_minute = hours->until_minute;
  }
  return {};
}

Status put_way(api::RemoteChange& request, const WayOptions& way, Blanks blanks) {
  TRY_STATUS(put_pace(request, way));
  if (!way.key.empty()) request.key = way.key;
  if (!way.region.empty()) request.region = way.region;
  if (way.ca == "system") {
    request.ca = "";
  } else if (!way.ca.empty()) {
    TRY(request.ca, certificates_file(way.ca));
  }
  if (!way.address.empty()) request.secrets.address = way.address;
  if (!way.secret_file.empty()) {
    TRY(request.secrets.secret_key, secret_file("--secret-file", way.secret_file, blanks));
  } else if (!way.key.empty()) {
    TRY(request.secrets.secret_key, secret_from_stdin("secret key", blanks));
  }
  return {};
}

}  // namespace covey
