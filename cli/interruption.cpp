#include "cli/interruption.h"

#include <fmt/format.h>
#include <poll.h>
#include <spawn.h>
#include <sys/signalfd.h>
#include <sys/wait.h>
#include <termios.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

namespace covey {

Interruption::Interruption() {
  sigset_t held;
  sigemptyset(&held);
  for (const int number : {SIGINT, SIGTERM, SIGHUP, SIGPIPE}) {
    struct sigaction now{};
    ::sigaction(number, nullptr, &now);
    if (now.sa_handler != SIG_IGN) sigaddset(&held, number);  // as under nohup
  }
  ::sigprocmask(SIG_BLOCK, &held, &before_);
  signals_ = ::signalfd(-1, &held, SFD_CLOEXEC | SFD_NONBLOCK);
}

// A signal that still waits would end the process before it has said what it did.
Interruption::~Interruption() {
  signalfd_siginfo waiting[4];
  [[maybe_unused]] const ssize_t taken = ::read(signals_, waiting, sizeof waiting);
  ::close(signals_);
  ::sigprocmask(SIG_SETMASK, &before_, nullptr);
}

Status Interruption::wait(int fd, int timeout_ms) {
  pollfd both[] = {{signals_, POLLIN, 0}, {fd, POLLIN, 0}};
  while (::poll(both, 2, timeout_ms) < 0 && errno == EINTR) continue;
  if (both[0].revents == 0) return {};
  return fail(ErrorCode::kCancelled, "interrupted");
}

Status Interruption::wait_for_enter(const std::string& question) {
  // Before the question, or a quick answer would be thrown away too.
  ::tcflush(STDIN_FILENO, TCIFLUSH);
  fmt::print(stderr, "{}", question);
  TRY_STATUS(wait(STDIN_FILENO, -1));
  char line[4096];
  if (::read(STDIN_FILENO, line, sizeof line) > 0) return {};
  return fail(ErrorCode::kCancelled, "interrupted");
}

Status Interruption::run(const std::string& command) {
  posix_spawnattr_t attributes;
  posix_spawn_file_actions_t files;
  ::posix_spawnattr_init(&attributes);
  ::posix_spawnattr_setsigmask(&attributes, &before_);
  ::posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGMASK);
  ::posix_spawn_file_actions_init(&files);
  ::posix_spawn_file_actions_adddup2(&files, STDERR_FILENO, STDOUT_FILENO);  // --json stays clean
  std::string shell = "sh", option = "-c", text = command;
  char* const arguments[] = {shell.data(), option.data(), text.data(), nullptr};
  pid_t child = 0;
  std::fflush(nullptr);
  const int refused = ::posix_spawn(&child, "/bin/sh", &files, &attributes, arguments, environ);
  ::posix_spawn_file_actions_destroy(&files);
  ::posix_spawnattr_destroy(&attributes);
  if (refused != 0)
    return fail(ErrorCode::kIo, fmt::format("--run: cannot start sh: {}", std::strerror(refused)));
  int status = 0;
  while (::waitpid(child, &status, 0) < 0 && errno == EINTR) continue;
  TRY_STATUS(wait(-1, 0));
  if (WIFEXITED(status) && WEXITSTATUS(status) == 0) return {};
  return fail(ErrorCode::kIo,
              WIFEXITED(status)
                  ? fmt::format("the --run command exited with status {}", WEXITSTATUS(status))
                  : fmt::format("the --run command was terminated by signal {}", WTERMSIG(status)));
}

}  // namespace covey
