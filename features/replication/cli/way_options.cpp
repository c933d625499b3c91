#include "features/replication/cli/way_options.h"

#include <fmt/format.h>

#include "cli/secret_input.h"
#include "features/replication/cli/link_text.h"

namespace covey {

Status put_switch(Json& wish, const char* field, bool on, bool off, std::string_view options) {
  if (on && off) return fail(ErrorCode::kInvalid, fmt::format("give only one of {}", options));
  if (on || off) wish[field] = on;
  return {};
}

Status put_pace(Json& wish, const WayOptions& way) {
  if (!way.bandwidth.empty()) {
    const auto rate = parse_bandwidth(way.bandwidth);
    if (!rate)
      return fail(ErrorCode::kInvalid,
                  "--bandwidth takes bits or bytes a second, such as 20Mbit or 2MB, or unlimited");
    wish["bytes_per_second"] = *rate;
  }
  if (!way.hours.empty()) {
    const auto hours = parse_hours(way.hours);
    if (!hours)
      return fail(ErrorCode::kInvalid,
                  "--hours takes two different times of the day, such as 22:00-06:00, or all");
    wish["from_minute"] = hours->from_minute, wish["until_minute"] = hours->until_minute;
  }
  return {};
}

Status put_way(Json& wish, const WayOptions& way, Blanks blanks) {
  TRY_STATUS(put_pace(wish, way));
  if (!way.key.empty()) wish["key"] = way.key;
  if (!way.region.empty()) wish["region"] = way.region;
  if (way.ca == "system") {
    wish["ca"] = "";
  } else if (!way.ca.empty()) {
    TRY(wish["ca"], certificates_file(way.ca));
  }
  Json secrets = Json::object();
  if (!way.address.empty()) secrets["address"] = way.address;
  if (!way.secret_file.empty()) {
    TRY(secrets["secret_key"], secret_file("--secret-file", way.secret_file, blanks));
  } else if (!way.key.empty()) {
    TRY(secrets["secret_key"], secret_from_stdin("secret key", blanks));
  }
  wish["secrets"] = std::move(secrets);
  return {};
}

}  // namespace covey
