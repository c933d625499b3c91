// Data connections: the input as a grant, as the contents of a sealed frame, and as a forged frame.
// sources: peer/data/data_connection.cpp peer/data/frame_cipher.cpp proto/peer.proto
// sources: base/os/uv_socket.cpp base/os/uv_loop.cpp base/os/timer_heap.cpp base/os/tcp_*.cpp
// sources: base/async/event.cpp base/async/scope.cpp base/async/cohort.cpp
// sources: base/os/address.cpp
// packages: libcrypto libuv protobuf
#include <sys/socket.h>
#include <unistd.h>

#include "base/core/codec.h"
#include "peer/data/data_connection.h"
#include "tests/fuzz/input.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace covey;
  const std::string input(text_of(data, size));
  round_trip(input, DataGrant::decode, std::mem_fn(&DataGrant::encode));

  auto cipher = [size] { return FrameCipher(size % 2 == 0, {}); };
  const std::string body = input.substr(size / 2);
  std::string sizes, entry = input + std::string(kFrameTagBytes, '\0');
  Writer(sizes).u32(static_cast<uint32_t>(body.size()));
  Writer(sizes).u32(static_cast<uint32_t>(size));
  cipher().seal(sizes, body, entry);
  const std::string stream = sizes + body + entry + input;
  int ends[2];
  CHECK(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends) == 0);
  CHECK(std::cmp_equal(::write(ends[0], stream.data(), stream.size()), stream.size()));
  ::close(ends[0]);

  const google::protobuf::LogSilencer quiet;  // protobuf logs every string that is not UTF-8
  UvLoop loop("fuzz");
  Sockets sockets(loop);
  Scope scope;
  DataConnection connection(loop, scope, sockets.adopt(ends[1]), cipher(), cipher());
  auto receive = [&] {
    return run_task(loop, connection.receive(loop.after(std::chrono::hours(1))));
  };
  const Result<BulkMessage> message = receive();
  wire::Entry expected;
  CHECK(message.has_value() == expected.ParseFromString(input));
  CHECK(!message || message->body.view() == body);
  CHECK(!message || message->entry.SerializeAsString() == expected.SerializeAsString());
  CHECK(!receive());
  return 0;
}
