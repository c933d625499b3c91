#include "tests/sim/sim_disk.h"

#include <algorithm>
#include <utility>

#include "tests/sim/sim_file.h"

namespace covey {
namespace {

std::unexpected<Error> power_lost() {
  return fail(ErrorCode::kIo, "simulated disk: the machine lost power");
}
bool take(uint32_t& count) { return count > 0 && count--; }

}  // namespace

void SimDisk::restore(const Image& image) {
  put_back(image);
  halt();
}

void SimDisk::crash_with(Rng* rng) {
  crash_countdown_ = UINT64_MAX;
  ++crashes_;
  lose_power(rng);
}

void SimDisk::crash(Rng& rng) { crash_with(&rng); }
void SimDisk::crash_dropping_all() { crash_with(nullptr); }

void SimDisk::wipe() {
  crash_with(nullptr);
  clear();
  faults = SimDiskFaults();
}

void SimDisk::count_write() {
  ++writes_started_;
  if (crash_countdown_ == UINT64_MAX || crash_countdown_-- > 0) return;
  crash_with(&rng_);
  if (on_power_loss) on_power_loss();
}

Task<bool> SimDisk::delay(bool sync) {
  uint64_t epoch = crashes_;
  Duration d = faults.latency_min;
  if (faults.latency_max > faults.latency_min)
    d += Duration(rng_.below(static_cast<uint64_t>((faults.latency_max - d).count()) + 1));
  if (sync) d += faults.sync_latency;
  d = std::max(d, faults.stalls_until - loop_.now());
  if (d.count() > 0)
    co_await loop_.sleep(d);
  else
    co_await loop_.yield();
  co_return alive(epoch);
}

Status SimDisk::write_inode(const std::string& path, SimInode& inode, uint64_t offset,
                            const std::string& bytes) {
  uint64_t number = ++write_number_;
  if (is_dead(path) || take(faults.fail_writes)) {
    inode.write(offset, std::string_view(bytes).substr(0, rng_.below(bytes.size() + 1)), number);
    return fail(ErrorCode::kIo, "simulated disk: write failed");
  }
  uint64_t end = offset + bytes.size();
  if (end > inode.size() &&
      end - inode.size() > faults.capacity_bytes - std::min(faults.capacity_bytes, used_bytes()))
    return fail(ErrorCode::kNoSpace, "simulated disk: full");
  if (path.starts_with(faults.misdirect_below) && take(faults.misdirect_writes)) {
    ++misdirected_;
    uint64_t sectors = inode.size() / kSimSectorBytes + 1;
    inode.write(rng_.below(sectors) * kSimSectorBytes, bytes, number);
    return {};
  }
  if (take(faults.tear_writes)) {
    inode.set_size(std::max(inode.size(), end), number);
    for (size_t done = 0; done < bytes.size();) {
      size_t n = std::min(kSimSectorBytes - (offset + done) % kSimSectorBytes, bytes.size() - done);
      if (rng_.chance(0.5))
        inode.write(offset + done, std::string_view(bytes).substr(done, n), number);
      done += n;
    }
    return {};
  }
  inode.write(offset, bytes, number);
  return {};
}

static std::unexpected<Error> no_descriptors() {
  return fail(ErrorCode::kOverloaded, "too many open files");
}

Task<Result<std::unique_ptr<File>>> SimDisk::open(std::string path, Open mode) {
  bool up = co_await delay(false);
  if (!up) co_return power_lost();
  if (loop_.now() < faults.no_descriptors_until) co_return no_descriptors();
  const auto is_below = [&path](const std::string& prefix) {
    return !prefix.empty() && path.starts_with(prefix);
  };
  if (is_below(faults.unopenable_below) ||
      (mode != Open::kRead && is_below(faults.read_only_below)))
    co_return fail(ErrorCode::kIo, "simulated disk: cannot open " + path);
  InodeRef inode = find(path);
  if (mode == Open::kCreate) {
    if (inode) co_return fail(ErrorCode::kAlreadyExists, path + " exists");
    if (!has_folder(folder_of(path))) co_return fail(ErrorCode::kNotFound, "no folder for " + path);
    inode = std::make_shared<SimInode>();
    change({"", path, inode});
  }
  if (!inode) co_return fail(ErrorCode::kNotFound, path + " does not exist");
  std::unique_ptr<File> file =
      std::make_unique<SimFile>(*this, std::move(path), std::move(inode), crashes_);
  co_return std::move(file);
}

Task<Status> SimDisk::rename(std::string from, std::string to) {
  bool up = co_await delay(false);
  if (!up) co_return power_lost();
  InodeRef inode = find(from);
  if (!inode) co_return fail(ErrorCode::kNotFound, from + " does not exist");
  if (!has_folder(folder_of(to))) co_return fail(ErrorCode::kNotFound, "no folder for " + to);
  change({from, to, inode});
  co_return Status();
}

Task<Status> SimDisk::remove(std::string path) {
  bool up = co_await delay(false);
  if (!up) co_return power_lost();
  if (!exists(path)) co_return fail(ErrorCode::kNotFound, path + " does not exist");
  change({path, "", nullptr});
  co_return Status();
}

Task<Status> SimDisk::make_dir(std::string path) {
  bool up = co_await delay(false);
  if (!up) co_return power_lost();
  make_folder(path);
  co_return Status();
}

Task<Status> SimDisk::sync_dir(std::string path) {
  if (loop_.now() < faults.no_descriptors_until) co_return no_descriptors();
  uint64_t epoch = crashes_;
  count_write();
  size_t covered = unsynced_changes();
  if (!alive(epoch)) co_return power_lost();
  bool up = co_await delay(true);
  if (!up) co_return power_lost();
  if (take(faults.fail_syncs)) co_return fail(ErrorCode::kIo, "simulated disk: sync_dir failed");
  sync_folder(path, covered);
  ++syncs_done_;
  co_return Status();
}

Task<Result<std::vector<std::string>>> SimDisk::list(std::string path) {
  bool up = co_await delay(false);
  if (!up) co_return power_lost();
  if (loop_.now() < faults.no_descriptors_until) co_return no_descriptors();
  if (!has_folder(path)) co_return fail(ErrorCode::kNotFound, "no folder " + path);
  co_return names_in(path);
}

Task<Result<DiskSpace>> SimDisk::space(std::string path) {
  bool up = co_await delay(false);
  if (!up) co_return power_lost();
  DiskSpace space;
  space.total_bytes = faults.capacity_bytes;
  space.free_bytes = space.total_bytes - std::min(space.total_bytes, used_bytes());
  co_return space;
}

}  // namespace covey
