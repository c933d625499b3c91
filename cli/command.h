// Command: a command of `covey`, or a group of commands, while the grammar is built. It hides
// CLI11, which throws and is slow to compile.
#pragma once

#include <functional>
#include <memory>

#include "cli/client.h"

namespace CLI {
class App;
class Option;
}  // namespace CLI

namespace covey {

// The exit code. run_cli() prints an error, and takes the code from report_error().
using Exit = Result<int>;

class Command {
 public:
  struct Grammar {
    Cli cli;
    std::function<Exit()> chosen;
    std::function<Exit(const Cli&)> result;  // of json_after()
    bool revokes = false;                    // the chosen command does
    std::vector<std::shared_ptr<void>> arguments;
  };
  Command(Grammar& grammar, CLI::App& app) : grammar_(&grammar), app_(&app) {}

  Cli& cli() const { return grammar_->cli; }
  // A place for the values of options, often the request itself. It outlives the command's run.
  template <class Arguments>
  Arguments& arguments() const {
    return *static_cast<Arguments*>(
        grammar_->arguments.emplace_back(std::make_shared<Arguments>()).get());
  }

  Command group(const char* name, const char* help) const;
  Command find(const char* group) const;  // REQUIRES: it was added
  // The command calls run(cli(), values...). The values are not copied: they come from arguments(),
  // or are constants.
  template <class Run, class... Values>
  Command add(const char* name, const char* help, Run run, Values&... values) const {
    return add_command(name, help, [run, &cli = cli(), &values...] { return run(cli, values...); });
  }

  Command example(const char* lines);
  // The command may revoke access. Afterwards it names the nodes that the change has not reached.
  Command revokes();
  Command hidden();  // from --help, the man page and completion
  Command json(const char* help = "print the output as JSON");
  // --json for a command that tells what it does: that goes to standard error then, and after a
  // success `result` prints the JSON.
  Command json_after(std::function<Exit(const Cli&)> result);
  // `name`: "--topic"; without dashes: a positional argument.
  Command option(const char* name, bool& flag, const char* help);
  Command option(const char* name, std::string& text, const char* help);
  Command option(const char* name, uint64_t& number, const char* help);  // at least 1
  Command option(const char* name, uint64_t& number, const char* help, int most);
  Command option(const char* name, std::vector<std::string>& texts, const char* help);
  // As the last one, but each use of the option takes only one value.
  Command repeatable(const char* name, std::vector<std::string>& texts, const char* help);
  // "--name FIRST SECOND"; `names` stands for the two in --help.
  Command pair(const char* name, std::vector<std::string>& two, const char* names,
               const char* help);
  // "--name=TEXT", or "--name" alone, which gives kNoValue.
  Command flag_with_value(const char* name, std::string& text, const char* help);
  static constexpr std::string_view kNoValue = "true";

  // These concern the option that was added last.
  Command required();
  Command not_empty();  // where an unset variable of the shell would lift a limit
  Command one_of(std::vector<std::string> choices);
  Command excludes(const char* other_option);

 private:
  Command add_command(const char* name, const char* help, std::function<Exit()> run) const;

  Grammar* grammar_;
  CLI::App* app_;
  CLI::Option* last_ = nullptr;
};

// The `run` of a command that is no more than Cli::show().
template <class Call, class Print>
auto showing(Call call, Print print) {
  return [call, print](const Cli& cli, const typename Call::Request& request = {}) {
    return cli.show(call, request, print);
  };
}

}  // namespace covey
