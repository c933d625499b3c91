// The only file with CLI11, which throws; nothing it throws leaves this file.
#include "cli/cli.h"

#include <fmt/format.h>
#include <unistd.h>

#include <CLI/CLI.hpp>

#include "base/core/text.h"
#include "cli/commands.h"
#include "cli/help.h"
#include "cli/manual.h"
#include "cli/print.h"
#include "cli/screen.h"
#include "cli/serve_environment.h"
#include "proto/protocol.h"
#include "report/json.h"
#include "report/version.h"

namespace covey {

Command Command::group(const char* name, const char* help) const {
  return {*grammar_, *app_->add_subcommand(name, help)->require_subcommand(1)->fallthrough()};
}

Command Command::find(const char* group) const { return {*grammar_, *app_->get_subcommand(group)}; }

Command Command::add_command(const char* name, const char* help, std::function<Exit()> run) const {
  CLI::App* command = app_->add_subcommand(name, help);
  command->fallthrough();  // --config may stand anywhere
  command->callback([grammar = grammar_, run = std::move(run)] { grammar->chosen = run; });
  return {*grammar_, *command};
}

Command Command::json(const char* help) { return option("--json", cli().json, help); }

Command Command::json_after(std::function<Exit(const Cli&)> result) {
  json();
  last_->each([grammar = grammar_, result](const std::string&) { grammar->result = result; });
  return *this;
}

Command Command::example(const char* lines) {
  app_->footer(std::string("Example:\n  ") + lines);
  return *this;
}

Command Command::revokes() {
  app_->preparse_callback([grammar = grammar_](size_t) { grammar->revokes = true; });
  return *this;
}

Command Command::hidden() {
  app_->group("");
  return *this;
}

Command Command::option(const char* name, bool& flag, const char* help) {
  last_ = app_->add_flag(name, flag, help);
  return *this;
}

Command Command::option(const char* name, std::string& text, const char* help) {
  last_ = app_->add_option(name, text, help);
  return *this;
}

Command Command::option(const char* name, uint64_t& number, const char* help) {
  last_ = app_->add_option(name, number, help);
  last_->check(CLI::Range(int64_t{1}, INT64_MAX).description(""));
  return *this;
}

Command Command::option(const char* name, uint64_t& number, const char* help, int most) {
  last_ = app_->add_option(name, number, help)->check(CLI::Range(1, most));
  return *this;
}

Command Command::option(const char* name, std::vector<std::string>& texts, const char* help) {
  last_ = app_->add_option(name, texts, help);
  return *this;
}

Command Command::repeatable(const char* name, std::vector<std::string>& texts, const char* help) {
  last_ = app_->add_option(name, texts, help)->allow_extra_args(false);
  return *this;
}

Command Command::pair(const char* name, std::vector<std::string>& two, const char* names,
                      const char* help) {
  last_ =
      app_->add_option(name, two, help)->expected(2)->allow_extra_args(false)->option_text(names);
  return *this;
}

Command Command::flag_with_value(const char* name, std::string& text, const char* help) {
  last_ = app_->add_flag(name, text, help);
  return *this;
}

Command Command::required() {
  last_->required();
  return *this;
}

Command Command::not_empty() {
  last_->check(
      [](const std::string& value) { return value.empty() ? "the value must not be empty" : ""; });
  return *this;
}

Command Command::one_of(std::vector<std::string> choices) {
  last_->check(CLI::IsMember(std::move(choices)));
  return *this;
}

Command Command::excludes(const char* other_option) {
  last_->excludes(app_->get_option(other_option));
  return *this;
}

namespace {

std::string version_line() {
  // Scripts read the version at the start and the level at the end.
  return fmt::format("covey {}, commit {}, level {}", kCoveyVersion, kCoveyCommit, kClusterLevel);
}

CommandText command_text(const CLI::App& app) {
  CommandText text{app.get_name(), app.get_description(), app.get_footer(), {}, {}};
  text.topic = app.get_parent() && !app.get_parent()->get_parent() ? app.get_group() : "Commands";
  for (const CLI::Option* option : app.get_options()) {
    OptionText one;
    for (const std::string& name : option->get_snames()) one.names.push_back("-" + name);
    for (const std::string& name : option->get_lnames()) one.names.push_back("--" + name);
    if (one.names.empty())
      one.value = option->get_name();
    else if (option->get_items_expected_max() > 0)
      one.value = option->get_option_text().empty() ? "VALUE" : option->get_option_text();
    one.help = option->get_description();
    one.required = option->get_required();
    text.options.push_back(std::move(one));
  }
  for (const CLI::App* one :
       app.get_subcommands([](const CLI::App* command) { return !command->get_group().empty(); }))
    text.commands.push_back(command_text(*one));
  return text;
}

std::string path_of(const CLI::App& app) {
  return app.get_parent() ? path_of(*app.get_parent()) + " " + app.get_name() : app.get_name();
}

std::string help_of(const CLI::App* app, const std::string&, CLI::AppFormatMode) {
  constexpr size_t kUsualColumns = 80;
  return help_text(path_of(*app), command_text(*app), terminal_columns().value_or(kUsualColumns));
}

Exit run_help(const Cli& cli, CLI::App& app, const std::vector<std::string>& words) {
  CLI::App* at = &app;
  for (const std::string& word : words) {
    auto found = at->get_subcommands([&word](CLI::App* one) { return one->get_name() == word; });
    if (found.empty()) return usage_error(no_such_command(command_text(*at), word));
    at = found.front();
  }
  fmt::print("{}", cli.json ? help_json(command_text(*at)) + "\n" : help_of(at, {}, {}));
  return kExitOk;
}

Exit run_version(const Cli& cli) {
  const Json json{{"version", kCoveyVersion}, {"commit", kCoveyCommit}, {"level", kClusterLevel}};
  fmt::print("{}\n", cli.json ? json.dump(2) : version_line());
  return kExitOk;
}

Exit run_completion(const Cli& cli, CLI::App& app, const std::vector<std::string>& words) {
  const std::string script = completion(command_text(app), words.front());
  cli.json ? print_json_object({{"script", script}}) : fmt::print("{}", script);
  return kExitOk;
}

// The package's build makes the man pages with it, and deploy/reference its pages.
Exit run_manual(const Cli&, CLI::App& app, const std::vector<std::string>& words) {
  const std::string& section = words.front();
  if (section == "1") fmt::print("{}", man_page(command_text(app), kCoveyVersion));
  if (section == "5") fmt::print("{}", settings_page(config_template(), kCoveyVersion));
  if (section == "settings") fmt::print("{}", settings_reference());
  return kExitOk;
}

void add_all_commands(Command root, CLI::App& app, ServeNode serve,
                      const std::vector<CommandFamily>& features) {
  constexpr const char *kSetUp = "Setup", *kWatch = "Monitoring", *kNodes = "Nodes and repair",
                       *kProgram = "General";
  app.require_subcommand(1);
  app.formatter_fn(help_of);
  app.set_help_flag("-h,--help", "show this help");
  root.option(
      "--config", root.cli().config_file,
      "the configuration file (default: $COVEY_CONFIG, ./covey.toml, /etc/covey/covey.toml)");
  app.set_version_flag("--version", version_line(), "show the version");
  // A command takes the group that its parent has when it is added.
  auto under = [&](const char* topic) { return app.group(topic), root; };
  auto& words = root.arguments<std::vector<std::string>>();
  under(kProgram)
      .add("help", "show help for a command, like `covey COMMAND --help`", run_help, app, words)
      .json()
      .option("command", words, "the command, such as `node remove`");
  add_setup_commands(under(kSetUp), serve);
  add_invite_commands(root);
  for (auto add : {add_status_command, add_trace_command, add_who_command, add_doctor_command,
                   add_bench_command})
    add(under(kWatch));
  for (auto add : {add_reload_command, add_node_commands, add_repair_commands, add_meta_commands,
                   add_layout_commands, add_self_healing_commands, add_recover_command,
                   add_secret_commands, add_local_reads_commands})
    add(under(kNodes));
  for (auto add : {add_key_commands, add_bucket_commands, add_class_commands, add_kms_commands,
                   add_user_commands, add_access_commands, add_sso_commands})
    add(under(kDataTopic));
  for (const CommandFamily& family : features) family.add(under(family.topic));
  under(kProgram)
      .add("version", "show the version and the highest supported cluster feature level",
           run_version)
      .json();
  root.add("completion", "print a shell completion script", run_completion, app, words)
      .example("source <(covey completion bash)")
      .json()
      .option("shell", words, "the shell: bash, zsh or fish")
      .required()
      .one_of({"bash", "zsh", "fish"});
  root.add("manual", "print the man page for section 1 or 5", run_manual, app, words)
      .hidden()
      .option("section", words, "")
      .required()
      .one_of({"1", "5", "settings"});
  // Last: every command begins with the footer that its parent has then.
  app.footer(
      "Examples:\n  covey init --serve\n  covey key create --name backup\n  covey status "
      "--watch\n\nExit codes: 0 success; 1 rejected, failed or unhealthy; 2 invalid arguments, "
      "settings or names; 3 node not responding.");
}

// Says what is wrong with the command line. The library would say "A subcommand is required"
// for every mistyped command.
int explain_usage(CLI::App& app, const CLI::ParseError& error) {
  CLI::App* at = &app;
  while (!at->get_subcommands().empty()) at = at->get_subcommands().front();
  if (error.get_exit_code() == 0) return app.exit(error);
  const std::string path = path_of(*at);
  const CommandText command = command_text(*at);
  std::vector<std::string> known, words = app.remaining(true);
  for (const CommandText& one : command.commands) known.push_back(one.name);
  std::erase(words, "--");
  auto is_option = [](const std::string& word) { return word.starts_with('-'); };
  const auto option = std::ranges::find_if(words, is_option);
  const auto name = std::ranges::find_if_not(words, is_option);
  if (known.empty() && option == words.end()) return app.exit(error);
  std::string what = "missing command";
  if (option != words.end()) what = no_such_option(command, *option);
  if (name != words.end() && !known.empty()) what = no_such_command(command, *name);
  fmt::print(stderr, "{}: {}\n{}For details: {} --help\n", path, what,
             known.empty() ? "" : "Commands: " + joined(known) + ". ", path);
  return kExitUsage;
}

// Most units have no code that cleans up after an exception, and threads may still use what is on
// the stack. So nothing catches the exception of a library: the process ends where it is thrown.
[[noreturn]] void end_command() {
  try {
    if (const auto thrown = std::current_exception()) std::rethrow_exception(thrown);
  } catch (const std::exception& error) {
    std::fprintf(stderr, "covey: %s\n", error.what());
    std::fflush(nullptr);
    std::_Exit(kExitFailed);
  }
  std::abort();
}

}  // namespace

static void warn_of_unreached_nodes(const Cli& cli) {
  const auto unreached = cli.ask(api::kGetUnreachedNodes);  // an earlier release lacks the call
  if (!unreached || unreached->nodes.empty()) return;
  std::fflush(stdout);
  fmt::print(stderr,
             "! the change has not yet reached {}, where the previous permissions may still apply. "
             "The update is retried automatically; see `covey status`\n",
             names_in(unreached->nodes));
}

int run_cli(int argc, char** argv, ServeNode serve, const std::vector<CommandFamily>& features) {
  std::set_terminate(end_command);
  Command::Grammar grammar;
  CLI::App app{"Covey: peer-to-peer S3 storage for small clusters.", "covey"};
  add_all_commands({grammar, app}, app, serve, features);
  std::vector<std::string> words = with_implied_command({argv, argv + argc});
  std::ranges::reverse(words);  // as the library wants them
  try {
    app.parse(words);
  } catch (const CLI::ParseError& error) {
    return explain_usage(app, error) == 0 ? kExitOk : kExitUsage;
  }
  std::optional<OutputAside> story(std::in_place, grammar.result != nullptr);
  Exit code = grammar.chosen();
  story.reset();
  if (grammar.result && code && *code == kExitOk) code = grammar.result(grammar.cli);
  if (grammar.revokes && code && *code == kExitOk) warn_of_unreached_nodes(grammar.cli);
  return code ? *code : report_error(code.error());
}

}  // namespace covey
