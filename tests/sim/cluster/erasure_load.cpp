#include "tests/sim/cluster/erasure_load.h"

#include "store/erasure/service.h"
#include "tests/sim/cluster/placement.h"

namespace covey::sim {
namespace {

using namespace std::chrono_literals;

constexpr const char* kSimClasses[] = {"STANDARD", "STANDARD_IA"};
// Of a copy that was replaced, a new replica never hears: the others wait until it is given back.
constexpr Duration kErasureWithin = 30min;

}  // namespace

std::string draw_class(const Knobs& knobs, int write) {
  return kSimClasses[knobs.erasure.drawn && write % 4 != 0];
}

Task<Status> ErasureLoad::set(std::string name, StorageProfile profile) {
  const std::shared_ptr<Incarnation> at = world_.pick(rng_);
  if (!at) co_return fail(ErrorCode::kUnavailable, "no node serves");
  const Status done =
      co_await at->storage().erasure().classes().set(name, profile, at->clock().after(2s));
  world_.trace.line("forms: n{} makes {} {}{}: {}", at->number(), name,
                    profile.coded ? "coded" : "copies", profile.slow ? " and slow" : "",
                    done ? "ok" : to_string(done.error()));
  co_return done;
}

Task<void> ErasureLoad::run(Scope& scope) {
  const ErasureKnobs& knobs = world_.knobs.erasure;
  StorageProfile profile{true, knobs.slow_dirs};
  (void)co_await set(kSimClasses[1], profile);
  for (bool go_on = knobs.changes; go_on;) {
    go_on = co_await scope.sleep(world_.loop, std::chrono::milliseconds(rng_.below(20'000)));
    const std::shared_ptr<Incarnation> at = world_.pick(rng_);
    if (!go_on || !at) continue;
    StorageClasses& classes = at->storage().erasure().classes();
    if (classes.is_paused() || rng_.chance(0.1)) {
      (void)co_await classes.pause(!classes.is_paused(), at->clock().after(2s));
      continue;
    }
    profile = {rng_.chance(0.6), rng_.chance(0.5)};
    (void)co_await set(kSimClasses[rng_.below(2)], profile);
  }
}

std::string ErasureLoad::left_to_do() const {
  for (SimNode* node : world_.in_service()) {
    if (!node->serving()) return fmt::format("n{} is down", node->number);
    const ErasureFigures left = node->now()->storage().erasure().figures();
    if (left.to_free_bytes + left.to_convert_bytes + left.to_undo_bytes + left.to_move_bytes > 0)
      return fmt::format("n{} has {} bytes to free, {} to convert, {} to undo and {} to move",
                         node->number, left.to_free_bytes, left.to_convert_bytes,
                         left.to_undo_bytes, left.to_move_bytes);
  }
  return {};
}

void ErasureLoad::settle(const std::function<std::string()>& unfinished) {
  std::string left = "?";
  for (const TimePoint until = world_.loop.after(kErasureWithin);
       !left.empty() && world_.loop.now() < until;) {
    // A row of a node whose clock was ahead may win against the first tries.
    const std::shared_ptr<Incarnation> at = world_.pick(rng_);
    if (at && at->storage().erasure().classes().is_paused())
      (void)world_.loop.run(at->storage().erasure().classes().pause(false, at->clock().after(2s)));
    world_.loop.run_for(3s);
    left = unfinished();
  }
  if (!left.empty()) world_.complain("forms: " + left);
}

void ErasureLoad::check() {
  settle([this] {
    const std::string left = left_to_do();
    return left.empty() ? misshapen(world_) : left;
  });
  for (SimNode* node : world_.in_service()) {
    if (!node->serving()) continue;
    world_.counts.coded_bytes += node->now()->storage().erasure().figures().coded_bytes;
    world_.counts.slow_bytes += node->now()->storage().blocks().service().usage().slow_bytes;
  }
}

void ErasureLoad::undo_all() {
  settle([this]() -> std::string {
    for (SimNode* node : world_.in_service()) {
      if (!node->serving() || !node->now()->storage().erasure().classes().of_any().coded) continue;
      for (const char* name : kSimClasses) (void)world_.loop.run(set(name, StorageProfile()));
      return "a class is still coded";
    }
    return misshapen(world_);
  });
}

}  // namespace covey::sim
