// The grammar of the command line. CLI11 throws; nothing it throws leaves this file.
#include "cli/cli.h"

#include <fmt/format.h>

#include <CLI/CLI.hpp>

#include "base/core/nearest.h"
#include "cli/class_commands.h"
#include "cli/commands.h"
#include "cli/manual.h"
#include "proto/protocol.h"
#include "report/version.h"

namespace covey {
namespace {

using Run = int (*)(const CliOptions&);

class Grammar {
 public:
  Grammar(CliOptions& options, int& code) : options_(options), code_(code) {
    app.require_subcommand(1);
    app.set_help_flag("-h,--help", "show this help");
    app.add_option(
        "--config", options.config,
        "the settings file (default: $COVEY_CONFIG, ./covey.toml, /etc/covey/covey.toml)");
    app.set_version_flag("--version", version_line(), "show the version");
    CLI::App* help =
        app.add_subcommand("help", "show the help of a command, as `covey COMMAND --help` does");
    help->add_option("command", options.words, "such as: node remove");
    help->callback([this] { code_ = show_help(); });
    setup();
    status();
    keys();
    buckets();
    add_row(app, class_grammar(options_, class_));
    encryption_keys();
    rights();
    for (FeatureCommands* feature : options.features)
      for (const CommandRow& row : feature->grammar(options_)) add_row(app, row);
    texts();
    // Last: every command begins with the footer that its parent has then.
    app.footer(
        "Examples:\n  covey init --serve\n  covey key create --name backup\n"
        "  covey status --watch\n\nExit codes: 0 success, 1 refused, failed or not healthy, 2 "
        "wrong arguments, settings or names, 3 no node answers.");
  }
  CLI::App app{"Covey: S3 storage on a few small machines, without a master.", "covey"};
  // These need more than the node's admin socket.
  CLI::App *init = nullptr, *join = nullptr, *serve = nullptr, *rebuild = nullptr;

  // Says what is wrong with the command line. The library would say "A subcommand is required"
  // for every mistyped command.
  int explain(const CLI::ParseError& error) {
    CLI::App* at = &app;
    while (!at->get_subcommands().empty()) at = at->get_subcommands().front();
    std::vector<std::string> known = commands_of(*at);
    if (known.empty() || error.get_exit_code() == 0) return app.exit(error);
    std::string path;
    for (CLI::App* up = at; up; up = up->get_parent()) path = up->get_name() + " " + path;
    path.pop_back();
    const std::vector<std::string> words = app.remaining(true);
    for (const std::string& word : words) {
      if (word.starts_with('-')) continue;
      std::string meant = nearest_name(word, known);
      fmt::print(stderr, "{}: there is no command `{}`{}\n", path, word,
                 meant.empty() ? "" : "; did you mean `" + meant + "`?");
      break;
    }
    if (words.empty()) fmt::print(stderr, "{}: a command is missing\n", path);
    std::string all;
    for (const std::string& name : known) all += (all.empty() ? "" : ", ") + name;
    fmt::print(stderr, "Commands: {}. For details: {} --help\n", all, path);
    return kExitUsage;
  }

 private:
  static std::string version_line() {
    // Scripts read the version at the start and the level at the end.
    return fmt::format("covey {}, commit {}, level {}", kCoveyVersion, kCoveyCommit, kClusterLevel);
  }
  static std::vector<std::string> commands_of(CLI::App& app) {
    std::vector<std::string> names;
    for (const CLI::App* one : app.get_subcommands([](CLI::App*) { return true; }))
      names.push_back(one->get_name());
    return names;
  }
  int show_help() {
    CLI::App* at = &app;
    for (const std::string& word : options_.words) {
      auto found = at->get_subcommands([&word](CLI::App* one) { return one->get_name() == word; });
      if (found.empty()) {
        fmt::print(stderr, "covey: there is no command `{}`; covey --help lists them\n", word);
        return kExitUsage;
      }
      at = found.front();
    }
    // App::help() would print the help of the command that was parsed, which is `help` itself.
    fmt::print("{}",
               at->get_formatter()->make_help(at, at->get_name(), CLI::AppFormatMode::Normal));
    return kExitOk;
  }
  static CommandText text_of(CLI::App& app) {
    CommandText text{app.get_name(), app.get_description(), app.get_footer(), {}, {}};
    for (const CLI::Option* option : app.get_options()) {
      OptionText one;
      for (const std::string& name : option->get_snames()) one.names.push_back("-" + name);
      for (const std::string& name : option->get_lnames()) one.names.push_back("--" + name);
      if (one.names.empty())
        one.value = option->get_name();
      else if (option->get_items_expected_max() > 0)
        one.value = "VALUE";
      one.help = option->get_description();
      text.options.push_back(std::move(one));
    }
    for (CLI::App* one :
         app.get_subcommands([](CLI::App* command) { return !command->get_group().empty(); }))
      text.commands.push_back(text_of(*one));
    return text;
  }
  void texts() {
    CLI::App* shell = app.add_subcommand(
        "completion", "print a script with which a shell completes covey's commands");
    shell->footer("Example:\n  source <(covey completion bash)");
    shell->add_option("shell", options_.words, "the shell: bash, zsh or fish")
        ->required()
        ->check(CLI::IsMember({"bash", "zsh", "fish"}));
    shell->callback([this] {
      fmt::print("{}", completion(text_of(app), options_.words.front()));
      code_ = kExitOk;
    });
    // The package's build makes the man pages with it, and deploy/reference its pages.
    CLI::App* manual = app.add_subcommand("manual", "the man page of section 1 or 5")->group("");
    manual->add_option("section", options_.words)
        ->required()
        ->check(CLI::IsMember({"1", "5", "settings"}));
    manual->callback([this] {
      const std::string& section = options_.words.front();
      if (section == "1") fmt::print("{}", man_page(text_of(app), kCoveyVersion));
      if (section == "5") fmt::print("{}", settings_page(config_template(), kCoveyVersion));
      if (section == "settings") fmt::print("{}", settings_reference());
      code_ = kExitOk;
    });
  }
  CLI::App* add(CLI::App& parent, const char* name, const char* help, Run run,
                const char* example = nullptr) {
    CLI::App* command = parent.add_subcommand(name, help);
    command->fallthrough();  // --config may stand anywhere
    if (example) command->footer(std::string("Example:\n  ") + example);
    if (run) command->callback([this, run] { code_ = run(options_); });
    return command;
  }
  CLI::App* with_json(CLI::App* command) {
    command->add_flag("--json", options_.json, "print JSON, for scripts");
    return command;
  }
  void with_yes(CLI::App* command) {
    command->add_flag("--yes", options_.yes,
                      "do not ask, even if fewer copies remain or a disk nearly fills up");
  }
  CLI::App& group(const char* name, const char* help, CLI::App* parent = nullptr) {
    CLI::App* command = (parent ? parent : &app)->add_subcommand(name, help);
    command->require_subcommand(1);
    command->fallthrough();
    return *command;
  }
  static void add_row(CLI::App& command, const OptionRow& row) {
    CLI::Option* option = nullptr;
    if (bool* const* flag = std::get_if<bool*>(&row.value))
      option = command.add_flag(row.name, **flag, row.help);
    else if (std::string* const* text = std::get_if<std::string*>(&row.value))
      option = command.add_option(row.name, **text, row.help);
    else if (uint64_t* const* number = std::get_if<uint64_t*>(&row.value))
      option = command.add_option(row.name, **number, row.help)
                   ->check(CLI::Range(int64_t{1}, INT64_MAX).description(""));
    else
      option =
          command.add_option(row.name, *std::get<std::vector<std::string>*>(row.value), row.help)
              ->allow_extra_args(false);
    option->required(row.required);
  }
  void add_row(CLI::App& parent, const CommandRow& row) {
    CLI::App& command = row.run ? *add(parent, row.name, row.help, nullptr, row.example)
                                : group(row.name, row.help, &parent);
    if (row.run) command.callback([this, run = row.run] { code_ = run(); });
    for (const OptionRow& option : row.options) add_row(command, option);
    for (const CommandRow& below : row.commands) add_row(command, below);
  }
  void place_options(CLI::App* command) {
    command->add_option("--dir", options_.dir, "the folder for settings, secret and data");
    command->add_option("--name", options_.name, "the name of this box (default: its host name)");
    command->add_option("--zone", options_.zone,
                        "the zone that this box is in; copies are spread over zones");
    command->add_option("--advertise", options_.advertise,
                        "the address at which other nodes reach this box");
  }

  void setup() {
    init = add(app, "init", "set up the first box: write covey.toml and the cluster's secret",
               nullptr, "covey init --name node1 --zone attic --serve");
    place_options(init);
    init->add_option("--seed", options_.seeds,
                     "the gossip address of another node (repeatable); the cluster's secret must "
                     "already be on this box");
    serve = add(app, "serve", "run the node in the foreground; logs go to standard error", nullptr);
    join =
        add(app, "join",
            "add this box to an existing cluster; a former member of that cluster keeps its data",
            nullptr, "covey join covey2-... --zone cellar --serve");
    place_options(join);
    join->add_flag("--yes", options_.yes,
                   "discard this box's own cluster without asking, if it is empty");
    for (CLI::App* command : {init, join}) {
      command->add_flag("--serve", options_.serve,
                        "run the node afterwards, or start the package's service");
      command->add_option("--data-dir", options_.data_dirs,
                          "a folder for data, such as /mnt/usb/covey on another disk (repeatable)");
    }
    add(app, "prepare",
        "let the package's service use the folders in covey.toml; run it as root after you changed "
        "them",
        run_prepare);
    join->add_option("token", options_.token, "the invitation that `covey invite` printed")
        ->required();
    CLI::App* invite =
        with_json(add(app, "invite", "print an invitation, which lets other boxes join the cluster",
                      run_invite, "covey invite --expires 10m"));
    invite->add_option("--expires", options_.expires,
                       "how long the invitation is valid (default: 1h)");
    CLI::App* card = add(
        group("image", "files for the memory cards of new boxes"), "user-data",
        "print the cloud-init file for a flashed card; its box joins the cluster at the first "
        "start",
        run_image_user_data,
        "covey image user-data --name pi2 --zone attic --ssh-key ~/.ssh/id_ed25519.pub >user-data");
    card->add_option("--name", options_.name,
                     "the name of the new box, in the network and in the cluster")
        ->required();
    card->add_option("--zone", options_.zone, "the zone that the new box will be in");
    card->add_option("--ssh-key", options_.ssh_key, "a file with the public keys that may log in");
    card->add_option("--sources", options_.sources,
                     "the file of an apt source that has the package, as `deploy/package repo` "
                     "writes it (default: the apt source of this box)");
    card->add_option("--expires", options_.card_expires,
                     "how long the box may join, counted from now (default: 1d)");
    add(app, "version", "show the version and the highest cluster level that it supports",
        [](const CliOptions&) {
          fmt::print("{}\n", version_line());
          return static_cast<int>(kExitOk);
        });
  }

  void status() {
    CLI::App* status = with_json(
        add(app, "status",
            "show the cluster's health, its nodes and what to do next; exits with 0 if healthy",
            run_status, "covey status --watch"));
    status->add_flag("--watch", options_.watch, "update every two seconds");
    status->add_flag("--jobs", options_.jobs, "show the background jobs of this node instead");
    with_json(
        add(app, "reload",
            "read covey.toml and the TLS certificate again, and show which changes need a restart",
            run_reload));
    trace();
    CLI::App* doctor = with_json(add(
        app, "doctor", "check all boxes and what S3 clients need, and show how to fix each fault",
        run_doctor, "covey doctor --endpoint https://s3.example.net"));
    doctor->add_option("--endpoint", options_.endpoint,
                       "the S3 endpoint to check, such as a load balancer (default: this node)");
    CLI::App& node = group("node", "the nodes of the cluster");
    with_json(add(node, "list", "list the nodes that gossip knows", run_nodes));
    CLI::App* remove =
        add(node, "remove", "remove nodes, running or dead; the other nodes get their data first",
            run_node_remove, "covey node remove node4 node5");
    CLI::App* drain = add(node, "drain", "remove running nodes, as `covey node remove` does",
                          run_node_remove, "covey node drain node4");
    for (CLI::App* command : {remove, drain})
      command->add_option("node", options_.remove, "the nodes, by name, address or id")->required();
    CLI::App* back = add(node, "add", "add nodes that were removed before", run_node_add);
    back->add_option("node", options_.add, "the nodes, by name, address or id")->required();
    for (CLI::App* command : {remove, drain, back}) {
      command->add_flag("--no-wait", options_.no_wait, "do not wait until the change is complete");
      with_yes(command);
    }
    CLI::App* check = with_json(
        add(node, "check", "show whether a box can be unplugged safely; exits with 0 if it can",
            run_node_check));
    check->add_option("node", options_.node, "the node, by name, address or id")->required();
    repair();
    meta();
    layout();
    recover();
    secret();
  }

  void trace() {
    CLI::App* trace =
        add(app, "trace", "show S3 requests to all nodes as they arrive, until Ctrl-C", run_trace,
            "covey trace --errors --bucket photos");
    trace->add_flag("--errors", options_.errors, "only failed requests");
    trace->add_option("--bucket", options_.bucket, "only requests for this bucket");
    trace->add_option("--key", options_.key, "only requests for keys with this prefix");
    trace->add_option("--node", options_.node,
                      "only requests to this node, by name, address or id");
    trace->add_flag("--json", options_.json, "print each request as a line of the access log");
    CLI::App* who = with_json(
        add(app, "who", "show who read, wrote, copied or deleted an object, through any node",
            nullptr, "covey who photos/2026/cat.jpg\n  covey who photos/2026/"));
    who->add_option("--last", last_, "how many records to show, the latest ones (default: 100)")
        ->check(CLI::Range(1, 1000));
    who->add_option("object", options_.resource,
                    "BUCKET/KEY, or BUCKET/PREFIX/ for all objects below the prefix")
        ->required();
    who->callback([this] { code_ = run_who(options_, last_); });
  }

  void recover() {
    CLI::App* recover =
        with_json(add(app, "recover",
                      "the last resort when most nodes are lost for good: go on with the remaining "
                      "ones. Without --accept-loss it only shows what would be lost",
                      run_recover, "covey recover --read-only\n  covey recover node2 node3"));
    CLI::Option* lost =
        recover->add_option("node", options_.lost, "the lost nodes, by name, address or id");
    recover
        ->add_flag("--read-only", options_.read_only,
                   "give up nothing: this node answers reads from the remaining copies until "
                   "enough other nodes are back")
        ->excludes(lost);
    recover->add_flag("--accept-loss", options_.accept_loss,
                      "go on without the lost nodes, and give up the data that only they had");
  }

  void secret() {
    CLI::App& secret = group("secret", "the cluster's secret, which all nodes share");
    CLI::App* rotate = with_json(add(
        secret, "rotate", "replace the secret on all nodes, while they serve", run_secret_rotate));
    rotate->add_flag("--force", options_.force,
                     "do not wait for members that are down; each of them then needs a new "
                     "invitation (covey invite)");
    rotate->add_flag("--no-wait", options_.no_wait, "do not wait until the rotation is complete");
    with_json(add(secret, "status",
                  "show whether a rotation is under way, and for which nodes it waits; exits with "
                  "0 if there is none",
                  run_secret_status));
    add(secret, "show", "print the secret, for a backup; anybody who has it can join the cluster",
        run_secret_show, "covey secret show > /media/safe/covey.secret");
  }

  void meta() {
    CLI::App& meta = group("meta", "take snapshots of this node's metadata, or rebuild it");
    CLI::App* snapshot = with_json(add(
        meta, "snapshot",
        "write a verified snapshot to the first data directory now; exits with 0 if that worked",
        run_meta_snapshot));
    snapshot->add_flag(
        "--list", options_.list,
        "only list the snapshots; exits with 0 if the metadata can be rebuilt from them");
    rebuild = add(meta, "rebuild",
                  "rebuild the metadata from the data directories; the node must not run", nullptr,
                  "covey meta rebuild --node && covey serve");
    RebuildOptions& wish = options_.rebuild;
    CLI::Option* node = rebuild->add_flag(
        "--node", wish.node,
        "the other nodes are healthy: this node takes its old place under a new id");
    CLI::Option* cluster = rebuild->add_flag(
        "--cluster", wish.cluster, "most nodes lost their metadata: restore this node's as it was");
    node->excludes(cluster);
    rebuild->add_flag("--replace", wish.replace, "move existing metadata aside");
    rebuild->add_flag("--accept-loss", wish.accept_loss,
                      "with --cluster: go on even if acknowledged writes may be missing");
  }

  void repair() {
    CLI::App& repair =
        group("repair", "this node's scrub, which verifies all blocks and replaces bad ones");
    with_json(
        add(repair, "status", "show how far the scrub is and what it found", run_repair_status));
    with_json(add(repair, "start", "verify all blocks now, at full speed", run_repair_start));
    with_json(add(repair, "pause", "pause the scrub until `resume` or `start`; repairs continue",
                  run_repair_pause));
    with_json(add(repair, "resume", "continue a paused scrub", run_repair_resume));
  }

  void layout() {
    CLI::App& layout = group("layout", "which node holds which data");
    with_json(add(layout, "show", "show members, zones and partitions", run_layout));
    CLI::App* plan =
        with_json(add(layout, "plan", "show what a change would move, without beginning it",
                      run_layout_plan, "covey layout plan --remove node4"));
    CLI::App* apply =
        add(layout, "apply",
            "begin the change that `plan` shows: new nodes, changed zones and capacities",
            run_layout_apply);
    for (CLI::App* command : {plan, apply}) {
      command->add_option("--remove", options_.remove, "remove this node (repeatable)");
      command->add_option("--add", options_.add,
                          "add this node, which was removed before (repeatable)");
    }
    apply->add_flag("--no-wait", options_.no_wait, "do not wait until the change is complete");
    with_yes(apply);
    add(layout, "revert", "revert the change that is under way", run_layout_revert);
  }

  void keys() {
    CLI::App& key = group("key", "access keys of S3 users");
    CLI::App* create = with_json(add(key, "create", "create a key; its secret is shown only once",
                                     run_key_create, "covey key create --name backup"));
    CLI::App* import = with_json(
        add(key, "import", "import an existing key; its secret is read from standard input",
            run_key_import,
            "covey key import --access-key AKIA... --name old --secret-key-stdin < file"));
    import->add_option("--access-key", options_.access_key, "the key to import")->required();
    import->add_flag("--secret-key-stdin", options_.secret_on_stdin,
                     "read the secret from standard input without asking");
    for (CLI::App* command : {create, import}) {
      command
          ->add_option("--name", options_.name,
                       "the name of the key's user; S3 shows it as DisplayName")
          ->required();
      command->add_option("--user", options_.user,
                          "give the key to an existing user, by name or id");
      command->add_option("--new-user-id", options_.new_user_id,
                          "give the new user this id, such as the id from another system");
      command->add_option_function<std::string>(
          "--user-id", [this](const std::string& id) { options_.user = options_.new_user_id = id; },
          "deprecated: --user if that user exists, else --new-user-id");
      command->add_flag("--no-create-buckets", options_.no_buckets,
                        "the user may not create buckets");
    }
    with_json(add(key, "list", "list all keys, without secrets", run_key_list));
    CLI::App* show = with_json(add(key, "show", "show a key, without its secret", run_key_show));
    CLI::App* drop = with_json(add(key, "delete", "delete a key", run_key_delete));
    for (CLI::App* command : {show, drop})
      command
          ->add_option("access-key", options_.access_key, "the key, as `covey key list` shows it")
          ->required();
    drop->add_flag("--yes", options_.yes, "do not ask, even if a bucket's owner has no other key");
  }

  void quota_options(CLI::App* command) {
    command->add_option("--bytes", options_.bytes,
                        "the maximum size, such as 500M, 10G or 2T; `none` for no limit");
    command->add_option("--objects", options_.objects,
                        "the maximum number of objects; `none` for no limit");
    command->add_flag("--none", options_.no_quota, "remove both limits");
  }

  void buckets() {
    CLI::App& bucket = group("bucket", "buckets and who may use them");
    CLI::App* create = with_json(add(bucket, "create", "create a bucket", run_bucket_create,
                                     "covey bucket create photos --key CV..."));
    create->add_option("--key", options_.key, "an access key of the owner")->required();
    create
        ->add_option("--consistency", options_.consistency,
                     "`strong` (default), or `available`: every site accepts writes while it is "
                     "cut off, and concurrent writes are merged")
        ->check(CLI::IsMember({"strong", "available"}));
    CLI::App* conflicts = with_json(add(bucket, "conflicts",
                                        "list the writes to an `available` bucket that lost to "
                                        "concurrent ones, as this node saw them",
                                        run_bucket_conflicts, "covey bucket conflicts photos"));
    with_json(add(bucket, "list", "list all buckets and what they hold", run_bucket_list));
    CLI::App* show = with_json(
        add(bucket, "show", "show a bucket's owner, grants, size and quota", run_bucket_show));
    CLI::App* drop = with_json(add(bucket, "delete", "delete an empty bucket", run_bucket_delete));
    CLI::App* allow = with_json(
        add(bucket, "allow",
            "set what a user may do in a bucket; without --read, --write and --owner: nothing",
            run_bucket_allow, "covey bucket allow photos --key CV... --read --write"));
    allow->add_option("--key", options_.key, "the user, by an access key");
    allow->add_option("--user,--user-id", options_.user, "the user, by name or id");
    allow->add_flag("--read", options_.read, "list the bucket and read objects");
    allow->add_flag("--write", options_.write, "write and delete objects");
    allow->add_flag("--owner", options_.owner,
                    "read, write, and change all settings except the policy");
    CLI::App* give = with_json(add(bucket, "give", "give a bucket to another user", run_bucket_give,
                                   "covey bucket give photos --user alice"));
    give->add_option("--user,--user-id", options_.user, "the new owner, by name or id")->required();
    CLI::App* quota = with_json(add(
        bucket, "quota", "limit what a bucket may hold; a limit that is not named does not change",
        run_bucket_quota, "covey bucket quota photos --bytes 10G --objects 100000"));
    quota_options(quota);
    for (CLI::App* command : {create, show, drop, allow, conflicts, give, quota})
      command->add_option("bucket", options_.bucket, "the bucket's name")->required();
  }

  void encryption_keys() {
    CLI::App& kms = group("kms", "the keys that encrypt objects (SSE-KMS)");
    CLI::App* create = add(kms, "create", "create a key", run_kms_create,
                           "covey kms create photos\n"
                           "  aws s3 cp cat.jpg s3://pets/ --sse aws:kms --sse-kms-key-id photos");
    create->add_flag("--external", options_.external,
                     "only the key service at kms_url can open the key, with its own key of the "
                     "same name or of --external=NAME");
    CLI::App* import =
        add(kms, "import", "import a key from standard input: 32 bytes in base64", run_kms_import,
            "openssl rand -base64 32 | tee safe/photos.key | covey kms import photos");
    with_json(add(kms, "list", "list all keys, including the cluster's own", run_kms_list));
    CLI::App* rotate =
        add(kms, "rotate",
            "encrypt new objects with a new version of a key; existing objects stay readable",
            run_kms_rotate);
    rotate->add_flag("--rewrap", options_.rewrap,
                     "also move existing objects to the new version, without rewriting their data");
    CLI::App* disable = add(
        kms, "disable", "refuse reads and writes of objects under a key, until it is enabled again",
        run_kms_disable);
    CLI::App* enable = add(kms, "enable", "enable a disabled key", run_kms_enable);
    CLI::App* drop =
        add(kms, "delete",
            "destroy a key, and with it every object under it; shows first how many there are",
            run_kms_delete);
    drop->add_flag("--yes", options_.yes, "do not ask, even if objects are encrypted with the key");
    for (CLI::App* command : {create, import, rotate, disable, enable, drop})
      with_json(command)->add_option("key", options_.name, "the key's name")->required();
  }

  void rights() {
    CLI::App& user = group("user", "the owners of keys and buckets");
    with_json(add(user, "list", "list all users who have a key, and what their buckets hold",
                  run_user_list));
    CLI::App* show = with_json(add(user, "show", "show a user", run_user_show));
    CLI::App* quota =
        with_json(add(user, "quota", "limit what all buckets of a user together may hold",
                      run_user_quota, "covey user quota alice --bytes 100G"));
    quota_options(quota);
    CLI::App* allow = with_json(
        add(user, "allow", "set whether a user may create buckets; without --create-buckets: no",
            run_user_allow, "covey user allow alice --create-buckets"));
    allow->add_flag("--create-buckets", options_.create_buckets, "the user may create buckets");
    CLI::App* end = with_json(
        add(user, "end-sessions",
            "end all sessions that STS has given to a user or a role; access keys stay valid",
            run_user_end_sessions, "covey user end-sessions role/backup"));
    for (CLI::App* command : {allow, show, quota, end})
      command->add_option("user", options_.user, "the user, by name or id")->required();
    policies(user);
  }

  void policies(CLI::App& user) {
    CLI::App& policy = group("policy", "a user's policies, in AWS's policy language", &user);
    CLI::App* list = add(policy, "list", "list a user's policies", run_user_policy_list);
    CLI::App* get = add(policy, "get", "print a policy as it was given", run_user_policy_get);
    CLI::App* put = add(policy, "put",
                        "give a user a policy: readonly, readwrite, writeonly, admin, covey-admin "
                        "(admin, and administration in the console), or a "
                        "document from standard input. Once a policy allows a user something, "
                        "everything else must be granted, too, even in buckets that the user owns",
                        run_user_policy_put,
                        "covey user policy put alice readonly\n"
                        "  covey user policy put alice holidays --file holidays.json");
    CLI::App* drop = add(policy, "delete", "remove a policy from a user", run_user_policy_delete);
    for (CLI::App* command : {list, get, put, drop}) {
      with_json(command);
      command->add_option("user", options_.user, "the user, by name or id")->required();
      if (command != list)
        command->add_option("policy", options_.policy, "the policy's name")->required();
    }
    put->add_option("--file", options_.file, "read the document from this file");

    CLI::App* explain =
        with_json(add(group("access", "who may do what, and why"), "explain",
                      "show whether a user may do something, and which statement, grant or ACL "
                      "decides; exits with 0 if allowed, 1 if denied",
                      run_access_explain,
                      "covey access explain --user alice s3:GetObject photos/cat --with "
                      "aws:SourceIp=192.0.2.7"));
    explain->add_option("--user", options_.user,
                        "the user, by name or id (default: an unsigned request)");
    explain->add_option("--with", options_.with,
                        "the value of a condition key in the request, as KEY=VALUE (repeatable)");
    explain
        ->add_option("action", options_.action, "the action as in policies, such as s3:GetObject")
        ->required();
    explain->add_option("resource", options_.resource, "BUCKET or BUCKET/KEY")->required();
  }

  CliOptions& options_;
  int& code_;
  ClassOptions class_;
  uint64_t last_ = 100;  // of `covey who`
};

}  // namespace

Json request(const CliOptions& options, const std::string& method, const std::string& target,
             const Json& body, int& exit_code) {
  auto config = load_config(find_config(options.config));
  if (!config) {
    fmt::print(stderr, "{}\n", config.error().message);
    exit_code = kExitUsage;
    return {};
  }
  auto reply = ask_admin(*config, method, target, body, options.answer_within_s);
  if (!reply) {
    fmt::print(stderr, "covey: {}\n", reply.error().message);
    exit_code = reply.is(ErrorCode::kUnavailable) ? kExitNoNode : kExitFailed;
    return {};
  }
  if (reply->status != 200) {
    fmt::print(stderr, "covey: {}\n",
               text_of(reply->json, "message",
                       fmt::format("the node answered with status {}", reply->status)));
    // The command names something that does not exist.
    exit_code = reply->status == 404 ? kExitUsage : kExitFailed;
    return {};
  }
  exit_code = kExitOk;
  return std::move(reply->json);
}

int run_cli(int argc, char** argv, ServeNode serve, std::vector<FeatureCommands*> features) {
  try {
    CliOptions options{std::move(features)};
    int code = kExitOk;
    Grammar grammar(options, code);
    try {
      grammar.app.parse(argc, argv);
    } catch (const CLI::ParseError& error) {
      return grammar.explain(error) == 0 ? kExitOk : kExitUsage;
    }
    if (grammar.init->parsed()) return run_init(options, serve);
    if (grammar.join->parsed()) return run_join(options, serve);
    bool rebuild = grammar.rebuild->parsed();
    if (!grammar.serve->parsed() && !rebuild) return code;
    if (rebuild && options.rebuild.node == options.rebuild.cluster) {
      fmt::print(stderr, "--node or --cluster is missing; see covey meta rebuild --help\n");
      return kExitUsage;
    }
    auto config = load_config(find_config(options.config));
    if (!config) {
      fmt::print(stderr, "{}\n", config.error().message);
      return kExitUsage;
    }
    return rebuild ? rebuild_command(*config, options.rebuild) : serve(*config);
  } catch (const std::exception& error) {
    fmt::print(stderr, "covey: {}\n", error.what());
    return kExitFailed;
  }
}

}  // namespace covey
