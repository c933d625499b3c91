// Commands as data. cli.cpp turns them into its grammar, so that a family of commands can have a
// file of its own without CLI11, which is slow to compile.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <variant>
#include <vector>

#include "report/json.h"

namespace covey {

struct OptionRow {
  const char* name;  // "--topic"; without dashes: a positional argument
  // A bool is a flag, a vector is repeatable, and a number is at least 1.
  std::variant<bool*, std::string*, std::vector<std::string>*, uint64_t*> value;
  const char* help;
  bool required = false;
};

struct CommandRow {
  const char* name;
  const char* help;
  std::function<int()> run;  // returns the exit code; empty: a group of `commands`
  const char* example = nullptr;
  std::vector<OptionRow> options = {};
  std::vector<CommandRow> commands = {};
};

struct CliOptions;
// All that a feature adds to the command line. node/main.cpp lists the features.
class FeatureCommands {
 public:
  virtual ~FeatureCommands() = default;
  // The rows point into `options` and into this object, which outlive them.
  virtual std::vector<CommandRow> grammar(CliOptions& options) = 0;
  // Its lines of `covey status`.
  virtual void print_status(const Json& status) const {}
};

}  // namespace covey
