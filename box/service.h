// The package's systemd service on this box: whether it exists, how to start it, and why it does
// not run. It runs as a user of its own, who owns its files.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/core/result.h"
#include "config/config.h"

namespace covey {

// As in deploy/covey.service.
inline constexpr const char* kServiceUser = "covey";

// True where the service is installed, and `config`, from find_config(), is the file that it reads.
bool is_service(const std::string& config);

// The command that starts a node with this settings file.
std::string start_command(const std::string& config);
// The same for a node that was just set up: it also makes the service start with the box.
std::string first_start_command(const std::string& config);
// Runs first_start_command() for the service. False after an error, which systemctl has printed.
bool start_service();
// False while the service is stopped, or waits for a restart after a failure.
bool service_runs();

// Why the service does not run: what ended its last failed run. Empty: there was no error since the
// last clean stop, or this user may not read the log.
std::string last_error_of_service();
// The same from `lines` of the journal, the oldest first.
std::string last_error_in(const std::vector<std::string>& lines);

// Makes `user` the owner of `paths`, so that the service can read and replace them. Does nothing if
// there is no such user. Errors: kIo.
Status give_to_service(const std::vector<std::string>& paths,
                       const std::string& user = kServiceUser);

// For `covey serve` as root on a box with the service: continues as the service's user, who could
// not read files that root writes. Files that root left in the service's folders get their owner
// back first. Errors: kIo.
Status serve_as_service_user(const Config& config);

}  // namespace covey
