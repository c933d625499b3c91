#include "tests/sim/cluster/disks.h"

#include <algorithm>
#include <utility>

#include "tests/sim/cluster/at_rest.h"
#include "tests/sim/cluster/endangered.h"

namespace covey::sim {
namespace {

using namespace std::chrono_literals;

constexpr Duration kDiskNoticedWithin = 8s;  // a look comes every 5 s, and the disk may be slow
constexpr Duration kDisksBackWithin = 5min;

std::string segments_of(const std::string& dir) { return dir + "/segments"; }

SimFiles::Folder zeroed(SimFiles::Folder files) {
  for (auto& [name, inode] : files) {
    SimInode zeros;
    zeros.set_size(inode->size(), 0);
    *inode = zeros.copy();
  }
  return files;
}

}  // namespace

std::string Disks::any_folder(const SimNode& node) {
  return segments_of(node.config.data_dirs[rng_.below(node.config.data_dirs.size())]);
}

bool Disks::has_noticed(const SimNode& node) const {
  const auto changed = changed_.find(node.number);
  return changed == changed_.end() || world_.loop.now() - changed->second > kDiskNoticedWithin;
}

void Disks::change(SimNode& node, bool restarts, const std::function<void()>& how) {
  const bool starts = restarts && !node.off();
  if (starts) node.crash(SimNode::Crash::kProcess);
  how();
  if (!restarts) changed_[node.number] = world_.loop.now();
  if (starts) node.start();
}

void Disks::take_away(SimNode& node) {
  if (!away_.empty() || node.life() == 0) return;
  const std::string path = any_folder(node);
  // A node that misses a folder in the middle of its start does not start.
  const bool restarts = rng_.chance(0.5) || !node.serving();
  world_.trace.line("n{} loses {}{}", node.number, path, restarts ? " between two starts" : "");
  change(node, restarts, [&] { away_.push_back({&node, path, node.host.disk.take_folder(path)}); });
  ++world_.counts.disks_left;
}

void Disks::use_older(SimNode& node) {
  if (!away_.empty() || node.life() == 0) return;
  SimDisk& disk = node.host.disk;
  if (!older_) {
    const std::string path = any_folder(node);
    older_ = {&node, path, disk.copy_folder(path)};
    return;
  }
  const bool is_zeroed = rng_.chance(0.4);
  world_.trace.line("n{} gets {} {}", node.number, is_zeroed ? "a zeroed" : "an older",
                    older_->path);
  change(node, true, [&] {
    if (is_zeroed) older_->files = zeroed(disk.copy_folder(older_->path));
    away_.push_back({&node, older_->path, disk.take_folder(older_->path), true});
    disk.put_folder(older_->path, older_->files);
  });
  older_.reset();
  ++world_.counts.disks_left;
}

void Disks::kill_last(SimNode& node) {
  world_.trace.line("the disk of {} dies in n{}", node.config.data_dirs.back(), node.number);
  SimDiskFaults& faults = node.host.disk.faults;
  const std::string folder = segments_of(node.config.data_dirs.back());
  const SimFiles::Folder files = node.host.disk.copy_folder(folder);
  if (!files.empty() && rng_.chance(0.4))  // or only one file
    faults.unopenable_below = folder + "/" + files.begin()->first;
  else
    faults.dead_below = node.config.data_dirs.back();
}

// With `may_lose`, either the folder or what stood in for it may be gone for good.
void Disks::bring_back(bool may_lose) {
  for (Away& away : std::exchange(away_, {})) {
    SimNode& node = *away.node;
    const uint64_t dice = may_lose ? rng_.below(4) : 3;
    if (dice == 0) away.files.clear();
    // Two disks may change their mount points.
    const std::string to = away.needs_restart ? away.path : any_folder(node);
    const bool restarts = away.needs_restart || rng_.chance(0.5) || !node.serving();
    world_.trace.line("n{} gets {} files back in {}{}{}", node.number, away.files.size(), to,
                      dice == 1 ? ", and loses the newer ones" : "",
                      restarts ? ", between two starts" : "");
    change(node, restarts, [&] {
      if (dice == 1) (void)node.host.disk.take_folder(away.path);
      node.host.disk.put_folder(away.path, {});
      node.host.disk.put_folder(to, away.files);
    });
  }
}

void Disks::bring_back_some() {
  if (!away_.empty() && rng_.chance(0.3)) mend();
}

void Disks::mend() {
  bring_back(!world_.only_victim());
  for (SimNode* node : world_.in_service()) {
    if (!node->serving() || node->now()->storage().blocks().watch().failed_dirs().empty()) continue;
    world_.trace.line("n{} restarts with its failed disk", node->number);
    change(*node, true, [node] { node->host.disk.faults.dead_below.clear(); });
  }
}

void Disks::leave_and_return() {
  const std::vector<SimNode*> up = world_.in_service();
  for (SimNode* node : up) {
    const bool restarts = rng_.chance(0.7);
    world_.trace.line("n{} loses its folders{}", node->number, restarts ? " and restarts" : "");
    if (restarts) world_.loop.run(node->stop());
    for (const std::string& dir : node->config.data_dirs)
      away_.push_back({node, segments_of(dir), node->host.disk.take_folder(segments_of(dir))});
    changed_[node->number] = world_.loop.now();
    if (restarts) node->start();
    ++world_.counts.disks_left;
  }
  const auto watch_for = [this](uint64_t seconds) {
    for (uint64_t i = 0; i < seconds && world_.good(); i += 2) {
      world_.loop.run_for(2s);
      if (const std::string wrong = misjudged(world_); !wrong.empty()) world_.complain(wrong);
    }
  };
  watch_for(10 + rng_.below(30));
  bring_back(false);
  watch_for(12);
  const auto all_serve = [&up] {
    return std::all_of(up.begin(), up.end(), [](SimNode* node) { return node->serving(); });
  };
  if (!world_.loop.run_until(all_serve, kDisksBackWithin))
    world_.complain("a node does not serve after its folders returned");
  if (world_.good()) AtRest(world_).converge();
  if (world_.good()) world_.loop.run(world_.look_at_everything());
}

}  // namespace covey::sim
