// The EventSink of every protocol: a Courier and a thread for each connection. A thread starts with
// its first send, and ends with its connection after a minute without one.
//
// These are not the threads of a UvPool, whose jobs cannot be left behind. A client library may
// block in a name lookup or a handshake, and neither a send nor the node's end may wait for that.
#pragma once

#include <memory>
#include <string>

#include "features/events/core/sink.h"

namespace covey {

// REQUIRES: send() is called on a UvLoop.
std::unique_ptr<EventSink> make_threaded_sink(rows::TargetRow target, std::string region);

}  // namespace covey
