#include "logs/object_log.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

#include "base/core/log.h"
#include "s3gw/ops/text.h"

namespace covey {
namespace {

// See docs/operate/logs.md. Reads, which else write nothing, fill their archive in a day at most.
constexpr ArchiveLimits kOfChanges{32 << 20, 30 * 24 * kHourMs, 0};
constexpr ArchiveLimits kOfReads{32 << 20, 30 * 24 * kHourMs, (32 << 20) / 24};

constexpr Duration kWriteEvery = std::chrono::minutes(1);
constexpr Duration kExpireFilesEvery = std::chrono::hours(1);
constexpr Duration kObjectLogLookEvery = std::chrono::seconds(1);
constexpr size_t kWriteBytes = 1 << 20;            // so many are not kept waiting
constexpr size_t kDeedsWaitingBytesMax = 8 << 20;  // while a disk hangs
constexpr size_t kUsualLineBytes = 255;
constexpr size_t kAgentBytesMax = 80;  // the program and its version

// HEAD takes nothing, and parts are no object yet; who copies one from another is told by its
// source.
constexpr std::array<std::string_view, 14> kLogged = {
    "GetObject",          "PutObject",        "PostObject",          "CopyObject",
    "DeleteObject",       "PutObjectAcl",     "PutObjectTagging",    "CompleteMultipartUpload",
    "PutObjectRetention", "S3.EXPIRE.OBJECT", "DeleteObjectTagging", "S3.CREATE.DELETEMARKER",
    "PutObjectLegalHold", "WebsiteGet"};

std::string begin_of(std::string_view bucket, std::string_view key, bool whole_key) {
  std::string out;
  out.reserve(kUsualLineBytes);
  out.append("\"bucket\":");
  append_json_string(out, bucket);
  out.append(",\"key\":");
  append_json_string(out, key);
  if (!whole_key) out.pop_back();
  return out;
}

// Without the time. Begins with the object, by which it is found.
std::string line_of(const RequestRecord& record) {
  std::string out = begin_of(record.bucket, record.key, true);
  auto add = [&out](std::string_view name, std::string_view value) {
    if (value.empty()) return;
    out.append(",\"").append(name).append("\":");
    append_json_string(out, value);
  };
  const std::string_view remote = record.remote;
  add("operation", record.operation);
  add("reason", record.reason);
  add("user", record.user);
  add("access_key", record.access_key);
  add("remote", remote.substr(0, remote.rfind(':')));
  add("agent", std::string_view(record.agent).substr(0, kAgentBytesMax));
  out.push_back('}');
  return out;
}

void append_line(std::string& out, WallTime time, std::string_view rest) {
  out.append("{\"time\":\"").append(iso8601_ms(time)).append("\",").append(rest).push_back('\n');
}

}  // namespace

ObjectLog::ObjectLog(const std::string& folder, Clock& clock)
    : clock_(clock), archives_(std::make_shared<Archives>(folder)) {}

void ObjectLog::add(const RequestRecord& record) {
  if (record.key.empty() || record.method == "HEAD" ||
      std::find(kLogged.begin(), kLogged.end(), record.operation) == kLogged.end())
    return;
  std::string line = line_of(record);
  if (waiting_.bytes + line.size() > kDeedsWaitingBytesMax) {
    ++archives_->lost;
    return;
  }
  if (waiting_.bytes == 0) next_ = clock_.after(kWriteEvery);
  waiting_.last = record.began;
  if (record.outcome.writes) {
    const size_t before = waiting_.changes.size();
    append_line(waiting_.changes, record.began, line);
    ++waiting_.changed;
    waiting_.bytes += waiting_.changes.size() - before;
    return;
  }
  const size_t size = line.size();
  auto [known, fresh] = waiting_.reads.try_emplace(std::move(line), Reads{record.began, {}, 0});
  known->second.last = record.began;
  ++known->second.times;
  if (fresh) waiting_.bytes += 2 * size;
}

Job ObjectLog::job() {
  Job job;
  job.name = "object-log";
  job.due = [this] {
    if (clock_.now() >= next_expiry_) return true;
    return waiting_.bytes > 0 && (waiting_.bytes >= kWriteBytes || clock_.now() >= next_);
  };
  job.pass = [this](Scope&) { return pass(); };
  job.pause = every(kObjectLogLookEvery);
  job.progress = [this] {
    JobProgress progress;
    if (waiting_.bytes > 0) progress.doing = fmt::format("{} bytes pending", waiting_.bytes);
    return progress;
  };
  job.warns = true;
  return job;
}

std::string ObjectLog::lines_of(const std::unordered_map<std::string, Reads>& reads) {
  std::vector<const std::pair<const std::string, Reads>*> sorted;
  for (const auto& one : reads) sorted.push_back(&one);
  std::sort(sorted.begin(), sorted.end(),
            [](const auto* a, const auto* b) { return a->second.first.ms < b->second.first.ms; });
  std::string text;
  for (const auto* one : sorted) {
    const Reads& read = one->second;
    std::string rest;
    if (read.times > 1)
      rest = fmt::format("\"until\":\"{}\",\"times\":{},", iso8601_ms(read.last), read.times);
    append_line(text, read.first, rest + one->first);
  }
  return text;
}

// On the pool.
Status ObjectLog::write(Archives& to, const Batch& batch) {
  Status changes, reads;
  if (!batch.changes.empty()) changes = to.changes.append(batch.changes, kOfChanges, batch.last);
  if (!batch.reads.empty()) reads = to.reads.append(lines_of(batch.reads), kOfReads, batch.last);
  if (!changes) to.lost += batch.changed;
  if (!reads) to.lost += batch.reads.size();
  if (reads.is(ErrorCode::kOverloaded)) reads = Status();  // as it should be; `lost` tells
  if (!changes) return changes;
  return reads;
}

Task<Status> ObjectLog::write_out() {
  auto batch = std::make_shared<Batch>(std::exchange(waiting_, Batch()));
  auto write = [to = archives_, batch] { return ObjectLog::write(*to, *batch); };
  co_return co_await pool_.run(std::move(write));
}

Task<Status> ObjectLog::pass() {
  if (clock_.now() >= next_expiry_) {
    next_expiry_ = clock_.after(kExpireFilesEvery);
    auto expire = [archives = archives_, now = clock_.wall_now()] {
      archives->changes.remove_expired(kOfChanges, now);
      archives->reads.remove_expired(kOfReads, now);
      return true;
    };
    co_await pool_.run(std::move(expire));
  }
  co_return co_await write_out();
}

Task<void> ObjectLog::finish() {
  Status written = co_await write_out();
  if (!written) log_warn("dropping lines from the object log: {}", written.error().message);
}

Task<std::string> ObjectLog::find(ObjectQuestion question) {
  co_await finish();
  const size_t most = question.most;
  const std::string text = begin_of(question.bucket, question.key, !question.below);
  auto look = [from = archives_, text, most] {
    return std::make_pair(from->changes.find(text, most), from->reads.find(text, most));
  };
  auto found = co_await pool_.run(std::move(look));
  const LogArchive::Found &changes = found.first, &reads = found.second;
  std::vector<std::string> lines = changes.lines;
  lines.insert(lines.end(), reads.lines.begin(), reads.lines.end());
  std::sort(lines.begin(), lines.end());  // each begins with its time
  const std::string records = joined(lines, ",");
  co_return fmt::format(
      "{{\"on\":{},\"more\":{},\"changes_since_ms\":{},\"reads_since_ms\":{},\"dropped\":{},"
      "\"records\":[{}]}}",
      on_, changes.more || reads.more, changes.since_ms, reads.since_ms, dropped(), records);
}

}  // namespace covey
