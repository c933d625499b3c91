#include "tests/sim/cluster/forms_load.h"

#include "store/forms/service.h"
#include "tests/sim/cluster/placement.h"

namespace covey::sim {
namespace {

using namespace std::chrono_literals;

constexpr const char* kSimClasses[] = {"STANDARD", "STANDARD_IA"};
// Of a copy that was replaced, a new replica never hears: the others wait until it is given back.
constexpr Duration kFormsWithin = 30min;

}  // namespace

std::string draw_class(const Knobs& knobs, int write) {
  return kSimClasses[knobs.forms.drawn && write % 4 != 0];
}

Task<Status> FormsLoad::set(std::string name, Form form) {
  const std::shared_ptr<Incarnation> at = world_.pick(rng_);
  if (!at) co_return fail(ErrorCode::kUnavailable, "no node serves");
  const Status done =
      co_await at->storage().forms().classes().set(name, form, at->clock().after(2s));
  world_.trace.line("forms: n{} makes {} {}{}: {}", at->number(), name,
                    form.coded ? "coded" : "copies", form.slow ? " and slow" : "",
                    done ? "ok" : to_string(done.error()));
  co_return done;
}

Task<void> FormsLoad::run(Scope& scope) {
  const FormKnobs& knobs = world_.knobs.forms;
  Form form{true, knobs.slow_dirs};
  (void)co_await set(kSimClasses[1], form);
  for (bool go_on = knobs.changes; go_on;) {
    go_on = co_await scope.sleep(world_.loop, std::chrono::milliseconds(rng_.below(20'000)));
    const std::shared_ptr<Incarnation> at = world_.pick(rng_);
    if (!go_on || !at) continue;
    StorageClasses& classes = at->storage().forms().classes();
    if (classes.is_paused() || rng_.chance(0.1)) {
      (void)co_await classes.pause(!classes.is_paused(), at->clock().after(2s));
      continue;
    }
    form = {rng_.chance(0.6), rng_.chance(0.5)};
    (void)co_await set(kSimClasses[rng_.below(2)], form);
  }
}

std::string FormsLoad::left_to_do() const {
  for (SimNode* node : world_.in_service()) {
    if (!node->serving()) return fmt::format("n{} is down", node->number);
    const FormFigures left = node->now()->storage().forms().figures();
    if (left.to_free_bytes + left.to_undo_bytes + left.to_move_bytes > 0)
      return fmt::format("n{} has {} bytes to free, {} to undo and {} to move", node->number,
                         left.to_free_bytes, left.to_undo_bytes, left.to_move_bytes);
  }
  return {};
}

void FormsLoad::settle(const std::function<std::string()>& unfinished) {
  std::string left = "?";
  for (const TimePoint until = world_.loop.after(kFormsWithin);
       !left.empty() && world_.loop.now() < until;) {
    // A row of a node whose clock was ahead may win against the first tries.
    const std::shared_ptr<Incarnation> at = world_.pick(rng_);
    if (at && at->storage().forms().classes().is_paused())
      (void)world_.loop.run(at->storage().forms().classes().pause(false, at->clock().after(2s)));
    world_.loop.run_for(3s);
    left = unfinished();
  }
  if (!left.empty()) world_.complain("forms: " + left);
}

void FormsLoad::check() {
  settle([this] {
    const std::string left = left_to_do();
    return left.empty() ? misshapen(world_) : left;
  });
  for (SimNode* node : world_.in_service()) {
    if (!node->serving()) continue;
    world_.counts.coded_bytes += node->now()->storage().forms().figures().coded_bytes;
    world_.counts.slow_bytes += node->now()->storage().blocks().service().usage().slow_bytes;
  }
}

void FormsLoad::undo_all() {
  settle([this]() -> std::string {
    for (SimNode* node : world_.in_service()) {
      if (!node->serving() || !node->now()->storage().forms().classes().of_any().coded) continue;
      for (const char* name : kSimClasses) (void)world_.loop.run(set(name, Form()));
      return "a class is still coded";
    }
    return misshapen(world_);
  });
}

}  // namespace covey::sim
