#include "logs/log_archive.h"

#include <dirent.h>
#include <fcntl.h>
#include <fmt/format.h>
#include <isa-l/igzip_lib.h>
#include <sys/stat.h>
#include <unistd.h>
#include <zlib.h>

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <limits>
#include <memory>

#include "base/core/check.h"
#include "base/core/log.h"
#include "base/os/blocking_files.h"

namespace covey {
namespace {

constexpr uint64_t kFilesPerArchive = 8;  // so much goes at once when it is full
constexpr int64_t kDayMs = 24 * kHourMs;
constexpr size_t kPieceBytes = 256 * 1024;
constexpr std::string_view kSuffix = ".gz";

struct CloseDir {
  void operator()(DIR* dir) const { ::closedir(dir); }
};

std::string read_file(const std::string& path) {
  const Fd fd(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  struct stat now{};
  if (fd.value < 0 || ::fstat(fd.value, &now) != 0) return {};
  return read_up_to(fd.value, static_cast<size_t>(now.st_size));
}

// Collects the lines of a file that have a text in them.
class LineFinder {
 public:
  LineFinder(std::string_view text, size_t most) : text_(text), most_(most) {}

  void see(std::string_view piece) {
    rest_.append(piece);
    const size_t end = rest_.rfind('\n');
    if (end == std::string::npos) return;
    const std::string_view whole = std::string_view(rest_).substr(0, end + 1);
    for (size_t at = 0; at < whole.size();) {
      const void* hit = ::memmem(whole.data() + at, whole.size() - at, text_.data(), text_.size());
      if (!hit) break;
      const size_t found = static_cast<size_t>(static_cast<const char*>(hit) - whole.data());
      const size_t begin = found == 0 ? 0 : whole.rfind('\n', found - 1) + 1;
      at = whole.find('\n', found) + 1;
      lines.emplace_back(whole.substr(begin, at - 1 - begin));
    }
    rest_.erase(0, end + 1);
    if (lines.size() <= 2 * most_) return;
    lines.erase(lines.begin(), lines.end() - static_cast<std::ptrdiff_t>(most_));
    dropped = true;
  }

  std::vector<std::string> lines;
  bool dropped = false;

 private:
  const std::string_view text_;
  const size_t most_;
  std::string rest_;  // of a line
};

}  // namespace

// ---- gzip

std::string gzip(std::string_view text) {
  auto stream = std::make_unique<isal_zstream>();
  isal_deflate_stateless_init(stream.get());
  std::vector<uint8_t> level(ISAL_DEF_LVL2_DEFAULT);
  stream->level = 2, stream->level_buf = level.data();
  stream->level_buf_size = static_cast<uint32_t>(level.size());
  stream->gzip_flag = IGZIP_GZIP, stream->end_of_stream = 1;
  std::string packed(text.size() + text.size() / 8 + 1024, '\0');
  // The library takes what it only reads as if it could change it.
  stream->next_in = reinterpret_cast<uint8_t*>(const_cast<char*>(text.data()));
  stream->avail_in = static_cast<uint32_t>(text.size());
  stream->next_out = reinterpret_cast<uint8_t*>(packed.data());
  stream->avail_out = static_cast<uint32_t>(packed.size());
  CHECK(isal_deflate_stateless(stream.get()) == COMP_OK);
  packed.resize(stream->total_out);
  return packed;
}

// With zlib, because ISA-L's arm64 decoder can fail on valid input (intel/isa-l, issue 316).
bool gunzip(std::string_view packed, const std::function<void(std::string_view)>& see) {
  z_stream stream{};
  CHECK(inflateInit2(&stream, 16 + MAX_WBITS) == Z_OK);
  std::string piece(kPieceBytes, '\0');
  int status = Z_STREAM_END;
  while (status == Z_OK || (status == Z_STREAM_END && !packed.empty())) {
    if (status == Z_STREAM_END) inflateReset(&stream);  // one member follows another
    const size_t offered = std::min(packed.size(), kPieceBytes);
    stream.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(packed.data()));
    stream.avail_in = static_cast<uInt>(offered);
    stream.next_out = reinterpret_cast<Bytef*>(piece.data());
    stream.avail_out = static_cast<uInt>(piece.size());
    status = inflate(&stream, Z_NO_FLUSH);
    packed.remove_prefix(offered - stream.avail_in);
    see(std::string_view(piece).substr(0, piece.size() - stream.avail_out));
  }
  inflateEnd(&stream);
  return status == Z_STREAM_END;
}

// ---- files

std::string LogArchive::path_of(int64_t number) const {
  return fmt::format("{}/{}-{:015}{}", folder_, name_, number, kSuffix);
}

std::vector<LogArchive::OldFile> LogArchive::files() const {
  std::vector<OldFile> found;
  const std::unique_ptr<DIR, CloseDir> dir(::opendir(folder_.c_str()));
  while (const dirent* entry = dir ? ::readdir(dir.get()) : nullptr) {
    std::string_view name = entry->d_name;
    if (!name.starts_with(name_ + "-") || !name.ends_with(kSuffix)) continue;
    name.remove_prefix(name_.size() + 1), name.remove_suffix(kSuffix.size());
    OldFile file;
    const auto [rest, error] = std::from_chars(name.data(), name.data() + name.size(), file.number);
    struct stat now{};
    if (error != std::errc() || rest != name.data() + name.size() ||
        ::stat(path_of(file.number).c_str(), &now) != 0)
      continue;
    file.bytes = static_cast<uint64_t>(now.st_size);
    file.changed_ms = static_cast<int64_t>(now.st_mtim.tv_sec) * 1000;
    found.push_back(file);
  }
  std::sort(found.begin(), found.end(),
            [](const OldFile& a, const OldFile& b) { return a.number < b.number; });
  return found;
}

void LogArchive::remove_expired(const ArchiveLimits& limits, WallTime now) {
  if (oldest_ms_ == 0 || now.ms - oldest_ms_ > limits.age_max_ms) remove_old(limits, now);
}

void LogArchive::remove_old(const ArchiveLimits& limits, WallTime now) {
  const std::vector<OldFile> all = files();
  uint64_t bytes = 0;
  for (const OldFile& file : all) bytes += file.bytes;
  oldest_ms_ = std::numeric_limits<int64_t>::max();
  for (const OldFile& file : all) {
    const bool old = now.ms - file.changed_ms > limits.age_max_ms;
    const bool goes = old || bytes > limits.bytes_max;
    if (goes && file.number == current_) current_ = 0;
    if (goes && ::unlink(path_of(file.number).c_str()) == 0)
      bytes -= file.bytes;
    else
      oldest_ms_ = std::min(oldest_ms_, file.changed_ms);
  }
}

Status LogArchive::append(std::string_view lines, const ArchiveLimits& limits, WallTime now) {
  const std::string packed = gzip(lines);
  if (const int64_t hour = now.ms / kHourMs; hour != hour_) hour_ = hour, bytes_in_hour_ = 0;
  if (limits.bytes_per_hour_max > 0 && bytes_in_hour_ + packed.size() > limits.bytes_per_hour_max)
    return fail(ErrorCode::kOverloaded, "the hourly write limit has been reached");
  const bool full = size_ + packed.size() > limits.bytes_max / kFilesPerArchive;
  if (current_ == 0 || full || now.ms - current_ > kDayMs) {
    const std::vector<OldFile> all = files();
    current_ = std::max(now.ms, all.empty() ? 0 : all.back().number + 1);
    size_ = 0;
  }
  Status written = write(packed);
  while (written.is(ErrorCode::kNoSpace)) {  // what is new is worth more than what is old
    const std::vector<OldFile> all = files();
    if (all.empty() || all.front().number == current_) break;
    if (::unlink(path_of(all.front().number).c_str()) != 0) break;
    written = write(packed);
  }
  TRY_STATUS(std::move(written));
  bytes_in_hour_ += packed.size();
  remove_old(limits, now);
  return {};
}

Status LogArchive::write(std::string_view packed) {
  const std::string path = path_of(current_);
  // Nothing above: where a disk is missing, what it is mounted on is not for logs.
  for (const std::string& folder : {folder_.substr(0, folder_.rfind('/')), folder_})
    if (::mkdir(folder.c_str(), 0750) != 0 && errno != EEXIST) return file_error("make", folder);
  const int fd = ::open(path.c_str(), O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0640);
  if (fd < 0) return file_error("open", path);
  Status written;
  for (size_t done = 0; written && done < packed.size();) {
    const ssize_t n = ::write(fd, packed.data() + done, packed.size() - done);
    if (n < 0 && errno == EINTR) continue;
    if (n <= 0)
      written = file_error("write to", path);
    else
      done += static_cast<size_t>(n);
  }
  if (written)
    size_ += packed.size();
  else
    (void)!::ftruncate(fd, static_cast<off_t>(size_));  // a member that is cut short hides the next
  ::close(fd);
  return written;
}

LogArchive::Found LogArchive::find(std::string_view text, size_t most) const {
  Found found;
  const std::vector<OldFile> all = files();
  if (!all.empty()) found.since_ms = all.front().number;
  for (auto file = all.rbegin(); file != all.rend() && !found.more; ++file) {
    LineFinder finder(text, most);
    const std::string path = path_of(file->number);
    if (!gunzip(read_file(path), [&](std::string_view piece) { finder.see(piece); }))
      log_warn("{} is damaged or incomplete; the search skipped its last lines", path);
    finder.lines.insert(finder.lines.end(), found.lines.begin(), found.lines.end());
    found.lines = std::move(finder.lines);
    found.more = finder.dropped || found.lines.size() > most;
  }
  if (found.lines.size() > most)
    found.lines.erase(found.lines.begin(), found.lines.end() - static_cast<std::ptrdiff_t>(most));
  return found;
}

}  // namespace covey
