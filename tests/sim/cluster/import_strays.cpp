#include "tests/sim/cluster/import_strays.h"

#include <algorithm>
#include <utility>

namespace covey::sim {
namespace {

constexpr std::chrono::milliseconds kStrayLateMax = std::chrono::seconds(60);
constexpr std::chrono::milliseconds kStarterAhead = std::chrono::minutes(2);
constexpr std::chrono::milliseconds kStrayLooksEvery{20};

}  // namespace

ImportStrays::ImportStrays(World& world, OldBuckets& old, SimRng rng)
    : world_(world), old_(old), rng_(rng), left_(world.knobs.import.strays ? 1 : 0) {
  if (left_ == 0) return;
  world_.net.script = [this](const NodeId& from, const NodeId&, bool reply,
                             const std::string& head) {
    return reply ? std::nullopt : decide(from, head);
  };
}

Task<void> ImportStrays::aim(Incarnation& runner, OldName name) {
  if (left_ == 0 || !rng_.chance(0.15)) co_return;
  if (rng_.chance(0.7)) {
    aim_ = Aim{std::move(name), runner.number(), rng_.below(2)};
    co_return;
  }
  // It writes as soon as it is reached again, before it hears that it was replaced.
  world_.trace.line("import: n{} is cut off before it writes {}/{}", runner.number(), name.bucket,
                    name.key);
  end();
  cut_off(runner.id());
  remove_there(name);
  const TimePoint until = world_.loop.after(kStrayLateMax);
  while (runner.serving() && is_cut_off(runner.id()) && world_.loop.now() < until)
    co_await world_.loop.sleep(kStrayLooksEvery);
}

void ImportStrays::aim_at_start(Incarnation& starter) {
  // Other faults draw the start out, and other checks would then meet the wrong clock.
  const bool may_jump = world_.knobs.faults.empty() || world_.knobs.has(Fault::kClockJump);
  if (left_ == 0 || !may_jump || !rng_.chance(0.3)) return;
  starter_ = world_.nodes[starter.number()].get();
  starter_->host.clock.jump_wall(kStarterAhead);
}

void ImportStrays::spare_start() {
  if (starter_) std::exchange(starter_, nullptr)->host.clock.jump_wall(-kStarterAhead);
}

bool ImportStrays::is_cut_off(const NodeId& node) const {
  return std::none_of(world_.nodes.begin(), world_.nodes.end(), [&](const auto& other) {
    return other->id != node && world_.net.linked(node, other->id);
  });
}

void ImportStrays::remove_there(const OldName& name) {
  old_.remove(name.bucket, name.key, name.version.empty() ? kOldNull : name.version);
  old_.leave_alone(name.bucket, name.key);
}

void ImportStrays::cut_off(const NodeId& node) {
  has_cut_ = true;
  for (auto& other : world_.nodes)
    if (other->id != node) world_.net.cut_both(node, other->id);
}

void ImportStrays::heal() {
  if (std::exchange(has_cut_, false)) world_.net.heal();
}

// The sender is cut off. If it is the holder, the row stays in doubt on it. The message itself is
// lost, or arrives when another node has long taken the import over.
std::optional<std::vector<Duration>> ImportStrays::decide(const NodeId& from,
                                                          const std::string& head) {
  if (starter_ && from == starter_->id && head.find("imports") != std::string::npos) {
    world_.trace.line("import: n{} is cut off, and its start is lost", machine_of(from));
    end(), spare_start();
    cut_off(from);
    return std::vector<Duration>();
  }
  if (!aim_ || head.find(aim_->name.etag) == std::string::npos) return std::nullopt;
  if (aim_->spared > 0) return --aim_->spared, std::nullopt;
  const Aim aim = *std::exchange(aim_, std::nullopt);
  --left_;
  std::vector<Duration> copies;
  if (rng_.chance(0.5)) {
    copies.push_back(std::chrono::milliseconds(rng_.below(kStrayLateMax.count())));
    arrived_ = std::max(arrived_, world_.loop.after(copies.back()));
  }
  world_.trace.line("import: n{} is cut off, and its write of {}/{} is {}", machine_of(from),
                    aim.name.bucket, aim.name.key, copies.empty() ? "lost" : "late");
  cut_off(from);
  // The holder is another node. Then the runner has no time to settle the write.
  if (machine_of(from) != aim.runner) {
    SimNode& runner = *world_.nodes[aim.runner];
    world_.loop.post([&runner] {
      runner.crash(SimNode::Crash::kProcess);
      if (runner.in_service) runner.start();
    });
  }
  remove_there(aim.name);
  return copies;
}

}  // namespace covey::sim
