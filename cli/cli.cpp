// The only file with CLI11, which throws; nothing it throws leaves this file.
#include "cli/cli.h"

#include <fmt/format.h>

#include <CLI/CLI.hpp>

#include "base/core/nearest.h"
#include "base/core/text.h"
#include "cli/commands.h"
#include "cli/manual.h"
#include "cli/serve_environment.h"
#include "proto/protocol.h"
#include "report/version.h"

namespace covey {

Command Command::group(const char* name, const char* help) const {
  return {*grammar_, *app_->add_subcommand(name, help)->require_subcommand(1)->fallthrough()};
}

Command Command::add_command(const char* name, const char* help, std::function<Exit()> run) const {
  CLI::App* command = app_->add_subcommand(name, help);
  command->fallthrough();  // --config may stand anywhere
  command->callback([grammar = grammar_, run = std::move(run)] { grammar->chosen = run; });
  return {*grammar_, *command};
}

Command Command::json(const char* help) { return option("--json", cli().json, help); }

Command Command::example(const char* lines) {
  app_->footer(std::string("Example:\n  ") + lines);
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

std::vector<std::string> commands_of(CLI::App& app) {
  std::vector<std::string> names;
  for (const CLI::App* one : app.get_subcommands([](CLI::App*) { return true; }))
    names.push_back(one->get_name());
  return names;
}

Exit run_help(const Cli&, CLI::App& app, const std::vector<std::string>& words) {
  CLI::App* at = &app;
  for (const std::string& word : words) {
    auto found = at->get_subcommands([&word](CLI::App* one) { return one->get_name() == word; });
    if (found.empty())
      return usage_error(fmt::format("there is no command `{}`; covey --help lists them", word));
    at = found.front();
  }
  // App::help() would print the help of the command that was parsed, which is `help` itself.
  fmt::print("{}", at->get_formatter()->make_help(at, at->get_name(), CLI::AppFormatMode::Normal));
  return kExitOk;
}

CommandText command_text(CLI::App& app) {
  CommandText text{app.get_name(), app.get_description(), app.get_footer(), {}, {}};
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
  for (CLI::App* one :
       app.get_subcommands([](CLI::App* command) { return !command->get_group().empty(); }))
    text.commands.push_back(command_text(*one));
  return text;
}

Exit run_version(const Cli&) {
  fmt::print("{}\n", version_line());
  return kExitOk;
}

Exit run_completion(const Cli&, CLI::App& app, const std::vector<std::string>& words) {
  fmt::print("{}", completion(command_text(app), words.front()));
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
                      const std::vector<void (*)(Command)>& features) {
  app.require_subcommand(1);
  app.set_help_flag("-h,--help", "show this help");
  root.option("--config", root.cli().config_file,
              "the settings file (default: $COVEY_CONFIG, ./covey.toml, /etc/covey/covey.toml)");
  app.set_version_flag("--version", version_line(), "show the version");
  auto& words = root.arguments<std::vector<std::string>>();
  root.add("help", "show the help of a command, as `covey COMMAND --help` does", run_help, app,
           words)
      .option("command", words, "such as: node remove");
  add_setup_commands(root, serve);
  add_invite_commands(root);
  root.add("version", "show the version and the highest cluster level that it supports",
           run_version);
  for (auto add :
       {add_status_command, add_reload_command, add_trace_command, add_who_command,
        add_doctor_command, add_bench_command, add_node_commands, add_repair_commands,
        add_meta_commands, add_layout_commands, add_recover_command, add_secret_commands,
        add_key_commands, add_bucket_commands, add_class_commands, add_local_reads_commands,
        add_kms_commands, add_user_commands, add_access_commands})
    add(root);
  for (auto add : features) add(root);
  root.add("completion", "print a script with which a shell completes covey's commands",
           run_completion, app, words)
      .example("source <(covey completion bash)")
      .option("shell", words, "the shell: bash, zsh or fish")
      .required()
      .one_of({"bash", "zsh", "fish"});
  root.add("manual", "the man page of section 1 or 5", run_manual, app, words)
      .hidden()
      .option("section", words, "")
      .required()
      .one_of({"1", "5", "settings"});
  // Last: every command begins with the footer that its parent has then.
  app.footer(
      "Examples:\n  covey init --serve\n  covey key create --name backup\n"
      "  covey status --watch\n\nExit codes: 0 success, 1 refused, failed or not healthy, 2 "
      "wrong arguments, settings or names, 3 no node answers.");
}

// Says what is wrong with the command line. The library would say "A subcommand is required"
// for every mistyped command.
int explain_usage(CLI::App& app, const CLI::ParseError& error) {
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
  fmt::print(stderr, "Commands: {}. For details: {} --help\n", joined(known), path);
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

int run_cli(int argc, char** argv, ServeNode serve, std::vector<void (*)(Command)> features) {
  std::set_terminate(end_command);
  Command::Grammar grammar;
  CLI::App app{"Covey: S3 storage on a few small machines, without a master.", "covey"};
  add_all_commands({grammar, app}, app, serve, features);
  std::vector<std::string> words = with_implied_command({argv, argv + argc});
  std::ranges::reverse(words);  // as the library wants them
  try {
    app.parse(words);
  } catch (const CLI::ParseError& error) {
    return explain_usage(app, error) == 0 ? kExitOk : kExitUsage;
  }
  const Exit code = grammar.chosen();
  return code ? *code : report_error(code.error());
}

}  // namespace covey
