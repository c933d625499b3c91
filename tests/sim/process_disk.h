// ProcessDisk: a SimDisk as one process sees it. The coroutines of a process continue after a kill
// or a power loss until they notice it, and must not touch the files of the next process meanwhile.
#pragma once

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "tests/sim/sim_host.h"

namespace covey {

class ProcessDisk final : public Disk {
 public:
  explicit ProcessDisk(SimHost& host)
      : loop_(host.loop), disk_(host.disk), crashes_(disk_.crashes()) {}

  bool has_ended() const { return disk_.crashes() != crashes_; }

  Task<Result<std::unique_ptr<File>>> open(std::string path, Open mode) override {
    return unless_ended(disk_.open(std::move(path), mode));
  }
  Task<Status> rename(std::string from, std::string to) override {
    return unless_ended(disk_.rename(std::move(from), std::move(to)));
  }
  Task<Status> remove(std::string path) override {
    return unless_ended(disk_.remove(std::move(path)));
  }
  Task<Status> make_dir(std::string path) override {
    return unless_ended(disk_.make_dir(std::move(path)));
  }
  Task<Status> sync_dir(std::string path) override {
    return unless_ended(disk_.sync_dir(std::move(path)));
  }
  Task<Result<std::vector<std::string>>> list(std::string path) override {
    return unless_ended(disk_.list(std::move(path)));
  }
  Task<Result<DiskSpace>> space(std::string path) override {
    return unless_ended(disk_.space(std::move(path)));
  }

 private:
  template <class T>
  Task<T> unless_ended(Task<T> operation) {
    if (!has_ended()) co_return co_await std::move(operation);
    co_await loop_.yield();  // like every disk operation, so that work posted earlier runs first
    co_return fail(ErrorCode::kIo, "simulated disk: the process has ended");
  }

  SimLoop& loop_;
  SimDisk& disk_;
  const uint64_t crashes_;
};

}  // namespace covey
