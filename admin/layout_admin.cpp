#include "admin/layout_admin.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/core/codec.h"
#include "base/core/human.h"

namespace covey {
namespace {

constexpr Duration kCheckWithin = std::chrono::seconds(2);
constexpr Duration kNewsTravel = std::chrono::seconds(2);  // until gossip has told everybody
constexpr Duration kLooksAgain = std::chrono::milliseconds(100);
constexpr uint64_t kHealthPartitionsMax = 65536;

std::vector<std::string> names_of(const Json& body, const char* field) {
  std::vector<std::string> names;
  if (!body.is_object() || !body.contains(field) || !body[field].is_array()) return names;
  for (const Json& name : body[field])
    if (name.is_string()) names.push_back(name.get<std::string>());
  return names;
}

std::string encode_health(const PartitionHealth& health) {
  std::string out;
  Writer w(out);
  w.varint(health.copies_owed);
  w.varint(health.behind);
  w.varint(health.verified_ago.size());
  for (uint64_t age : health.verified_ago) w.varint(age);
  return out;
}

Result<PartitionHealth> decode_health(std::string_view bytes) {
  Reader r(bytes);
  PartitionHealth health;
  health.copies_owed = r.varint();
  health.behind = r.varint();
  uint64_t count = r.varint();
  for (uint64_t i = 0; i < count && i < kHealthPartitionsMax && r.ok(); ++i)
    health.verified_ago.push_back(r.varint());
  if (!r.done()) return fail(ErrorCode::kInvalid, "a malformed answer about partitions");
  return health;
}

const Member* member_in(const LayoutState& state, const NodeId& node) {
  const Member* member = state.current.find(node);
  return member || !state.next ? member : state.next->find(node);
}

// What would be left of each partition without the node.
struct Without {
  uint32_t held = 0;        // partitions it holds
  uint32_t no_spare = 0;    // that one more failure would leave without a quorum
  uint32_t unverified = 0;  // with a copy elsewhere that was not compared since its node started
  uint64_t oldest_s = 0;    // the longest time since another copy was compared
};

}  // namespace

Task<Result<Json>> LayoutAdmin::handle(std::string verb, Json body) {
  if (verb == "check") co_return co_await check(text_of(body, "node"));
  if (verb == "recovery") co_return co_await recovery(names_of(body, "lost"));
  Json done;
  LayoutEdit wish{names_of(body, "remove"), names_of(body, "add"), flag_of(body, "accepted")};
  if (verb == "plan") co_return co_await plan(std::move(wish));
  if (verb == "apply") {
    CO_TRY_STATUS(co_await cluster_.planner().apply(std::move(wish)));
    done["started"] = true;
    co_return done;
  }
  if (verb == "recover") {
    CO_TRY_STATUS(co_await cluster_.recovery().recover(names_of(body, "lost")));
    done["cluster"] = cluster_.layout()->cluster.hex();
    co_return done;
  }
  if (verb != "revert") co_return fail(ErrorCode::kInvalid, "there is no layout/" + verb);
  CO_TRY_STATUS(co_await cluster_.leader().revert());
  done["taken_back"] = true;
  co_return done;
}

Task<Result<NamedNode>> LayoutAdmin::find_patiently(std::string name, Meant meant) {
  const TimePoint until = runtime_.clock.after(kNewsTravel);
  Result<NamedNode> found = cluster_.roster().find(name, meant);
  while (found.is(ErrorCode::kNotFound) && runtime_.clock.now() < until) {
    co_await runtime_.clock.sleep(kLooksAgain);
    found = cluster_.roster().find(name, meant);
  }
  co_return found;
}

Task<Result<Json>> LayoutAdmin::plan(LayoutEdit wish) {
  Json remove = Json::array(), add = Json::array();  // who is meant
  for (const std::string& name : wish.remove) {
    CO_TRY(NamedNode node, co_await find_patiently(name, Meant::kMember));
    remove.push_back({{"id", node.id.hex()}, {"name", node.name}});
  }
  for (const std::string& name : wish.add) {
    CO_TRY(NamedNode node, co_await find_patiently(name, Meant::kNoMember));
    add.push_back({{"id", node.id.hex()}, {"name", node.name}});
  }
  CO_TRY(LayoutPlan plan, co_await cluster_.planner().plan(std::move(wish)));
  Json json;
  json["what"] = plan.what;
  json["problems"] = plan.problems;
  json["dangers"] = plan.dangers;
  json["remove"] = remove, json["add"] = add;
  json["copies"] = plan.next.copies;
  json["partition_copies_to_move"] = plan.moves;
  json["bytes_to_move"] = plan.bytes;
  json["nodes"] = Json::array();
  for (const LayoutPlan::Node& node : plan.nodes)
    json["nodes"].push_back({{"name", node.name},
                             {"partitions_in", node.in},
                             {"partitions_out", node.out},
                             {"bytes_in", node.in_bytes},
                             {"bytes_out", node.out_bytes}});
  co_return json;
}

// What the operator has to know before members are given up.
Task<Result<Json>> LayoutAdmin::recovery(std::vector<std::string> lost) {
  CO_TRY(RecoveryPlan plan, co_await cluster_.recovery().plan(std::move(lost)));
  std::vector<Asked> answers;
  Scope scope;
  for (const RecoveryPlan::Node& node : plan.nodes)
    if (node.answers && !node.lost) scope.spawn(ask(node.id, answers));
  co_await scope.join();
  Json json;
  json["nodes"] = Json::array();
  for (const RecoveryPlan::Node& node : plan.nodes) {
    Json one{
        {"id", node.id.hex()}, {"name", node.name}, {"lost", node.lost}, {"answers", node.answers}};
    if (node.silent) one["silent_ms"] = ms_of(*node.silent);
    for (const Asked& asked : answers)
      if (asked.node == node.id && asked.health) one["partitions_behind"] = asked.health->behind;
    json["nodes"].push_back(std::move(one));
  }
  json["problems"] = plan.problems;
  json["partitions"] = plan.partitions;
  json["partitions_gone"] = plan.remains.gone;
  json["partitions_without_quorum"] = plan.remains.no_quorum;
  const auto state = cluster_.layout();
  json["coded"] = state && state->current.has_columns();
  co_return json;
}

Json LayoutAdmin::change() const {
  auto state = cluster_.layout();
  if (!state || !state->joint()) return {};
  Json json;
  json["epoch"] = state->epoch;
  const ChangeView* view = cluster_.mover().view();
  if (!view) return json;
  json["partition_copies_to_move"] = view->moves();
  json["partition_copies_moved"] = view->moves_done();
  json["bytes_to_move"] = view->bytes();
  json["bytes_moved"] = view->bytes_done();
  json["partitions_to_settle"] = view->to_settle;
  json["partitions_settled"] = view->settled;
  json["elapsed_ms"] = view->elapsed_ms;
  json["left_ms"] = view->left_ms;
  json["waits"] = view->waits;
  json["nodes"] = Json::array();
  for (const ChangeView::Node& node : view->nodes) {
    const Member* member = state->next->find(node.id);
    json["nodes"].push_back({{"name", member ? member->name : node.id.hex()},
                             {"away", node.away},
                             {"partitions", node.moves},
                             {"partitions_done", node.moves_done},
                             {"bytes", node.bytes},
                             {"bytes_done", node.bytes_done},
                             {"error", node.error}});
  }
  return json;
}

std::string LayoutAdmin::change_line() const {
  auto state = cluster_.layout();
  if (!state || !state->joint()) return {};
  std::string line = "the layout is changing";
  const ChangeView* view = cluster_.mover().view();
  if (!view) return line;
  line += fmt::format(": {} of {} partition copies moved ({} of {}), {} of {} partitions settled",
                      view->moves_done(), view->moves(), human_size(view->bytes_done()),
                      human_size(view->bytes()), view->settled, view->to_settle);
  const auto ms_left = static_cast<int64_t>(view->left_ms);
  if (ms_left > 0) line += ", about " + human_span(ms_left) + " left";
  if (!view->waits.empty()) line += "; " + view->waits;
  for (const ChangeView::Node& node : view->nodes) {
    const Member* member = state->next->find(node.id);
    if (member && !node.error.empty()) line += fmt::format("; {}: {}", member->name, node.error);
  }
  return line;
}

std::optional<Problem> LayoutAdmin::change_problem() const {
  Problem problem;
  problem.what = change_line();
  if (problem.what.empty()) return std::nullopt;
  problem.kind = "layout-change", problem.severity = Severity::kNote;
  problem.over = "the change of the layout has ended";
  const ChangeView* view = cluster_.mover().view();
  if (!view) return problem;
  problem.since.ms = runtime_.clock.wall_now().ms - static_cast<int64_t>(view->elapsed_ms);
  if (!view->waits.empty()) problem.severity = Severity::kWarning;
  auto state = cluster_.layout();
  std::string full;
  for (const ChangeView::Node& node : view->nodes) {
    const Member* member = state && state->next ? state->next->find(node.id) : nullptr;
    if (member && node.error.find(error_name(ErrorCode::kNoSpace)) != std::string::npos)
      full += (full.empty() ? "" : ", ") + member->name;
  }
  if (full.empty()) return problem;
  problem.severity = Severity::kBroken;
  problem.what =
      fmt::format("the change of the layout waits for room on {}: {}", full, problem.what);
  problem.means = "nothing is lost; it goes on when there is room";
  problem.next = {"free or add space there, or revert the change: covey layout revert"};
  return problem;
}

std::string LayoutAdmin::partitions() const { return encode_health(health_()); }

Task<void> LayoutAdmin::ask(NodeId node, std::vector<Asked>& answers) {
  if (node == peers_.self()) {
    answers.push_back({node, health_()});
    co_return;
  }
  PeerMessage request;
  request.head = "partitions";
  auto answer = co_await peers_.call(node, PeerService::kAdmin, std::move(request),
                                     runtime_.clock.after(kCheckWithin));
  if (answer)
    answers.push_back({node, decode_health(answer->head)});
  else
    answers.push_back({node, tl::unexpected<Error>(answer.error())});
}

namespace {

Without without(const LayoutState& state, const NodeId& node,
                const std::map<NodeId, PartitionHealth>& up) {
  Without out;
  for (PartitionId p = 0; p < state.current.partitions(); ++p) {
    ReplicaSets sets = replica_sets(state, p);
    std::vector<NodeId> left;
    for (const NodeId& replica : sets.all())
      if (replica != node && up.contains(replica)) left.push_back(replica);
    if (!has_node(sets.all(), node)) continue;
    ++out.held;
    bool spare = !left.empty();
    for (size_t i = 0; i < left.size() && spare; ++i) {
      std::vector<NodeId> fewer = left;
      fewer.erase(fewer.begin() + static_cast<std::ptrdiff_t>(i));
      spare = sets.quorum(fewer);
    }
    if (!spare) ++out.no_spare;
    bool verified = true;
    for (const NodeId& replica : left) {
      const auto& ages = up.at(replica).verified_ago;
      uint64_t age = p < ages.size() ? ages[p] : 0;
      if (age == 0) verified = false;
      out.oldest_s = std::max(out.oldest_s, age == 0 ? 0 : age - 1);
    }
    if (!verified) ++out.unverified;
  }
  return out;
}

}  // namespace

// Is it safe to unplug this box?
Task<Result<Json>> LayoutAdmin::check(std::string name) {
  auto layout = cluster_.layout();
  if (!layout) co_return fail(ErrorCode::kUnavailable, "this node has not joined a cluster yet");
  const LayoutState state = *layout;
  CO_TRY(NamedNode node, co_await find_patiently(name, Meant::kAny));
  const Member* member = member_in(state, node.id);
  std::vector<Asked> answers;
  Scope scope;
  for (const MemberStatus& one : cluster_.roster().members())
    if (cluster_.alive(one.member.id)) scope.spawn(ask(one.member.id, answers));
  co_await scope.join();
  std::map<NodeId, PartitionHealth> up;
  uint64_t owed = 0;
  for (Asked& one : answers) {
    if (!one.health) continue;
    owed += one.health->copies_owed;
    up[one.node] = std::move(*one.health);
  }
  Departure departure = co_await departure_of_(node.id);
  std::vector<std::string>& reasons = departure.reasons;
  if (member && state.joint()) reasons.push_back(change_line());
  Json json;
  json["node"] = node.name;
  json["safe"] = reasons.empty();
  if (!member && reasons.empty())
    reasons.push_back(node.name + " is no member and holds no data that counts");
  json["reasons"] = reasons;
  if (!member) co_return json;
  Without left = without(state, member->id, up);
  json["partitions"] = left.held;
  json["without_quorum"] = departure.outage.no_quorum.size();
  json["without_blocks"] = departure.outage.no_blocks.size();
  json["without_uploads"] = departure.outage.no_uploads.size();
  json["one_copy_short"] = left.held;
  json["no_further_failure"] = left.no_spare;
  json["unverified"] = left.unverified;
  json["verified_within_s"] = left.oldest_s;
  json["copies_owed"] = owed;
  json["changing"] = state.joint();
  co_return json;
}

}  // namespace covey
