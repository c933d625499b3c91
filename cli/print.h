// Text for people that several commands print.
#pragma once

#include <fmt/format.h>

#include "base/core/human.h"
#include "cli/client.h"

namespace covey {

// Text in columns, each as wide as its widest cell.
class TextTable {
 public:
  explicit TextTable(std::vector<std::string> header) { add(std::move(header)); }
  void add(std::vector<std::string> row) { rows_.push_back(std::move(row)); }
  std::string str() const;

 private:
  std::vector<std::vector<std::string>> rows_;
};
std::string human_time(uint64_t ms_since_1970);

// For commands whose --json has always been one line.
template <class Message>
void print_json_line(const Message& message) {
  std::puts(api::write_json(message).c_str());
}

// "a, b", safe for a terminal.
std::string names_in(const std::vector<std::string>& names);
std::string names_in(const std::vector<api::Named>& list);
// Whose buckets may use a target or a link, in words.
std::string owners_of(bool all_owners, const std::vector<api::Named>& owners);

// The S3 address of this node; any other node, or a load balancer, does as well.
std::string own_s3_endpoint(const Cli& cli);
// Where a program on this box reaches it.
std::string local_s3_endpoint(const Config& config);

// For the --json of a command that has no message of the admin API.
void print_json_object(const std::vector<std::pair<const char*, std::string>>& texts);

// While it lives, what is printed to standard output goes to standard error.
class OutputAside {
 public:
  explicit OutputAside(bool on);
  OutputAside(const OutputAside&) = delete;
  ~OutputAside();

 private:
  int output_ = -1;
};

// Asks at a terminal whether to go on. Without a terminal it prints that --yes is needed. The
// caller has printed the risks before.
bool confirmed();

}  // namespace covey
