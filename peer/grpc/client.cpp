#include "peer/grpc/client.h"

#include <fmt/format.h>
#include <grpc/grpc_security.h>

#include <atomic>

#include "base/core/node_names.h"
#include "base/os/uv_socket.h"
#include "peer/grpc/stream.h"

namespace covey {
namespace {

// It keeps the mapping in a router alive. Link notices a vanished peer as soon as it calls it.
constexpr int kKeepaliveMs = 100'000;
constexpr int kKeepaliveTimeoutMs = 3000;  // also the limit for data that TCP cannot deliver
// Where the answer waits behind blocks, over a slow link. A vanished peer is noticed by the stream.
constexpr int kBulkKeepaliveTimeoutMs = 20'000;
constexpr int kConnectTimeoutMs = 2000;
constexpr int kTunnelTimeoutMs = 8000;  // it takes up to ten round trips
constexpr int kBackoffMaxMs = 1000;
constexpr int kBulkIdleMs = 60'000;

using GrpcChannel = GrpcOwned<grpc_channel, grpc_channel_destroy>;
using ChannelCredentials = GrpcOwned<grpc_channel_credentials, grpc_channel_credentials_release>;

std::string target_of(const Address& address) {
  if (is_local(address)) return local_uri(address);
  return (is_ipv6(address.host) ? "ipv6:" : "ipv4:") + address.str();
}

// gRPC wraps the reason of a failed connection in several layers of its own.
std::string plain_reason(const std::string& why) {
  if (why.find("is not in peer certificate") != why.npos)
    return "a different node responded at this address";
  if (why.find("handshaker shutdown") != why.npos || why.find("FD Shutdown") != why.npos)
    return "no response";
  if (!why.starts_with("failed to connect") || why.find("Ssl") != why.npos) return why;
  return why.substr(why.rfind(": ") + 2);
}

// The node that was dialled. Any thread.
struct Dialled {
  NodeId id;
  std::shared_ptr<Trust> trust;
  bool answers(grpc_call* call) const {
    const auto node = trust->identify(call);
    return node && node->id == id;
  }
};

class ClientStream final : public Stream {
 public:
  ClientStream(Loop& loop, Poller& poller, GrpcCall call, Dialled peer, StreamEvents events)
      : Stream(loop, poller, std::move(call)), peer_(std::move(peer)), events_(std::move(events)) {}

  void start() {
    auto heads = std::make_unique<Batch>([self = shared_from_this()](Batch&, bool) {});
    heads->send_head();
    heads->receive_head();
    poller_.start(call_.get(), std::move(heads));
    auto status = std::make_unique<Batch>([this, self = shared_from_this()](Batch& done, bool) {
      why_ = plain_reason(done.status_text());
      ended();
    });
    status->receive_status();
    poller_.start(call_.get(), std::move(status));
    // gRPC does not tell the head of an accepted call from a refusal. So the stream is up with its
    // first frame: every node answers this request, which names no service, with an error.
    (void)append(wire::Entry());
    flush();
    read();
  }

 private:
  void received(std::vector<wire::Entry> entries) override {
    if (!up_) {
      if (!peer_.answers(call_.get())) return cancel("a different node responded at this address");
      up_ = true;
      loop_.post([this, self = shared_from_this()] { events_.up(); });
    }
    loop_.post([this, self = shared_from_this(), entries = std::move(entries)]() mutable {
      events_.frame(std::move(entries));
    });
  }
  void garbled() override { cancel("the node sent a malformed frame"); }
  void ended() override {
    if (--ends_awaited_ > 0) return;
    if (why_.empty()) why_ = "the connection was closed";
    loop_.post([this, self = shared_from_this()] { events_.down(why_, queue_.sent_through()); });
  }

  Dialled peer_;
  StreamEvents events_;
  bool up_ = false;
  std::string why_;
  std::atomic<int> ends_awaited_ = 2;  // the last read, and the status
};

class ClientCall final : public BulkCall, public std::enable_shared_from_this<ClientCall> {
 public:
  using Done = std::function<void(Result<BulkMessage>)>;
  ClientCall(GrpcCall call, Dialled peer) : call_(std::move(call)), peer_(std::move(peer)) {}

  void start(Loop& loop, Poller& poller, BulkMessage request, Done done) {
    auto finish = [&loop, self = shared_from_this(), done = std::move(done)](Batch& batch, bool) {
      loop.post([done, result = self->outcome(batch)]() mutable { done(std::move(result)); });
    };
    auto batch = std::make_unique<Batch>(std::move(finish));
    batch->send_head(GRPC_INITIAL_METADATA_WAIT_FOR_READY |
                     GRPC_INITIAL_METADATA_WAIT_FOR_READY_EXPLICITLY_SET);
    batch->send(encode_bulk(request.entry, std::move(request.body)));
    batch->end_sending();
    batch->receive_head();
    batch->receive();
    batch->receive_status();
    poller.start(call_.get(), std::move(batch));
  }
  void cancel() override { grpc_call_cancel(call_.get(), nullptr); }

 private:
  Result<BulkMessage> outcome(Batch& batch) const {
    // Even a refused connection may hide a request that went out, so no error here says "not sent".
    if (batch.status() != GRPC_STATUS_OK)
      return fail(ErrorCode::kTimeout, fmt::format("no response from node {}: {}",
                                                   node_name(peer_.id), batch.status_text()));
    if (!peer_.answers(call_.get()))
      return fail(ErrorCode::kTimeout, "a different node responded at the peer's address");
    const GrpcBuffer reply = batch.take_message();
    auto message = reply ? decode_bulk(*reply) : std::nullopt;
    if (!message) return fail(ErrorCode::kTimeout, "the peer sent a malformed reply");
    return std::move(*message);
  }

  GrpcCall call_;
  Dialled peer_;
};

class Channels final : public PeerChannels {
 public:
  Channels(Loop& loop, Poller& poller, const TlsMaterial& tls, NodeId peer, const Address& address,
           uint32_t protocol)
      : loop_(loop),
        poller_(poller),
        peer_{peer, std::make_shared<Trust>(tls.ca_keys)},
        methods_(protocol),
        address_(address),
        connect_timeout_ms_(is_local(address) ? kTunnelTimeoutMs : kConnectTimeoutMs) {
    grpc_ssl_pem_key_cert_pair pair{tls.private_key.c_str(), tls.certificate.c_str()};
    credentials_.reset(
        grpc_ssl_credentials_create(tls.ca_certificates.c_str(), &pair, nullptr, nullptr));
    // The other ends do probe: without that, gRPC lets only 64 KiB of small messages be under way.
    control_ = open({number_setting(GRPC_ARG_HTTP2_BDP_PROBE, 0),
                     number_setting(GRPC_ARG_KEEPALIVE_TIMEOUT_MS, kKeepaliveTimeoutMs),
                     number_setting(GRPC_ARG_KEEPALIVE_PERMIT_WITHOUT_CALLS, 1)});
  }

  std::shared_ptr<FrameStream> open_stream(StreamEvents events) override {
    events.up = [address = address_, up = std::move(events.up)] {
      select_congestion_control(address);
      up();
    };
    GrpcCall call = new_call(*control_, methods_.frames, gpr_inf_future(GPR_CLOCK_MONOTONIC));
    auto stream =
        std::make_shared<ClientStream>(loop_, poller_, std::move(call), peer_, std::move(events));
    stream->start();
    return stream;
  }

  std::shared_ptr<BulkCall> call(BulkMessage request, Duration timeout,
                                 std::function<void(Result<BulkMessage>)> done) override {
    if (!bulk_)
      bulk_ = open({number_setting(GRPC_ARG_KEEPALIVE_TIMEOUT_MS, kBulkKeepaliveTimeoutMs),
                    number_setting(GRPC_ARG_HTTP2_MAX_FRAME_SIZE, 1 * kMiB),
                    number_setting(GRPC_ARG_HTTP2_WRITE_BUFFER_SIZE, 1 * kMiB),
                    number_setting(GRPC_ARG_TCP_READ_CHUNK_SIZE, 1 * kMiB),
                    number_setting(GRPC_ARG_TCP_MAX_READ_CHUNK_SIZE, 4 * kMiB),
                    number_setting(GRPC_ARG_CLIENT_IDLE_TIMEOUT_MS, kBulkIdleMs)});
    // gRPC does not hand out its sockets, so a new one is looked up after its first reply.
    if (grpc_channel_check_connectivity_state(bulk_.get(), 0) != GRPC_CHANNEL_READY)
      *bulk_is_new_ = true;
    if (*bulk_is_new_) {
      done = [address = address_, is_new = bulk_is_new_,
              next = std::move(done)](Result<BulkMessage> reply) {
        if (reply && std::exchange(*is_new, false)) select_congestion_control(address);
        next(std::move(reply));
      };
    }
    const gpr_timespec deadline = gpr_time_add(gpr_now(GPR_CLOCK_MONOTONIC),
                                               gpr_time_from_nanos(timeout.count(), GPR_TIMESPAN));
    auto call = std::make_shared<ClientCall>(new_call(*bulk_, methods_.call, deadline), peer_);
    call->start(loop_, poller_, std::move(request), std::move(done));
    return call;
  }

 private:
  // `settings`: those that the two channels do not share.
  GrpcChannel open(std::vector<grpc_arg> settings) const {
    const std::string name = tls_name(peer_.id);
    settings.insert(
        settings.end(),
        {text_setting(GRPC_SSL_TARGET_NAME_OVERRIDE_ARG, name),
         number_setting(GRPC_ARG_KEEPALIVE_TIME_MS, kKeepaliveMs),
         // Doubles as the limit of one attempt to connect.
         number_setting(GRPC_ARG_MIN_RECONNECT_BACKOFF_MS, connect_timeout_ms_),
         number_setting(GRPC_ARG_INITIAL_RECONNECT_BACKOFF_MS, 100),
         number_setting(GRPC_ARG_MAX_RECONNECT_BACKOFF_MS, kBackoffMaxMs),
         // What may have arrived is never sent twice.
         number_setting(GRPC_ARG_ENABLE_RETRIES, 0), number_setting(GRPC_ARG_ENABLE_HTTP_PROXY, 0),
         number_setting(GRPC_ARG_SERVICE_CONFIG_DISABLE_RESOLUTION, 1),
         // The two channels never share a connection.
         number_setting(GRPC_ARG_USE_LOCAL_SUBCHANNEL_POOL, 1)});
    add_common_settings(settings);
    const grpc_channel_args all{settings.size(), settings.data()};
    return GrpcChannel(grpc_channel_create(target_of(address_).c_str(), credentials_.get(), &all));
  }

  GrpcCall new_call(grpc_channel& channel, const std::string& method, gpr_timespec deadline) const {
    const grpc_slice path = grpc_slice_from_copied_string(method.c_str());
    GrpcCall call(grpc_channel_create_call(&channel, nullptr, 0, poller_.queue(), path, nullptr,
                                           deadline, nullptr));
    grpc_slice_unref(path);
    return call;
  }

  Loop& loop_;
  Poller& poller_;
  Dialled peer_;
  PeerMethods methods_;
  Address address_;
  int connect_timeout_ms_;
  ChannelCredentials credentials_;
  GrpcChannel control_, bulk_;
  std::shared_ptr<bool> bulk_is_new_ = std::make_shared<bool>();
};

}  // namespace

std::unique_ptr<PeerChannels> open_channels(Loop& loop, Poller& poller, const TlsMaterial& tls,
                                            NodeId peer, const Address& address,
                                            uint32_t protocol) {
  return std::make_unique<Channels>(loop, poller, tls, peer, address, protocol);
}

}  // namespace covey
