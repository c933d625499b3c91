// covey doctor: what this box, the others and the S3 endpoint say of themselves, in one table.
#include <unistd.h>
#include <csignal>

#include "base/core/ids.h"
#include "base/core/text.h"
#include "box/service.h"
#include "cli/commands.h"
#include "cli/doctor_text.h"
#include "cli/print.h"
#include "doctor/box.h"
#include "doctor/clients.h"

namespace covey {
namespace {

constexpr const char* kDoctorName = "covey doctor";  // whose key it makes

// With a key that is made for it and taken back.
Findings examine_s3(const std::string& endpoint, const Config& config, WallTime now) {
  Findings findings;
  auto made = ask_node(config, api::kCreateKey, {.name = kDoctorName});
  if (!made) {
    Notes("S3", findings)
        .bad("cannot create an access key: " + made.error().message,
             "check the cluster: covey status");
    return findings;
  }
  // The bucket and the key are removed even when somebody loses patience.
  auto interrupted = std::signal(SIGINT, SIG_IGN);
  S3Session::Access access;
  access.endpoint = endpoint.empty() ? local_s3_endpoint(config) : endpoint;
  access.access_key = made->access_key, access.secret_key = made->secret_key;
  access.region = config.region, access.domain = config.s3_domain, access.now = now;
  access.bucket = fmt::format("covey-doctor-{}-{}", now.ms, ::getpid());
  findings = try_clients(S3Session(access));
  if (!ask_node(config, api::kDeleteKey, {access.access_key}))
    Notes("S3", findings)
        .warning("the key " + access.access_key + " could not be deleted",
                 "covey key delete " + access.access_key);
  std::signal(SIGINT, interrupted);
  return findings;
}

// Only the status knows whether the secret has a backup.
void examine_secret_backup(const Config& config, Findings& findings) {
  const auto status = ask_node(config, api::kGetStatus).value_or(api::ClusterStatus());
  for (const api::Problem& problem : status.problems)
    if (problem.kind == "secret-not-backed-up")
      Notes("secret", findings)
          .warning(problem.what + ": " + problem.means, joined(problem.next, "; "));
}

// Without settings or a running node it says what it can see.
Findings examine_all(const Cli& cli, const std::string& endpoint) {
  Findings findings;
  Notes settings("settings", findings);
  auto config = cli.config();
  if (!config) {
    const char* fix =
        config.is(ErrorCode::kDenied) ? "sudo covey doctor" : "correct the configuration file";
    settings.bad(config.error().message,
                 config.is(ErrorCode::kNotFound)
                     ? "create a cluster with `covey init`, or join one with `covey join TOKEN`"
                     : fix);
    return findings;
  }
  if (config->warnings.empty()) settings.fine(config->file);
  for (const SettingWarning& one : config->warnings)
    settings.warning(one.message, "correct the configuration file");
  auto reply = ask_node(*config, api::kExamine);
  if (!reply) {
    Notes("node", findings).bad(reply.error().message, start_command(config->file));
    Findings box = examine_box(*config, false);
    findings.insert(findings.end(), box.begin(), box.end());
    return findings;
  }
  Findings nodes = findings_from(reply->findings);
  findings.insert(findings.end(), nodes.begin(), nodes.end());
  examine_secret_backup(*config, findings);
  Findings s3 = examine_s3(endpoint, *config, WallTime{reply->now_ms});
  findings.insert(findings.end(), s3.begin(), s3.end());
  return findings;
}

Exit run_doctor(const Cli& cli, const std::string& endpoint, bool verbose) {
  const Findings findings = examine_all(cli, endpoint);
  api::DoctorReport report{.findings = to_api(findings)};
  for (const Finding& one : findings) {
    report.bad += one.verdict == Finding::Verdict::kBad;
    report.warnings += one.verdict == Finding::Verdict::kWarning;
  }
  report.fine = report.bad == 0;
  if (cli.json)
    print_json(report);
  else
    fmt::print("{}", doctor_text(report, verbose, Screen::of_standard_output()));
  return report.fine ? kExitOk : kExitFailed;
}

}  // namespace

void add_doctor_command(Command root) {
  auto& endpoint = root.arguments<std::string>();
  bool& verbose = root.arguments<bool>();
  root.add("doctor", "check all nodes and S3 client access, and show how to fix each problem",
           run_doctor, endpoint, verbose)
      .example("covey doctor --endpoint https://s3.example.net")
      .json()
      .option("--verbose", verbose, "also list the checks that passed")
      .option("--endpoint", endpoint,
              "the S3 endpoint to check, such as a load balancer (default: this node)");
}

}  // namespace covey
