// Calls of the admin API through the node's socket. They block: commands have nothing else to do.
#pragma once

#include "cli/status_facts.h"
#include "config/config.h"
#include "proto/admin.api.h"

namespace covey {

// Exit codes, for scripts.
enum ExitCode : int {
  kExitOk = 0,
  kExitFailed = 1,  // the cluster refused or failed, or is not healthy (status)
  kExitUsage = 2,   // wrong arguments, settings or names
  kExitNoNode = 3,  // no node answers on the admin socket
  kExitClone = 4,   // serve: this node is a clone of another one; do not restart it
};

// What is wrong with the command line.
std::unexpected<Error> usage_error(std::string what);
// Prints the error, and returns its exit code: kExitUsage for usage_error(), wrong settings and a
// node's 404, kExitNoNode if no node listens, else kExitFailed.
int report_error(const Error& error);
// The HTTP status with which the node refused a call; 0: the error has another cause.
int refusal_status(const Error& error);

// Whether the name needs no escaping, in a path or in a shell.
bool is_bare_name(std::string_view name);

// As ask_node(), with JSON.
Result<std::string> ask_admin(const Config& config, const api::Route& route, std::string_view json);

template <class Message>
Result<Message> read_answer(std::string_view json) {
  Message answer;
  // Of a node of another release, the fields that can be read count.
  if (const Status read = api::read_json(json, answer); !read && read.error().detail.empty())
    return fail(ErrorCode::kIo, "cannot parse the node's response: " + read.error().message);
  return answer;
}

// Asks the node that has these settings. Errors: the node's own code and message; kUnavailable
// (nobody listens there: says why, and how to start it); kIo; usage_error() for a name that cannot
// stand in a path.
template <class Call>
Result<typename Call::Answer> ask_node(const Config& config, Call call,
                                       const typename Call::Request& request = {}) {
  TRY(const std::string json, ask_admin(config, call.route(), api::write_json(request)));
  return read_answer<typename Call::Answer>(json);
}

template <class Message>
void print_json(const Message& message) {
  std::puts(api::write_json(message, 2).c_str());
}

// What all commands share.
struct Cli {
  std::string config_file;  // --config
  bool json = false;        // --json
  // Features add to `covey status`.
  std::vector<void (*)(const api::ClusterStatus&, std::vector<StatusFact>&)> status_facts;

  Result<Config> config() const;
  template <class Call>
  Result<typename Call::Answer> ask(Call call, const typename Call::Request& request = {}) const {
    TRY(const Config settings, config());
    return ask_node(settings, call, request);
  }
  // Asks, and prints the answer by `print`. --json prints it as it came, so a node of another
  // release is shown with its own fields.
  template <class Call, class Print>
  Result<typename Call::Answer> ask_and_print(Call call, const typename Call::Request& request,
                                              Print print) const {
    TRY(const auto raw, ask(api::Call<typename Call::Request, api::RawJson>{call.number}, request));
    TRY(auto answer, read_answer<typename Call::Answer>(raw.text));
    json ? print_json(raw) : print(answer);
    return answer;
  }
  // The same as a whole command.
  template <class Call, class Print>
  Result<int> show(Call call, const typename Call::Request& request, Print print) const {
    TRY_STATUS(ask_and_print(call, request, print));
    return kExitOk;
  }
};

}  // namespace covey
