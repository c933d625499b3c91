// The options and the help of `covey import`.
#include "features/import/cli/import_commands.h"

namespace covey {
namespace {

constexpr int kImportAnswerWithinSeconds = 180;  // the node may have to ask the old store

class ImportGrammar {
 public:
  ImportGrammar(CliOptions& options, ImportOptions& import) : options_(options), import_(import) {}

  CommandRow import() const {
    CommandRow group{"import", "move in from MinIO, from another S3 store or from a folder"};
    group.commands = {
        minio(),
        s3(),
        folder(),
        {"status",
         "show how far the import is, and what to do next",
         run(run_import_status),
         "covey import status --wait",
         {json(),
          {"--wait", &import_.wait,
           "show progress until the names are here; after the switch, until all bodies are"}}},
        {"pause",
         "stop the work in the background; clients still get every object",
         run(run_import_pause),
         "covey import pause",
         {json()}},
        {"resume", "go on after a pause", run(run_import_resume), "covey import resume", {json()}},
        set(),
        switch_over(),
        {"check",
         "compare both stores; exits with 0 if it finds no difference",
         run(run_import_check),
         "covey import check\n  covey import check --all",
         {json(),
          {"--all", &import_.all,
           "compare metadata, tags, retention, legal holds and up to 256 KiB of every version, "
           "not of a sample"}}},
        {"back",
         "return to the old store: close the buckets here, and send it the last writes",
         run(run_import_back),
         "covey import back --run ./point-to-minio",
         {json(),
          {"--run", &import_.run,
           "then run this shell command, which points the applications back"},
          force("also if the old store lacks writes that were made here"),
          yes()}},
        {"finish",
         "end the import and its way back; the old store is no longer needed",
         run(run_import_finish),
         "covey import finish",
         {json(),
          force("without a comparison, and also if bodies have not come: their versions are "
                "removed here"),
          yes()}},
        {"cancel",
         "before the switch or after `back`: remove what was imported; the old store keeps all",
         run(run_import_cancel),
         "covey import cancel",
         {json(), force("do not wait for a `back` that still sends writes to the old store"),
          yes()}},
    };
    return group;
  }

 private:
  std::function<int()> run(int (*command)(const CliOptions&, const ImportOptions&)) const {
    return [command, &options = options_, &import = import_] {
      options.answer_within_s = kImportAnswerWithinSeconds;
      return command(options, import);
    };
  }
  OptionRow json() const { return {"--json", &options_.json, "print JSON, for scripts"}; }
  OptionRow yes(const char* help = "do not ask") const { return {"--yes", &options_.yes, help}; }
  OptionRow force(const char* help) const { return {"--force", &options_.force, help}; }
  OptionRow secret_file() const {
    return {"--secret-file", &import_.secret_file, "read the secret from this file"};
  }
  OptionRow token_file() const {
    return {"--session-token-file", &import_.session_token_file,
            "read the token of a temporary key from this file (default: $AWS_SESSION_TOKEN)"};
  }
  OptionRow token_stdin() const {
    return {"--session-token-stdin", &import_.session_token_stdin,
            "read that token from standard input, after the secret"};
  }
  OptionRow bandwidth() const {
    return {"--bandwidth", &import_.bandwidth,
            "the most to copy in a second: 20Mbit, 2MB (default: unlimited)"};
  }
  OptionRow hours() const {
    return {"--hours", &import_.hours,
            "copy only then, by the node's time zone: 22:00-06:00 (default: all)"};
  }
  OptionRow fast() const {
    return {"--fast", &import_.fast, "do not rest between steps for the sake of applications"};
  }
  OptionRow ca() const {
    return {"--ca", &import_.ca, "a PEM file with whom to trust for TLS (default: system)"};
  }

  std::vector<OptionRow> start(const char* key_help, OptionRow own) const {
    return {
        json(),
        {"address", &import_.address, "the S3 address of the old store: http://HOST:PORT", true},
        {"--key", &import_.key, key_help, true},
        secret_file(),
        token_file(),
        token_stdin(),
        {"--bucket", &import_.buckets, "bring only this bucket (repeatable; default: all)"},
        own,
        {"--owner", &import_.owner,
         "if no users come: who owns the buckets here (default: a new user with the same key)"},
        {"--no-way-back", &import_.no_way_back, "never write to the old store"},
        bandwidth(),
        hours(),
        fast(),
        {"--region", &import_.region, "the region there (default: us-east-1)"},
        ca(),
        {"--dry-run", &import_.dry_run, "only show what would come, and what would not"},
        yes(),
    };
  }

  CommandRow minio() const {
    return {"minio", "start an import of MinIO's buckets and users, while applications go on there",
            run(run_import_minio),
            "covey import minio http://old:9000 --key ROOT --dry-run\n"
            "  covey import minio http://old:9000 --key ROOT --bandwidth 200Mbit",
            start("the name of MinIO's root user; the command asks for the password",
                  {"--no-users", &import_.no_users, "bring no users, groups and policies"})};
  }

  CommandRow s3() const {
    return {
        "s3", "start an import of the buckets of any S3 store, without its users",
        run(run_import_s3),
        "covey import s3 https://s3.example.net --key AK... --region eu-central-1 --bucket "
        "photos",
        start("the access key there; the command asks for its secret",
              {"--virtual-hosts", &import_.virtual_hosts, "put the bucket into the host's name"})};
  }

  CommandRow folder() const {
    return {"folder",
            "copy the files of a folder into a bucket; run it again to go on after a break",
            run(run_import_folder),
            "covey import folder /mnt/usb/photos --bucket photos\n"
            "  covey import folder /srv/scans --bucket archive --prefix scans --owner alice",
            {json(),
             {"path", &import_.path, "a folder on this box", true},
             {"--bucket", &import_.bucket, "the bucket; it is made if it is missing", true},
             {"--prefix", &import_.prefix, "put the files below this folder of the bucket"},
             {"--owner", &import_.owner, "the user who owns a new bucket (default: the only user)"},
             bandwidth(),
             hours()}};
  }

  CommandRow set() const {
    return {"set",
            "change the pace, or the way to the old store; what you do not give stays",
            run(run_import_set),
            "covey import set --bandwidth 20Mbit --hours 22:00-06:00\n"
            "  covey import set --bandwidth unlimited --hours all --fast",
            {json(),
             bandwidth(),
             hours(),
             fast(),
             {"--gentle", &import_.gentle, "the opposite of --fast"},
             {"--key", &import_.key, "another key there; the command asks for its secret"},
             secret_file(),
             token_file(),
             token_stdin(),
             {"--address", &import_.address,
              "another address of the same store, if this cluster takes over the first one"},
             ca()}};
  }

  CommandRow switch_over() const {
    return {"switch",
            "move the applications here: take the last changes, and open the buckets",
            run(run_import_switch),
            "covey import switch\n  covey import switch --run ./point-to-covey",
            {json(),
             {"--run", &import_.run, "a shell command that points the applications here"},
             force("also if keys have failed: they will be missing here"),
             yes("do not wait for Enter: the applications are stopped, or point here already")}};
  }

  CliOptions& options_;
  ImportOptions& import_;
};

}  // namespace

std::vector<CommandRow> ImportCommands::grammar(CliOptions& options) {
  return {ImportGrammar(options, import).import()};
}

}  // namespace covey
