// gRPC 1.51 answers each message of a stream with a packet that opens the HTTP/2 window again,
// however wide that still is. These packets are half of all, and each one wakes the other node. No
// setting changes that, so meson.build has the linker wrap the function that decides it. It does so
// only for this release of gRPC, whose classes the structs below mirror.
#include <algorithm>
#include <cstdint>

#include "base/core/limits.h"

namespace covey {

// grpc_core::chttp2::FlowControlAction
struct GrpcFlowAction {
  enum class Urgency : uint8_t { kNever, kNow, kWithNextWrite };
  Urgency stream_update, others[3];
  uint32_t sizes[2];
};

// grpc_core::chttp2::StreamFlowControl. The deltas count from the connection's initial window.
struct GrpcStreamFlow {
  void* connection;
  int64_t wanted_bytes, sending_delta, receiving_delta;
  int64_t unread_bytes[2];  // an optional, which counts only while nothing is wanted
};

#define COVEY_GRPC_UPDATE_ACTION \
  "_ZN9grpc_core6chttp217StreamFlowControl12UpdateActionENS0_17FlowControlActionE"
// Weak, because it exists only where the linker wraps.
[[gnu::weak]] GrpcFlowAction grpc_update_action(GrpcStreamFlow* stream, GrpcFlowAction action) asm(
    "__real_" COVEY_GRPC_UPDATE_ACTION);
GrpcFlowAction update_action(GrpcStreamFlow* stream,
                             GrpcFlowAction action) asm("__wrap_" COVEY_GRPC_UPDATE_ACTION);

GrpcFlowAction update_action(GrpcStreamFlow* stream, GrpcFlowAction action) {
  constexpr int64_t kNeverUrgentBytes = 8192, kWaitingBytesMax = 256 * kKiB;
  action = grpc_update_action(stream, action);
  const int64_t owed = stream->wanted_bytes - stream->receiving_delta;
  if (action.stream_update != GrpcFlowAction::Urgency::kNow || owed > kWaitingBytesMax)
    return action;
  // The update can wait if it is at most a quarter of the window, whose size only gRPC knows. With
  // a positive delta, gRPC hurries from half of the window on. So it is asked about twice as much.
  GrpcStreamFlow twice{stream->connection, std::max(2 * owed, kNeverUrgentBytes) + 2, 0, 1, {}};
  action.stream_update = grpc_update_action(&twice, {}).stream_update;
  return action;
}

}  // namespace covey
