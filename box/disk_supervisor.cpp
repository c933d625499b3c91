#include "box/disk_supervisor.h"

#include <fmt/format.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cstring>

#include "base/async/backoff.h"
#include "base/core/log.h"
#include "base/os/uv_loop.h"
#include "box/supervisor_link.h"

namespace covey {
namespace {

using namespace std::chrono_literals;
constexpr Duration kSurveyEvery = 2s;
constexpr Duration kStartPollEvery = 20ms;
constexpr Duration kMembersStopWithin = 50s;  // systemd allows 60 s
constexpr Backoff kMemberRestart{1s, 60s};
constexpr Duration kRejectedRestartAfter = 10s;
constexpr TimePoint kNoRestart{INT64_MAX};

class DiskSupervisor {
 public:
  DiskSupervisor(DiskStore& store, SupervisorLink& link, Bootstrap bootstrap,
                 const ServeMember& serve)
      : store_(store),
        link_(link),
        bootstrap_(std::move(bootstrap)),
        serve_(serve),
        members_(store.size()) {
    ::sigemptyset(&signals_);
    for (const int number : {SIGTERM, SIGINT, SIGHUP, SIGCHLD}) ::sigaddset(&signals_, number);
    ::sigprocmask(SIG_BLOCK, &signals_, nullptr);
  }

  Status run();

 private:
  struct Member {
    pid_t pid = 0;        // 0: not running
    uint32_t number = 0;  // of the disk that the process serves
    TimePoint started, next_start;
    uint32_t failures = 0;  // in a row
    std::string device;     // as surveyed when the process started
    std::string exit, logged;
  };

  int wait_for_signal(Duration at_most) const;
  void reap(bool is_stopping);
  void refresh();
  void start_members();
  [[noreturn]] void run_member(size_t i, pid_t parent);
  void publish();
  bool has_start_failed() const;
  void signal_members(int number) const;
  void stop_members();

  DiskStore& store_;
  SupervisorLink& link_;
  Bootstrap bootstrap_;
  const ServeMember& serve_;
  std::vector<Member> members_;  // one for each directory
  sigset_t signals_{};
};

int DiskSupervisor::wait_for_signal(Duration at_most) const {
  const auto ns = std::chrono::nanoseconds(std::max(at_most, Duration::zero())).count();
  const timespec timeout{ns / 1'000'000'000, ns % 1'000'000'000};
  return ::sigtimedwait(&signals_, nullptr, &timeout);
}

// In a container this process also inherits other orphans, which are ignored.
void DiskSupervisor::reap(bool is_stopping) {
  int status = 0;
  for (pid_t pid = 0; (pid = ::waitpid(-1, &status, WNOHANG)) > 0;) {
    const auto member = std::ranges::find(members_, pid, &Member::pid);
    if (member == members_.end()) continue;
    const TimePoint now = steady_now();
    if (now - member->started > kMemberRestart.max) member->failures = 0;
    member->pid = 0;
    member->next_start = now + kMemberRestart.pause(member->failures++);
    member->exit = WIFSIGNALED(status)
                       ? fmt::format("its process was ended by signal {}", WTERMSIG(status))
                       : fmt::format("its process exited with status {}", WEXITSTATUS(status));
    if (WIFEXITED(status) && WEXITSTATUS(status) == kExitNoRestart)
      member->next_start = kNoRestart, member->exit = "it cannot serve, for the reason in the log";
    if (!is_stopping) log_warn("{} is offline: {}", disk_name(member->number), member->exit);
  }
  // Members with different secrets reject each other, so the right one may have left, too. Started
  // together, those with the current secret find each other.
  if (std::ranges::count(members_, kNoRestart, &Member::next_start) < 2) return;
  for (Member& member : members_)
    if (member.next_start == kNoRestart) member.next_start = steady_now() + kRejectedRestartAfter;
}

void DiskSupervisor::refresh() {
  std::vector<uint32_t> running;
  for (const Member& member : members_) running.push_back(member.pid != 0 ? member.number : 0);
  store_.refresh(running);
  for (size_t i = 0; i < members_.size(); ++i) {
    Member& member = members_[i];
    // An idle member would not notice, and its open files would keep the disk mounted.
    if (member.pid != 0 && store_.has_lost(i, member.number)) ::kill(member.pid, SIGKILL);
    // A new disk need not wait for the failures of the previous one.
    if (member.pid == 0 && !store_.survey(i).label) member.next_start = TimePoint();
  }
}

void DiskSupervisor::start_members() {
  for (size_t i = 0; i < members_.size(); ++i) {
    Member& member = members_[i];
    const DiskAssignment& disk = store_.assignment(i);
    if (std::exchange(member.logged, disk.error) != disk.error && !disk.error.empty())
      log_error("{}", disk.error);
    const auto has_number = [&disk](const Member& other) {
      return other.pid != 0 && other.number == disk.number;
    };
    if (member.pid != 0 || !disk.error.empty() || steady_now() < member.next_start ||
        std::ranges::any_of(members_, has_number))
      continue;
    std::fflush(nullptr);
    const pid_t parent = ::getpid(), pid = ::fork();
    if (pid == 0) run_member(i, parent);
    member.exit = pid > 0 ? "" : fmt::format("cannot start a process: {}", std::strerror(errno));
    member.pid = std::max(pid, 0), member.number = disk.number, member.started = steady_now();
    member.device = store_.survey(i).device;
  }
}

void DiskSupervisor::run_member(size_t i, pid_t parent) {
  // A member without a supervisor would keep the ports and locks from the next one.
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  if (::getppid() != parent) ::_exit(1);
  ::signal(SIGHUP, SIG_IGN);  // until the node has its handler
  ::sigprocmask(SIG_UNBLOCK, &signals_, nullptr);
  const DiskSet& set = store_.set();
  const uint32_t own = store_.assignment(i).number;
  link_.set_store(set.listed_disks(), !set.is_created);
  bootstrap_.supervisor = &link_;
  if (!set.is_created && set.listed_disks() > 0 &&
      own == std::ranges::find_if(set.disks, &DiskSet::Disk::is_listed) - set.disks.begin() + 1)
    for (uint32_t number = own + 1; number <= set.disks.size(); ++number)
      if (set.disks[number - 1].is_listed) bootstrap_.founding_peers.push_back(disk_name(number));
  const Result<Config> config = load_config(store_.dir(i) + "/covey.toml");
  if (!config) log_error("{}", config.error().message);
  const int status = config ? serve_(*config, &bootstrap_) : 1;
  std::fflush(nullptr);
  ::_exit(status);
}

void DiskSupervisor::publish() {
  std::vector<DiskState> states;
  for (size_t i = 0; i < members_.size(); ++i) {
    const DiskAssignment& disk = store_.assignment(i);
    states.push_back({.name = disk.number != 0 ? disk_name(disk.number) : "",
                      .path = store_.dir(i),
                      .device = members_[i].pid != 0 ? members_[i].device : "",
                      .error = disk.error.empty() ? members_[i].exit : disk.error});
  }
  const std::vector<DiskSet::Disk>& disks = store_.set().disks;
  for (uint32_t number = 1; number <= disks.size(); ++number)
    if (!disks[number - 1].is_listed)
      states.push_back({.name = disk_name(number),
                        .path = disks[number - 1].place.path,
                        .error = "it is not on the command line",
                        .is_listed = false});
  link_.publish(states);
}

// A new store needs all members. An existing one gives up only when no member can start.
bool DiskSupervisor::has_start_failed() const {
  size_t failed = 0;
  for (size_t i = 0; i < members_.size(); ++i)
    failed += members_[i].failures > 0 || !store_.assignment(i).error.empty();
  return store_.set().is_created ? failed == members_.size() : failed > 0;
}

void DiskSupervisor::signal_members(int number) const {
  for (const Member& member : members_)
    if (member.pid != 0) ::kill(member.pid, number);
}

void DiskSupervisor::stop_members() {
  link_.close_sockets();
  signal_members(SIGTERM);
  const TimePoint deadline = steady_now() + kMembersStopWithin;
  while (std::ranges::any_of(members_, &Member::pid) && steady_now() < deadline) {
    wait_for_signal(deadline - steady_now());
    reap(true);
  }
  signal_members(SIGKILL);
}

Status DiskSupervisor::run() {
  bool has_served = false;
  for (TimePoint next_survey = steady_now() + kSurveyEvery;;) {
    start_members();
    publish();
    int signal = 0;
    bool has_opened = false;
    do {
      signal = wait_for_signal(has_served ? next_survey - steady_now() : kStartPollEvery);
      has_opened = !has_served && link_.is_serving();
    } while (signal < 0 && !has_opened && steady_now() < next_survey);
    if (signal == SIGTERM || signal == SIGINT) break;
    reap(false);
    if (has_opened) has_served = true, store_.set_created();
    if (!has_served && has_start_failed()) {
      stop_members();
      return fail(ErrorCode::kUnavailable, "the store cannot serve; see the errors above");
    }
    refresh();
    next_survey = steady_now() + kSurveyEvery;
    if (signal == SIGHUP) signal_members(SIGHUP);
  }
  stop_members();
  return {};
}

}  // namespace

Status supervise_disks(DiskStore& store, const Config& config, Bootstrap bootstrap,
                       const ServeMember& serve) {
  SupervisorLink link;
  TRY_STATUS(link.open(config));
  return DiskSupervisor(store, link, std::move(bootstrap), serve).run();
}

}  // namespace covey
