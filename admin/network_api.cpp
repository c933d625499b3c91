#include "admin/network_api.h"

#include <algorithm>
#include <cstring>

#include "admin/paths.h"
#include "admin/problem_messages.h"
#include "store/meta/node_rows.h"

namespace covey {
namespace {

constexpr const char* kPathsAsked = "paths";
constexpr Duration kPathsAnsweredWithin = std::chrono::seconds(3);
// Below the time after which gRPC closes an idle connection, whose counters are then gone.
constexpr Duration kTrafficCountedEvery = std::chrono::seconds(15);
// A node that has just come back needs a few seconds for its tunnels.
constexpr Duration kOutageLasts = std::chrono::seconds(10);

const char* way_of(const PeerPath& path) {
  if (!path.up) return kWayNone;
  if (!path.route->is_tunnel()) return kWayDirect;
  return path.route->kind == PeerRoute::Kind::kReverse ? kWayReverse : kWayRelayed;
}

const api::PathFigures* figures_of(const NodePaths& from, const NodePaths& to) {
  if (!from.said) return nullptr;
  const auto is_it = [&to](const api::PathFigures& one) { return one.path.to == to.node.id.hex(); };
  const auto found = std::ranges::find_if(from.said->paths, is_it);
  return found == from.said->paths.end() ? nullptr : &*found;
}

api::PairEnd pair_end(const NodeView& node, const api::PathFigures* out) {
  api::PairEnd end{.node = node.name, .zone = node.zone, .way = out ? out->path.way : "unknown"};
  if (out) end.address = out->address, end.failure = out->path.failure;
  if (out) end.bytes_per_second = out->bytes_per_second;
  return end;
}

api::NodePair node_pair(const std::vector<NodePaths>& nodes, const NodePaths& a,
                        const NodePaths& b) {
  const api::PathFigures *there = figures_of(a, b), *back = figures_of(b, a);
  api::NodePair pair{.a = pair_end(a.node, there), .b = pair_end(b.node, back), .path = "unknown"};
  auto is = [&pair](const char* way) { return pair.a.way == way || pair.b.way == way; };
  if (there || back)
    pair.path = is(kWayNone) ? kWayNone : is(kWayRelayed) ? kWayRelayed : kWayDirect;
  for (const api::PathFigures* one : {there, back}) {
    if (!one) continue;
    pair.month_bytes += one->month_bytes;
    if (pair.path == kWayNone) continue;
    if (one->loss && pair.path == kWayDirect)
      pair.loss = std::max(pair.loss.value_or(0), *one->loss);
    if (one->round_trip_us > 0)
      pair.round_trip_us = std::min(pair.round_trip_us.value_or(UINT64_MAX), one->round_trip_us);
    for (const NodePaths& relay : nodes)
      if (relay.node.id.hex() == one->path.relay) pair.relay = relay.node.name;
  }
  return pair;
}

Task<void> without_result(Task<Status> task) { (void)co_await std::move(task); }

}  // namespace

std::vector<api::NodePair> node_pairs(const std::vector<NodePaths>& nodes) {
  std::vector<api::NodePair> pairs;
  for (auto a = nodes.begin(); a != nodes.end(); ++a)
    for (auto b = std::next(a); b != nodes.end(); ++b) pairs.push_back(node_pair(nodes, *a, *b));
  std::ranges::stable_sort(pairs, {}, [](const api::NodePair& pair) {
    return std::tuple(pair.a.zone == pair.b.zone, pair.a.zone, pair.b.zone);
  });
  return pairs;
}

NetworkApi::NetworkApi(AdminRegistry& admin, Sources sources)
    : sources_(sources), saves_(sources.runtime.clock.now()) {
  if (const auto stored = sources_.kv.get(node_row_key(kTrafficRow)); stored && *stored)
    traffic_.decode((*stored)->bytes);
  admin.on(api::kGetNetwork, &NetworkApi::show, this);
  admin.questions[kPathsAsked] = [this](auto) { return answer(); };
  admin.metrics.emplace_back([this](MetricText& out) { tell(out); });
}

api::Path NetworkApi::path_to(const MemberView& member) {
  const PeerPath known = sources_.links.path(member.id);
  api::Path path{.to = member.id.hex(), .way = way_of(known), .failure = known.failure};
  const bool relayed = known.route && known.route->kind == PeerRoute::Kind::kRelayed;
  if (known.up)
    dead_beside_relay_.erase(member.id);
  else if (relayed && member.state > MemberState::kSuspect &&
           sources_.links.connected(known.route->relay))
    dead_beside_relay_.insert(member.id);
  if (relayed && !dead_beside_relay_.contains(member.id)) path.relay = known.route->relay.hex();
  // Nodes without a path keep suspecting each other, although their gossip still arrives here.
  const bool runs = member.state == MemberState::kAlive ||
                    (member.state == MemberState::kSuspect &&
                     sources_.runtime.clock.now() - member.last_seen < kOutageLasts);
  if (known.up || !runs) {
    outages_.erase(member.id);
    return path;
  }
  const Outage now{sources_.runtime.clock.now(), member.incarnation >> kBootIncarnationBits};
  Outage& outage = outages_.try_emplace(member.id, now).first->second;
  if (outage.boot != now.boot) outage = now;
  path.lasts = now.since - outage.since >= kOutageLasts;
  path.heard = member.last_seen - outage.since >= kOutageLasts;
  return path;
}

std::vector<api::Path> NetworkApi::detours() {
  std::vector<api::Path> paths;
  const Gossip::Members members = sources_.gossip.members();
  for (const MemberView& member : *members) {
    if (member.id == sources_.links.self()) continue;
    api::Path path = path_to(member);
    // Gossip already tells of a node that is only gone.
    const bool gone =
        member.state > MemberState::kSuspect && path.way == kWayNone && path.relay.empty();
    if (path.way != kWayDirect && !gone) paths.push_back(std::move(path));
  }
  return paths;
}

api::PathList NetworkApi::own_paths() {
  api::PathList list;
  const Gossip::Members members = sources_.gossip.members();
  for (const MemberView& member : *members) {
    if (member.id == sources_.links.self()) continue;
    api::PathFigures figures{.path = path_to(member),
                             .round_trip_us = static_cast<uint64_t>(member.rtt.count() / 1000),
                             .bytes_per_second = sources_.lines.last_speed_to(member.id),
                             .loss = traffic_.loss(member.id),
                             .month_bytes = traffic_.month_bytes(member.id)};
    if (figures.path.way == kWayDirect)
      figures.address = sources_.links.path(member.id).route->address.str();
    list.paths.push_back(std::move(figures));
  }
  return list;
}

Task<void> NetworkApi::count() {
  if (std::exchange(counting_, true)) co_return;  // older counts must not follow newer ones
  const std::vector<TcpCounters> connections = co_await sources_.runtime.cpu.run(&tcp_counters);
  counting_ = false;
  const Gossip::Members members = sources_.gossip.members();
  std::map<Address, NodeId> dialled;
  for (const MemberView& member : *members) {
    const PeerPath path = sources_.links.path(member.id);
    if (!path.up || path.route->is_tunnel()) continue;
    dialled[path.route->address] = member.id;
    dialled[{path.route->address.host, member.meta.gossip.port}] = member.id;
  }
  traffic_.count(sources_.runtime.clock.wall_now(), connections, dialled, *members);
}

Task<Status> NetworkApi::count_and_save(bool last) {
  co_await count();
  const bool due = saves_.is_due(sources_.runtime.clock.now(), sources_.kv.durable_sequence(),
                                 traffic_.counted_bytes());
  if (traffic_.is_empty() || !(last || due)) co_return Status();
  WriteBatch batch;
  batch.put(node_row_key(kTrafficRow), traffic_.encode());
  batch.use_reserve();  // a few bytes
  co_return co_await sources_.kv.write(std::move(batch));
}

Job NetworkApi::job() {
  Job job;
  job.name = "traffic";
  job.pass = [this](Scope&) { return count_and_save(false); };
  job.pause = every(kTrafficCountedEvery);
  job.finish = [this] { return without_result(count_and_save(true)); };
  return job;
}

Task<Result<PeerMessage>> NetworkApi::answer() {
  co_await count();
  co_return co_await peer_answer(api::write_json(own_paths()));
}

Task<void> NetworkApi::ask(NodePaths& node) {
  PeerMessage request;
  request.head = kPathsAsked;
  const TimePoint deadline = sources_.runtime.clock.after(kPathsAnsweredWithin);
  const auto answer =
      co_await sources_.peers.call(node.node.id, PeerService::kAdmin, std::move(request), deadline);
  if (answer)
    (void)api::read_json(answer->head, node.said.emplace());  // an earlier release lists none
}

Task<Result<api::Network>> NetworkApi::show() {
  std::vector<NodeView> views = co_await sources_.view.collect();
  // A gateway that is off needs no path.
  std::erase_if(views,
                [](const NodeView& one) { return one.role == "gateway" && !one.reachable(); });
  std::ranges::sort(views, [](const NodeView& a, const NodeView& b) {
    const int order = ::strverscmp(a.zone.c_str(), b.zone.c_str());
    return (order != 0 ? order : ::strverscmp(a.name.c_str(), b.name.c_str())) < 0;
  });
  std::vector<NodePaths> nodes;
  for (const NodeView& view : views) nodes.push_back({view, std::nullopt});
  Scope scope;
  for (NodePaths& node : nodes)
    if (node.node.answers()) scope.spawn(ask(node));
  co_await scope.join();
  std::vector<Problem> problems = path_problems(views);
  sources_.health.date(problems);
  api::Network network{.month = Traffic::month_text(traffic_.month()),
                       .now_ms = sources_.runtime.clock.wall_now().ms,
                       .pairs = node_pairs(nodes),
                       .problems = to_api(merged(std::move(problems)))};
  for (const NodeView& view : views)
    network.nodes.push_back({view.name, view.zone, view.answers()});
  co_return network;
}

void NetworkApi::tell(MetricText& out) {
  const Gossip::Members members = sources_.gossip.members();
  out.family("covey_peer_path",
             "Network path from this node to a peer: direct, reverse, relayed or none. Always 1.");
  for (const MemberView& member : *members)
    if (member.id != sources_.links.self() && member.state <= MemberState::kSuspect)
      out.line({{"peer", member.meta.name}, {"way", way_of(sources_.links.path(member.id))}}, 1);
  out.add("covey_relayed_bytes_total", "Bytes that this node has relayed between other nodes.",
          sources_.links.relay_port().tunnels().relayed_bytes());
  out.add("covey_data_connection_bytes_total",
          "Bytes of encrypted blocks that this node has written to or read from other nodes "
          "without TLS.",
          sources_.links.data_bytes());
}

}  // namespace covey
