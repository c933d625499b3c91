// The dialling side: two channels to a peer, the stream of frames on one, bulk calls on the other.
#pragma once

#include "peer/grpc/poller.h"

namespace covey {

std::unique_ptr<PeerChannels> open_channels(Loop& loop, Poller& poller, const TlsMaterial& tls,
                                            NodeId peer, const Address& address, uint32_t protocol);

}  // namespace covey
