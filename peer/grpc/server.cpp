#include "peer/grpc/server.h"

#include <grpc/grpc_security.h>
#include <grpc/support/alloc.h>
#include <unistd.h>

#include "base/async/event.h"
#include "base/core/log.h"
#include "peer/grpc/stream.h"

namespace covey {

// The same as grpc_core::TcpServerFdHandler, whose header gRPC does not install. In the unnamed
// namespace, the compiler would conclude that nothing implements it.
class GrpcAcceptor {
 public:
  virtual ~GrpcAcceptor() = default;
  virtual void take(int listener, int fd, grpc_byte_buffer* read_already) = 0;
};

namespace {

constexpr int kPingIntervalMinMs = 500;      // how often a peer may ping us
constexpr int kServerKeepaliveMs = 120'000;  // above the client's, whose pings then suffice
// The answer may wait behind blocks, over a slow link.
constexpr int kServerKeepaliveTimeoutMs = 20'000;
constexpr int kIdleConnectionMs = 120'000;  // without any call; links keep a stream open
constexpr size_t kGrpcMemoryBytesMax = 96 * kMiB;

// For a port of this name, gRPC listens nowhere. It puts an object that takes connections where the
// setting of the same name points.
constexpr const char* kExternalPort = "external:covey";

grpc_arg acceptor_setting(GrpcAcceptor*& acceptor) {
  static constexpr grpc_arg_pointer_vtable kBorrowed{
      [](void* pointer) { return pointer; }, [](void*) {},
      [](void* a, void* b) { return a == b              ? 0
                                    : std::less()(a, b) ? -1
                                                        : 1; }};
  return {GRPC_ARG_POINTER, const_cast<char*>(kExternalPort), {.pointer = {&acceptor, &kBorrowed}}};
}

// Certificates for each handshake anew: gRPC asks before every one.
class RenewedCredentials {
 public:
  explicit RenewedCredentials(const TlsMaterial& tls) : tls_(tls) {
    auto* options = grpc_ssl_server_credentials_create_options_using_config_fetcher(
        GRPC_SSL_REQUEST_AND_REQUIRE_CLIENT_CERTIFICATE_AND_VERIFY, &fetch, this);
    credentials_.reset(grpc_ssl_server_credentials_create_with_options(options));
  }
  grpc_server_credentials* get() const { return credentials_.get(); }
  void renew(const TlsMaterial& tls) {
    std::lock_guard lock(mutex_);
    tls_ = tls, fetched_ = false;
  }

 private:
  static grpc_ssl_certificate_config_reload_status fetch(
      void* self, grpc_ssl_server_certificate_config** config) {
    return static_cast<RenewedCredentials*>(self)->fetch(config);
  }
  grpc_ssl_certificate_config_reload_status fetch(grpc_ssl_server_certificate_config** config) {
    std::lock_guard lock(mutex_);
    if (fetched_) return GRPC_SSL_CERTIFICATE_CONFIG_RELOAD_UNCHANGED;
    grpc_ssl_pem_key_cert_pair pair{tls_.private_key.c_str(), tls_.certificate.c_str()};
    *config = grpc_ssl_server_certificate_config_create(tls_.ca_certificates.c_str(), &pair, 1);
    fetched_ = *config != nullptr;
    return fetched_ ? GRPC_SSL_CERTIFICATE_CONFIG_RELOAD_NEW
                    : GRPC_SSL_CERTIFICATE_CONFIG_RELOAD_FAIL;
  }

  std::mutex mutex_;
  TlsMaterial tls_;
  bool fetched_ = false;
  GrpcOwned<grpc_server_credentials, grpc_server_credentials_release> credentials_;
};

class ServerStream final : public Stream {
 public:
  ServerStream(Loop& loop, Poller& poller, GrpcCall call, CertifiedNode from,
               const ServerEvents& events)
      : Stream(loop, poller, std::move(call)), from_(from), events_(events) {}

  void start() {
    auto head = std::make_unique<Batch>([self = shared_from_this()](Batch&, bool) {});
    head->send_head();
    poller_.start(call_.get(), std::move(head));
    const GrpcOwned<char, gpr_free> peer(grpc_call_get_peer(call_.get()));
    const bool tunnel = !std::string_view(peer.get()).starts_with("ipv");
    loop_.post(
        [this, self = shared_from_this(), tunnel] { events_.opened(self, from_.id, tunnel); });
    read();
  }
  const CaKey& signer() const { return from_.signer; }

 private:
  void received(std::vector<wire::Entry> entries) override {
    // A loop that waits for its disk must not look like a vanished peer.
    const auto is_ping = [](const wire::Entry& entry) { return entry.service() == kPingService; };
    if (std::erase_if(entries, is_ping) > 0) {
      wire::Entry pong;
      pong.set_kind(wire::Entry::REPLY);
      send_now(pong);
    }
    loop_.post([this, self = shared_from_this(), entries = std::move(entries)]() mutable {
      events_.frame(self, from_.id, std::move(entries));
    });
  }
  void garbled() override {
    log_warn("node {} sent a malformed frame; closing the stream", short_name(from_.id));
  }
  void ended() override { close(); }

  CertifiedNode from_;
  const ServerEvents& events_;
};

// gRPC ends its shutdown only when every call is released. So whatever holds a call may use this
// object.
class Server final : public PeerServer {
 public:
  Server(Loop& loop, Poller& poller, const TlsMaterial& tls, uint32_t protocol, ServerEvents events)
      : loop_(loop),
        poller_(poller),
        protocol_(protocol),
        methods_(protocol),
        events_(std::move(events)),
        trust_(tls.ca_keys),
        credentials_(tls) {}

  void start() {
    const GrpcOwned<grpc_resource_quota, grpc_resource_quota_unref> quota(
        grpc_resource_quota_create("peers"));
    grpc_resource_quota_resize(quota.get(), kGrpcMemoryBytesMax);
    std::vector<grpc_arg> settings{
        quota_setting(*quota),
        acceptor_setting(acceptor_),
        number_setting(GRPC_ARG_KEEPALIVE_TIME_MS, kServerKeepaliveMs),
        number_setting(GRPC_ARG_KEEPALIVE_TIMEOUT_MS, kServerKeepaliveTimeoutMs),
        number_setting(GRPC_ARG_KEEPALIVE_PERMIT_WITHOUT_CALLS, 1),
        number_setting(GRPC_ARG_MAX_CONNECTION_IDLE_MS, kIdleConnectionMs),
        number_setting(GRPC_ARG_HTTP2_MIN_RECV_PING_INTERVAL_WITHOUT_DATA_MS, kPingIntervalMinMs),
        number_setting(GRPC_ARG_HTTP2_MAX_PING_STRIKES, 0),
        number_setting(GRPC_ARG_HTTP2_MAX_FRAME_SIZE, 1 * kMiB),
        number_setting(GRPC_ARG_HTTP2_WRITE_BUFFER_SIZE, 1 * kMiB),
        number_setting(GRPC_ARG_TCP_MAX_READ_CHUNK_SIZE, 4 * kMiB)};
    add_common_settings(settings);
    const grpc_channel_args all{settings.size(), settings.data()};
    server_.reset(grpc_server_create(&all, nullptr));
    grpc_server_register_completion_queue(server_.get(), poller_.queue(), nullptr);
    (void)grpc_server_add_http2_port(server_.get(), kExternalPort, credentials_.get());
    CHECK(acceptor_ != nullptr);
    grpc_server_start(server_.get());
    await_call();
  }

  // The acceptor is of gRPC's class, which the sanitizer cannot know to be the same.
  [[gnu::no_sanitize("vptr")]] void adopt(int fd) override {
    const std::lock_guard lock(acceptor_mutex_);
    if (acceptor_)
      acceptor_->take(-1, fd, nullptr);
    else
      ::close(fd);
  }

  void renew(const TlsMaterial& tls) override {
    credentials_.renew(tls);
    trust_.set(tls.ca_keys);
    std::lock_guard lock(mutex_);
    for (const auto& weak : streams_)
      if (auto stream = weak.lock(); stream && !trust_.trusts(stream->signer())) stream->close();
  }

  Task<void> stop() override {
    {
      const std::lock_guard lock(acceptor_mutex_);
      acceptor_ = nullptr;
    }
    Event stopped;
    auto* tag = new Batch([&](Batch&, bool) { loop_.post([&stopped] { stopped.set(); }); });
    grpc_server_shutdown_and_notify(server_.get(), poller_.queue(), tag);
    grpc_server_cancel_all_calls(server_.get());
    co_await stopped.wait();
  }

 private:
  struct Arrival {
    grpc_call* call = nullptr;
    grpc_call_details details;
    grpc_metadata_array head{};
    Arrival() { grpc_call_details_init(&details); }
    ~Arrival() { grpc_call_details_destroy(&details), grpc_metadata_array_destroy(&head); }
  };
  using SharedCall = std::shared_ptr<grpc_call>;

  void await_call() {
    auto next = std::make_shared<Arrival>();
    auto* tag = new Batch([this, next](Batch&, bool ok) {
      if (!ok) return;  // the server stops, and may be gone
      await_call();
      take(GrpcCall(next->call), text_of(next->details.method));
    });
    CHECK(grpc_server_request_call(server_.get(), &next->call, &next->details, &next->head,
                                   poller_.queue(), poller_.queue(), tag) == GRPC_CALL_OK);
  }

  void take(GrpcCall call, const std::string& method) {
    const auto from = trust_.identify(call.get());
    if (!from)
      return refuse(std::move(call), GRPC_STATUS_UNAUTHENTICATED,
                    "the certificate does not belong to a node of this cluster");
    if (method == methods_.frames) return take_stream(std::move(call), *from);
    if (method == methods_.call) return take_bulk(std::move(call), from->id);
    if (auto why = other_protocol(method, protocol_))
      return refuse(std::move(call), GRPC_STATUS_FAILED_PRECONDITION, std::move(*why));
    refuse(std::move(call), GRPC_STATUS_UNIMPLEMENTED, "no such method");
  }

  void take_stream(GrpcCall call, const CertifiedNode& from) {
    auto stream = std::make_shared<ServerStream>(loop_, poller_, std::move(call), from, events_);
    std::lock_guard lock(mutex_);
    std::erase_if(streams_, [](const auto& weak) { return weak.expired(); });
    streams_.push_back(stream);
    if (trust_.trusts(from.signer)) stream->start();  // else renew() came between
  }

  void take_bulk(SharedCall call, NodeId from) {
    auto batch = std::make_unique<Batch>([this, call, from](Batch& done, bool) {
      const GrpcBuffer bytes = done.take_message();
      auto request = bytes ? decode_bulk(*bytes) : std::nullopt;
      if (!request) return refuse(call, GRPC_STATUS_INVALID_ARGUMENT, "bad request");
      loop_.post([this, call, from, request = std::move(*request)]() mutable {
        events_.bulk(from, std::move(request),
                     [this, call](BulkMessage reply) { answer(call, std::move(reply)); });
      });
    });
    batch->receive();
    poller_.start(call.get(), std::move(batch));
  }

  void answer(const SharedCall& call, BulkMessage reply) {
    auto batch = std::make_unique<Batch>([call](Batch&, bool) {});
    batch->send_head();
    batch->send(encode_bulk(reply.entry, std::move(reply.body)));
    batch->send_status(GRPC_STATUS_OK, {});
    poller_.start_here(call.get(), std::move(batch));
  }

  void refuse(SharedCall call, grpc_status_code code, std::string why) {
    auto batch = std::make_unique<Batch>([call](Batch&, bool) {});
    batch->send_head();
    batch->send_status(code, std::move(why));
    poller_.start(call.get(), std::move(batch));
  }

  Loop& loop_;
  Poller& poller_;
  uint32_t protocol_;
  PeerMethods methods_;
  const ServerEvents events_;
  Trust trust_;
  RenewedCredentials credentials_;
  std::mutex mutex_;
  std::vector<std::weak_ptr<ServerStream>> streams_;  // guarded by mutex_
  std::mutex acceptor_mutex_;
  GrpcAcceptor* acceptor_ = nullptr;  // guarded by acceptor_mutex_; null after stop()
  GrpcOwned<grpc_server, grpc_server_destroy> server_;
};

}  // namespace

std::unique_ptr<PeerServer> start_peer_server(Loop& loop, Poller& poller, const TlsMaterial& tls,
                                              uint32_t protocol, ServerEvents events) {
  auto server = std::make_unique<Server>(loop, poller, tls, protocol, std::move(events));
  server->start();
  return server;
}

}  // namespace covey
