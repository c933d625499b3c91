#include "peer/grpc/grpc_peers.h"

#include <array>
#include <set>
#include <unordered_map>

#include "base/core/log.h"
#include "base/core/node_names.h"
#include "peer/data/data_server.h"
#include "peer/grpc/link.h"

namespace covey {
namespace {

constexpr size_t kTrailerBytesMax = 64;  // what cluster/amnesia adds
constexpr Duration kRenewPoll = std::chrono::milliseconds(10);
// How often a node that is reached through a tunnel is tried on the better routes.
constexpr Backoff kTryBetterRoutes{std::chrono::seconds(1), std::chrono::minutes(5)};

wire::Entry reply_entry(uint64_t id, Result<PeerMessage>& result) {
  wire::Entry entry;
  entry.set_kind(wire::Entry::REPLY);
  entry.set_id(id);
  if (result) {
    entry.set_head(std::move(result->head));
  } else {
    entry.set_error(static_cast<uint32_t>(result.code()));
    entry.set_message(std::move(result.error().message));
    entry.set_detail(std::move(result.error().detail));
  }
  return entry;
}

class GrpcPeersImpl final : public GrpcPeers {
 public:
  explicit GrpcPeersImpl(PeersOptions options)
      : options_(std::move(options)),
        transport_(options_.loop),
        routes_(options_.loop, options_.loop, transport_, *this, scope_),
        sockets_(options_.loop),
        data_(options_.loop, sockets_, scope_, std::bind_front(&GrpcPeersImpl::on_bulk, this)) {
    serve(PeerService::kRelay, routes_);
  }
  ~GrpcPeersImpl() override { CHECK(stopped_ || !started_); }

  NodeId self() const override { return options_.identity.id; }
  uint16_t port() const override { return port_; }
  void serve(PeerService service, PeerHandler& handler) override {
    handlers_.at(static_cast<size_t>(service)) = &handler;
  }

  Status start() override {
    TRY(TlsMaterial tls, make_tls(options_.identity, options_.secrets));
    tls_ = std::make_shared<const TlsMaterial>(std::move(tls));
    ServerEvents events;
    events.opened = std::bind_front(&GrpcPeersImpl::on_incoming, this);
    events.frame = [this](std::shared_ptr<FrameStream> stream, NodeId from,
                          std::vector<wire::Entry> entries) {
      on_frame(std::move(stream), from, std::move(entries));
    };
    events.bulk = [this](NodeId from, BulkMessage request, std::function<void(BulkMessage)> reply) {
      on_bulk(from, std::move(request), std::move(reply));
    };
    const Result<int> listener = listen_on(options_.listen);
    if (!listener)
      return fail(ErrorCode::kUnavailable,
                  fmt::format("cannot listen for other nodes on {} ({}); if the port is already in "
                              "use, change `rpc_listen` in covey.toml",
                              options_.listen.str(), listener.error().message));
    port_ = local_port(*listener);
    server_ = transport_.serve(*tls_, options_.protocol, std::move(events));
    started_ = true;
    routes_.port().start();
    const RelayPort::Greeter greeter = std::bind_front(&GrpcPeersImpl::greet, this);
    routes_.port().accept(*listener, greeter);
    if (const Result<int> local = listen_on(routes_.local_server()))
      routes_.port().accept(*local, greeter);
    else
      log_warn(
          "cannot open a Unix socket; nodes that cannot connect to this node directly will be "
          "unable to reach it");
    const Status relays =
        options_.relay_listen ? routes_.port().listen(*options_.relay_listen) : Status();
    if (!relays)
      log_warn(
          "cannot listen on TCP {}: {}. This node cannot relay for nodes behind NAT; check "
          "gossip_listen",
          options_.relay_listen->str(), relays.error().message);
    return {};
  }

  void set_addresses(NodeId node, std::vector<Address> addresses) override {
    if (node == self() || stopping_ || !started_) return;
    const bool changed = routes_.set_addresses(node, std::move(addresses));
    const bool is_new = !links_.contains(node);
    if (is_new) use_link(node, new_link(node));
    if (changed || is_new) links_[node]->addresses_changed();
    if (changed) seek_better_route(node);
  }
  void want(NodeId node) override {
    if (const auto found = links_.find(node); found != links_.end()) found->second->dialer().want();
  }
  PeerPath path(NodeId node) const override {
    const auto found = links_.find(node);
    return found == links_.end() ? PeerPath() : found->second->path();
  }
  GossipConnections& gossip() override { return routes_; }
  RelayPort& relay_port() override { return routes_.port(); }
  uint64_t data_bytes() const override { return data_bytes_; }

  Status set_secrets(const SecretRing& secrets) override {
    TRY(TlsMaterial tls, make_tls(options_.identity, secrets));
    options_.secrets = secrets;
    if (!started_ || stopping_) return {};
    tls_ = std::make_shared<const TlsMaterial>(std::move(tls));
    server_->renew(*tls_);
    ++secrets_change_;
    renewing_ += links_.size();
    for (auto& [node, link] : links_) scope_.spawn(renew(node, secrets_change_));
    return {};
  }
  bool renewed() const override { return renewing_ == 0; }
  bool connected(NodeId node) const override { return connection(node) != 0; }

  Task<Result<PeerMessage>> call(NodeId to, PeerService service, PeerMessage request,
                                 TimePoint deadline) override {
    CHECK(request.head.size() <= kPeerMessageBytesMax + kTrailerBytesMax &&
          request.body.size() <= kBlockBytesMax);
    if (to == self()) co_return co_await dispatch(service, to, std::move(request));
    auto it = links_.find(to);
    if (it == links_.end())
      co_return fail(ErrorCode::kUnavailable,
                     "the address of node " + node_name(to) + " is unknown");
    co_return co_await it->second->call(service, std::move(request), deadline);
  }

  uint64_t connection(NodeId to) const override {
    if (to == self()) return 1;
    auto it = links_.find(to);
    return it == links_.end() ? 0 : it->second->connection();
  }

  void tell(NodeId to, PeerService service, std::string head) override {
    if (to == self()) {
      if (stopping_ || scope_.running() >= kPeerRequestsMax) return;
      PeerMessage message;
      message.head = std::move(head);
      scope_.spawn(hear(service, to, std::move(message)));
      return;
    }
    auto it = links_.find(to);
    if (it != links_.end()) it->second->tell(service, std::move(head));
  }

  Task<void> stop() override {
    if (std::exchange(stopping_, true)) co_return;
    scope_.request_stop();
    for (auto& [id, link] : links_) link->stop();
    while (!improving_.empty()) improving_.extract(improving_.begin()).mapped()->set();
    sockets_.close_all();
    for (auto& [id, link] : links_) co_await link->drained();
    if (server_) co_await server_->stop();
    co_await scope_.join();
    routes_.port().stop();
    co_await options_.loop.yield();  // what its thread has posted refers to this object
    stopped_ = true;
  }

 private:
  // A connection to the port for calls, on the relay port's thread.
  Task<void> greet(SocketRef socket, TimePoint deadline) {
    const Result<char> first = co_await socket->peek(deadline);
    if (!first) co_return;
    if (*first != kDataMark) co_return server_->adopt(socket->release());
    const auto greeting = co_await socket->read(1 + kTicketBytes, deadline);
    if (greeting) data_.arrive(greeting->substr(1), socket->release());
  }

  Result<PeerMessage> grant_data(std::weak_ptr<FrameStream> stream, NodeId from,
                                 std::string_view request) {
    if (!options_.data_connections)
      return fail(ErrorCode::kUnavailable, "tls_for_blocks is enabled on the node");
    auto is_open = [stream = std::move(stream)] {
      const auto alive = stream.lock();
      return alive && alive->is_open();
    };
    PeerMessage answer;
    TRY(answer.head, data_.grant(from, options_.has_aes && request.starts_with('\1'), is_open));
    return answer;
  }

  std::unique_ptr<Link> new_link(NodeId node) {
    Dialer::Context context{routes_, options_.loop, tls_, options_.protocol};
    const DataOptions data{sockets_, options_.data_connections, options_.has_aes, data_bytes_};
    return std::make_unique<Link>(std::move(context), data, node, ++links_made_ << 32);
  }

  // Returns the link that the node had before.
  std::unique_ptr<Link> use_link(NodeId node, std::unique_ptr<Link> link) {
    link->on_change = [this, node] { on_link_change(node); };
    links_[node].swap(link);
    if (!link) return link;
    link->on_change = nullptr;
    on_link_change(node);
    return link;
  }

  void on_link_change(NodeId node) {
    const Link& link = *links_[node];
    const PeerRoute route = link.path().route.value_or(PeerRoute());
    routes_.set_stream(node, link.dialer().connection().stream, route);
    if (stopping_) return;
    if (options_.on_path_change) options_.on_path_change(node);
    if (!link.up()) return;
    if (route.is_tunnel())
      log_info("connected to node {} {}", node_name(node), route.text());
    else
      log_debug("connected to node {} {}", node_name(node), route.text());
    if (!improving_.contains(node)) seek_better_route(node);
  }

  void on_incoming(std::shared_ptr<FrameStream> stream, NodeId from, bool tunnel) {
    routes_.add_incoming(from, std::move(stream), tunnel);
    if (!links_.contains(from)) return;
    links_[from]->dialer().begin_anew();
    if (!tunnel) seek_better_route(from);  // a network between the two may have come up
  }

  // A connection to an address that the node no longer announces may still work, but the operator
  // has chosen another network, such as a VPN that came up after the node started.
  bool needs_better_route(NodeId node) const {
    const PeerPath now = path(node);
    if (stopping_ || !now.up) return false;
    return now.route->is_tunnel() ||
           std::ranges::count(routes_.list(node), now.route->address, &PeerRoute::address) == 0;
  }

  void seek_better_route(NodeId node) {
    if (!needs_better_route(node)) return;
    const auto [at, is_new] = improving_.try_emplace(node, std::make_shared<Event>());
    if (is_new)
      scope_.spawn(improve(node, at->second));
    else
      at->second->set();
  }

  // Dials beside the node's link, for as long as that one is up.
  Task<std::unique_ptr<Link>> second_link(NodeId node, PeerRoute::Kind worst) {
    std::unique_ptr<Link> link = new_link(node);
    link->dialer().expect(links_[node]->path().route.value_or(PeerRoute()).kind);
    link->dialer().limit(worst);
    link->addresses_changed();
    const TimePoint until = options_.loop.after(kRenewedWithin);
    while (!link->up() && links_[node]->up() && options_.loop.now() < until && !stopping_)
      co_await options_.loop.sleep(kRenewPoll);
    link->dialer().limit(PeerRoute::Kind::kRelayed);
    co_return link;
  }

  // Its calls may end first.
  Task<void> retire(std::unique_ptr<Link> link) {
    ++renewing_;
    const TimePoint until = options_.loop.after(kRenewedDrain);
    while (link->busy() && options_.loop.now() < until && !stopping_)
      co_await options_.loop.sleep(kRenewPoll);
    link->stop();
    co_await link->drained();
    --renewing_;
  }

  // A second link takes the place of the first when it is up, or when it has had its chance.
  Task<void> renew(NodeId node, uint64_t change) {
    std::unique_ptr<Link> link = co_await second_link(node, PeerRoute::Kind::kRelayed);
    if (!stopping_ && change == secrets_change_) link = use_link(node, std::move(link));
    co_await retire(std::move(link));
    --renewing_;
  }

  // A tunnel may have won only because the line had a fault, or a port may have been opened since.
  // `news` restarts the back-off.
  Task<void> improve(NodeId node, std::shared_ptr<Event> news) {
    uint64_t connection = 0;
    for (uint32_t tries = 0; !stopping_; ++tries) {
      if (connection != links_[node]->connection()) tries = 0;
      connection = links_[node]->connection();
      const TimePoint due = options_.loop.after(kTryBetterRoutes.pause(tries));
      const bool has_news = co_await news->wait_until(options_.loop, due);
      if (has_news) {
        tries = 0;
        (void)co_await scope_.sleep(options_.loop, kTryBetterRoutes.min);
        news->reset();
      }
      if (!needs_better_route(node)) break;
      const PeerPath now = links_[node]->path();
      const uint64_t change = secrets_change_;
      const bool relayed = now.route->kind == PeerRoute::Kind::kRelayed;
      const PeerRoute::Kind worst = relayed ? PeerRoute::Kind::kReverse : PeerRoute::Kind::kOther;
      std::unique_ptr<Link> link = co_await second_link(node, worst);
      if (link->up() && !stopping_ && change == secrets_change_)
        link = use_link(node, std::move(link));
      co_await retire(std::move(link));
    }
    improving_.erase(node);
  }

  Task<Result<PeerMessage>> dispatch(PeerService service, NodeId from, PeerMessage request) {
    auto index = static_cast<size_t>(service);
    PeerHandler* handler = index < kPeerServicesMax ? handlers_[index] : nullptr;
    if (!handler)
      co_return fail(ErrorCode::kUnavailable,
                     "this node does not provide peer service " + std::to_string(index));
    co_return co_await handler->serve(from, std::move(request));
  }
  Task<void> hear(PeerService service, NodeId from, PeerMessage request) {
    (void)co_await dispatch(service, from, std::move(request));
  }

  void on_frame(std::shared_ptr<FrameStream> stream, NodeId from,
                std::vector<wire::Entry> entries) {
    for (wire::Entry& entry : entries) {
      if (stopping_) return;
      auto service = static_cast<PeerService>(entry.service());
      if (entry.kind() == wire::Entry::TELL) {
        if (scope_.running() < 2 * kPeerRequestsMax)
          scope_.spawn(hear(service, from, message_of(entry)));
      } else if (entry.service() == kDataService) {
        Result<PeerMessage> grant = grant_data(stream, from, entry.head());
        send(*stream, reply_entry(entry.id(), grant));
      } else if (running_[from] >= kPeerRequestsMax) {
        Result<PeerMessage> refused = fail(ErrorCode::kOverloaded, "this node is overloaded");
        send(*stream, reply_entry(entry.id(), refused));
      } else {
        scope_.spawn(answer(stream, service, from, entry.id(), message_of(entry)));
      }
    }
  }

  Task<void> answer(std::shared_ptr<FrameStream> stream, PeerService service, NodeId from,
                    uint64_t id, PeerMessage request) {
    ++running_[from];
    Result<PeerMessage> result = co_await dispatch(service, from, std::move(request));
    --running_[from];
    Blob body = result ? result->body : Blob();
    wire::Entry entry = reply_entry(id, result);
    if (!body.empty()) entry.set_body(std::string(body.view()));
    send(*stream, entry);
  }

  static void send(FrameStream& stream, const wire::Entry& entry) {
    (void)stream.append(entry);  // fails only when the caller is gone or far behind
    stream.flush();
  }

  void on_bulk(NodeId from, BulkMessage request, std::function<void(BulkMessage)> reply) {
    if (stopping_ || bulk_running_ >= kBulkRequestsMax) {
      Result<PeerMessage> refused = fail(ErrorCode::kOverloaded, "this node is overloaded");
      BulkMessage message;
      message.entry = reply_entry(0, refused);
      reply(std::move(message));
      return;
    }
    scope_.spawn(answer_bulk(from, std::move(request), std::move(reply)));
  }

  Task<void> answer_bulk(NodeId from, BulkMessage request, std::function<void(BulkMessage)> reply) {
    ++bulk_running_;
    auto service = static_cast<PeerService>(request.entry.service());
    PeerMessage message = message_of(request.entry);
    message.body = std::move(request.body);
    Result<PeerMessage> result = co_await dispatch(service, from, std::move(message));
    --bulk_running_;
    BulkMessage out;
    if (result) out.body = std::move(result->body);
    out.entry = reply_entry(0, result);
    reply(std::move(out));
  }

  PeersOptions options_;
  Transport transport_;
  Routes routes_;
  Sockets sockets_;  // of data connections
  DataServer data_;
  uint16_t port_ = 0;
  std::shared_ptr<const TlsMaterial> tls_;
  uint64_t secrets_change_ = 0, links_made_ = 0, data_bytes_ = 0;
  size_t renewing_ = 0;  // connections with older secrets that are still there
  std::array<PeerHandler*, kPeerServicesMax> handlers_{};
  std::unordered_map<NodeId, std::unique_ptr<Link>> links_;
  std::map<NodeId, std::shared_ptr<Event>> improving_;  // nodes for which improve() runs
  std::unordered_map<NodeId, size_t> running_;          // requests of each peer
  size_t bulk_running_ = 0;
  bool started_ = false, stopping_ = false, stopped_ = false;
  Scope scope_;
  std::unique_ptr<PeerServer> server_;
};

}  // namespace

std::unique_ptr<GrpcPeers> make_grpc_peers(PeersOptions options) {
  return std::make_unique<GrpcPeersImpl>(std::move(options));
}

}  // namespace covey
