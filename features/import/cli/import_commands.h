// `covey import`.
#pragma once

#include <string>
#include <vector>

#include "cli/commands.h"
#include "features/replication/cli/way_options.h"

namespace covey {

struct ImportOptions : WayOptions {
  std::vector<std::string> buckets;
  std::string owner, run, session_token_file;
  bool session_token_stdin = false;
  bool no_users = false, no_way_back = false, virtual_hosts = false;
  bool fast = false, gentle = false, dry_run = false, wait = false, all = false;
  // folder
  std::string path, bucket, prefix;
};

struct ImportCommands final : FeatureCommands {
  std::vector<CommandRow> grammar(CliOptions& options) override;
  void print_status(const Json& status) const override;
  ImportOptions import;
};

int run_import_minio(const CliOptions& options, const ImportOptions& import);
int run_import_s3(const CliOptions& options, const ImportOptions& import);
int run_import_folder(const CliOptions& options, const ImportOptions& import);
int run_import_status(const CliOptions& options, const ImportOptions& import);
int run_import_pause(const CliOptions& options, const ImportOptions& import);
int run_import_resume(const CliOptions& options, const ImportOptions& import);
int run_import_set(const CliOptions& options, const ImportOptions& import);
int run_import_switch(const CliOptions& options, const ImportOptions& import);
int run_import_check(const CliOptions& options, const ImportOptions& import);
int run_import_back(const CliOptions& options, const ImportOptions& import);
int run_import_finish(const CliOptions& options, const ImportOptions& import);
int run_import_cancel(const CliOptions& options, const ImportOptions& import);

// The state of the import, as request(). That there is no import is an error.
Json request_import(const CliOptions& options, int& exit_code);

}  // namespace covey
