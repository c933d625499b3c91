// The listening side: it takes streams of frames and bulk calls.
#pragma once

#include "peer/grpc/poller.h"

namespace covey {

std::unique_ptr<PeerServer> start_peer_server(Loop& loop, Poller& poller, const TlsMaterial& tls,
                                              uint32_t protocol, ServerEvents events);

}  // namespace covey
