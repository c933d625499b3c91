// covey doctor: what this box, the others and the S3 endpoint say of themselves, in one table.
#include <fmt/format.h>
#include <unistd.h>

#include <csignal>

#include "base/core/ids.h"
#include "box/service.h"
#include "cli/commands.h"
#include "doctor/box.h"
#include "doctor/clients.h"

namespace covey {
namespace {

constexpr const char* kDoctorName = "covey doctor";  // whose key it makes

// With a key that is made for it and taken back.
Findings examine_s3(const CliOptions& options, const Config& config, WallTime now) {
  Findings findings;
  auto made = ask_admin(config, "POST", "/v1/keys", {{"name", kDoctorName}});
  if (!made || made->status != 200) {
    std::string why = made ? text_of(made->json, "message") : made.error().message;
    Notes("S3", findings)
        .bad("cannot create an access key: " + why, "covey status says what is missing");
    return findings;
  }
  // The bucket and the key are removed even when somebody loses patience.
  auto interrupted = std::signal(SIGINT, SIG_IGN);
  S3Session::Access access;
  access.endpoint = options.endpoint.empty() ? local_s3_endpoint(config) : options.endpoint;
  access.access_key = text_of(made->json, "access_key");
  access.secret_key = text_of(made->json, "secret_key");
  access.region = config.region, access.domain = config.s3_domain, access.now = now;
  access.bucket = fmt::format("covey-doctor-{}-{}", now.ms, ::getpid());
  findings = try_clients(S3Session(access));
  auto gone = ask_admin(config, "DELETE", "/v1/keys/" + access.access_key);
  if (!gone || gone->status != 200)
    Notes("S3", findings)
        .warning("the key " + access.access_key + " could not be deleted",
                 "covey key delete " + access.access_key);
  std::signal(SIGINT, interrupted);
  return findings;
}

// Without settings or a running node it says what it can see.
Findings examine_all(const CliOptions& options) {
  Findings findings;
  Notes settings("settings", findings);
  const std::string file = find_config(options.config);
  auto config = load_config(file);
  if (!config) {
    settings.bad(config.error().message,
                 config.is(ErrorCode::kNotFound) ? "covey init, or covey join TOKEN" : "edit it");
    return findings;
  }
  if (config->warnings.empty()) settings.fine(file);
  for (const SettingWarning& one : config->warnings) settings.warning(one.message, "edit it");
  auto reply = ask_admin(*config, "GET", "/v1/doctor");
  if (!reply || reply->status != 200) {
    Notes("node", findings)
        .bad(reply ? text_of(reply->json, "message") : reply.error().message,
             start_command(config->file));
    Findings box = examine_box(*config, false);
    findings.insert(findings.end(), box.begin(), box.end());
    return findings;
  }
  Findings nodes = findings_from(reply->json["findings"]);
  findings.insert(findings.end(), nodes.begin(), nodes.end());
  WallTime now{static_cast<int64_t>(number_of(reply->json, "now_ms"))};
  Findings s3 = examine_s3(options, *config, now);
  findings.insert(findings.end(), s3.begin(), s3.end());
  return findings;
}

void print(const Findings& findings) {
  for (const Finding& one : findings) {
    bool fine = one.verdict == Finding::Verdict::kFine, bad = one.verdict == Finding::Verdict::kBad;
    fmt::print("{:<8} {:<22} {}{}{}\n",
               fine  ? "fine"
               : bad ? "BAD"
                     : "warning",
               one.check, one.node, one.node.empty() ? "" : ": ", one.what);
    if (!one.mend.empty()) fmt::print("         -> {}\n", one.mend);
  }
}

}  // namespace

int run_doctor(const CliOptions& options) {
  Findings findings = examine_all(options);
  size_t bad = 0, warnings = 0;
  for (const Finding& one : findings) {
    bad += one.verdict == Finding::Verdict::kBad;
    warnings += one.verdict == Finding::Verdict::kWarning;
  }
  if (options.json) {
    Json json;
    json["fine"] = bad == 0, json["bad"] = bad, json["warnings"] = warnings;
    json["findings"] = to_json(findings);
    fmt::print("{}\n", json.dump(2, ' ', false, Json::error_handler_t::replace));
  } else {
    print(findings);
    fmt::print("\n{} checks: {} bad, {} warnings\n", findings.size(), bad, warnings);
  }
  return bad == 0 ? kExitOk : kExitFailed;
}

}  // namespace covey
