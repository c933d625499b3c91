#include "peer/grpc/transport.h"

#include "peer/grpc/client.h"
#include "peer/grpc/server.h"

namespace covey {

Transport::Transport(Loop& loop) : loop_(loop), poller_(std::make_unique<Poller>()) {}

Transport::~Transport() = default;

void Transport::on_gossip(GossipReceiver receiver) { poller_->on_gossip = std::move(receiver); }

std::unique_ptr<PeerChannels> Transport::dial(const TlsMaterial& tls, NodeId peer,
                                              const Address& address, uint32_t protocol) {
  return open_channels(loop_, *poller_, tls, peer, address, protocol);
}

std::unique_ptr<PeerServer> Transport::serve(const TlsMaterial& tls, uint32_t protocol,
                                             ServerEvents events) {
  return start_peer_server(loop_, *poller_, tls, protocol, std::move(events));
}

}  // namespace covey
