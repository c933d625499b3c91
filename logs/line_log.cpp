#include "logs/line_log.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <cstring>
#include <utility>

#include "base/core/log.h"
#include "s3gw/ops/text.h"

namespace covey {
namespace {

constexpr size_t kWaitingBytesMax = 4 << 20;
constexpr auto kGather = std::chrono::milliseconds(100);  // lines that one write takes along
constexpr uint64_t kOldFilesMax = 1000;

std::string old_file(const std::string& path, uint64_t number) {
  return number == 0 ? path : fmt::format("{}.{}", path, number);
}

std::unexpected<Error> failed(const char* what, const std::string& path) {
  return fail(ErrorCode::kIo, fmt::format("cannot {} {}: {}", what, path, std::strerror(errno)));
}

std::string dropped_line(WallTime now, uint64_t lines) {
  return fmt::format("{{\"time\":\"{}\",\"dropped_lines\":{}}}\n", iso8601_ms(now), lines);
}

}  // namespace

LineLog::LineLog(std::string what, LinePlace place, const Clock& clock)
    : what_(std::move(what)), clock_(clock), place_(std::move(place)), thread_([this] { run(); }) {}

LineLog::~LineLog() {
  {
    std::lock_guard lock(mutex_);
    stopping_ = true;
  }
  changed_.notify_one();
  thread_.join();
  close();
}

void LineLog::add(const std::string& line) {
  std::lock_guard lock(mutex_);
  if (waiting_.text.size() + line.size() >= kWaitingBytesMax) {
    ++dropped_, ++untold_;
    return;
  }
  waiting_.text.append(line).push_back('\n');
  if (++waiting_.lines == 1) changed_.notify_one();
}

void LineLog::use(LinePlace place) {
  std::lock_guard lock(mutex_);
  next_place_ = std::move(place);
  moved_ = true;
  changed_.notify_one();
}

uint64_t LineLog::dropped() const {
  std::lock_guard lock(mutex_);
  return dropped_;
}

void LineLog::run() {
  std::unique_lock lock(mutex_);
  bool last = false;
  while (!last) {
    changed_.wait(lock, [this] { return stopping_ || moved_ || waiting_.lines > 0; });
    changed_.wait_for(lock, kGather, [this] { return stopping_ || moved_; });
    last = stopping_;
    const bool moved = std::exchange(moved_, false);
    LinePlace place = next_place_;
    Batch batch = std::exchange(waiting_, {});
    batch.dropped = std::exchange(untold_, 0);
    if (batch.dropped > 0) batch.text += dropped_line(clock_.wall_now(), batch.dropped);
    lock.unlock();
    if (!batch.text.empty()) write(std::move(batch));
    if (moved) {
      close();
      place_ = std::move(place);
    }
    lock.lock();
  }
}

void LineLog::write(Batch batch) {
  Status written = append(batch.text);
  if (!written) {
    if (!failing_) log_warn("dropping lines from the {}: {}", what_, written.error().message);
    std::lock_guard lock(mutex_);
    dropped_ += batch.lines, untold_ += batch.lines + batch.dropped;
  }
  failing_ = !written;
}

// All of the text or, in a file, nothing of it.
Status LineLog::append(const std::string& text) {
  TRY_STATUS(open());
  if (fd_ >= 0 && size_ > 0 && size_ + text.size() > place_.file_bytes_max) {
    put_aside();
    TRY_STATUS(open());
  }
  const int fd = place_.path.empty() ? STDERR_FILENO : fd_;
  for (size_t done = 0; done < text.size();) {
    ssize_t n = ::write(fd, text.data() + done, text.size() - done);
    if (n < 0 && errno == EINTR) continue;
    if (n <= 0) {
      auto error = failed("write to", place_.path.empty() ? "standard error" : place_.path);
      if (fd_ >= 0) (void)!::ftruncate(fd_, static_cast<off_t>(size_));
      return error;
    }
    done += static_cast<size_t>(n);
  }
  size_ += text.size();
  return {};
}

Status LineLog::open() {
  if (fd_ >= 0 || place_.path.empty()) return {};
  const std::string folder = place_.path.substr(0, place_.path.rfind('/'));
  if (!folder.empty() && ::mkdir(folder.c_str(), 0750) != 0 && errno != EEXIST)
    return failed("make", folder);
  fd_ = ::open(place_.path.c_str(), O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0640);
  if (fd_ < 0) return failed("open", place_.path);
  struct stat now{};
  size_ = ::fstat(fd_, &now) == 0 ? static_cast<uint64_t>(now.st_size) : 0;
  return {};
}

void LineLog::put_aside() {
  close();
  const uint64_t kept = std::min(place_.old_files_max, kOldFilesMax);
  for (uint64_t i = kept; i <= kOldFilesMax; ++i)  // more were kept once
    if (::unlink(old_file(place_.path, i).c_str()) != 0) break;
  for (uint64_t i = kept; i > 0; --i)
    (void)::rename(old_file(place_.path, i - 1).c_str(), old_file(place_.path, i).c_str());
}

void LineLog::close() {
  if (fd_ >= 0) ::close(std::exchange(fd_, -1));
  size_ = 0;
}

}  // namespace covey
