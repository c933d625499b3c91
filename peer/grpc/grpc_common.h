// Shared by the files that include gRPC: its objects, bytes in and out, settings, whom we trust.
#pragma once

#include <grpc/grpc.h>

#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

#include "peer/grpc/transport.h"

namespace covey {

template <auto kRelease>
struct GrpcRelease {
  void operator()(auto* object) const { kRelease(object); }
};
template <class T, auto kRelease>
using GrpcOwned = std::unique_ptr<T, GrpcRelease<kRelease>>;
using GrpcCall = GrpcOwned<grpc_call, grpc_call_unref>;
using GrpcBuffer = GrpcOwned<grpc_byte_buffer, grpc_byte_buffer_destroy>;

// Settings of a channel or a server. They refer to their arguments.
grpc_arg number_setting(const char* name, int value);
grpc_arg text_setting(const char* name, const std::string& value);
grpc_arg quota_setting(grpc_resource_quota& quota);
void add_common_settings(std::vector<grpc_arg>& settings);

// The paths of both methods name the protocol, so that another one is refused before a message.
struct PeerMethods {
  explicit PeerMethods(uint32_t protocol);
  std::string frames, call;
};
// Why `path` is refused if it is a method of another protocol than `mine`; nullopt: it is not.
std::optional<std::string> other_protocol(const std::string& path, uint32_t mine);

// How gRPC names a local socket.
std::string local_uri(const Address& address);

std::string text_of(const grpc_slice& slice);
// A message that keeps both blobs alive instead of copying them.
GrpcBuffer buffer_of(Blob first, Blob second = {});

// nullopt: not a frame.
std::optional<std::vector<wire::Entry>> decode_frame(const grpc_byte_buffer& buffer);
GrpcBuffer encode_bulk(const wire::Entry& entry, Blob body);
std::optional<BulkMessage> decode_bulk(const grpc_byte_buffer& buffer);

// Whom we trust, and who stands at the other end of a connection. Checking a certificate costs two
// signatures, so what was found is kept. Any thread.
class Trust {
 public:
  explicit Trust(std::vector<CaKey> trusted) : trusted_(std::move(trusted)) {}
  void set(std::vector<CaKey> trusted);
  // nullopt: its certificate is none of a node, or not signed by whom we trust now.
  std::optional<CertifiedNode> identify(grpc_call* call);
  bool trusts(const CaKey& signer);

 private:
  static constexpr size_t kKnownMax = 1024;
  std::mutex mutex_;
  std::vector<CaKey> trusted_;
  std::unordered_map<std::string, CertifiedNode> known_;  // by PEM
};
// Once, before gRPC is used; more calls do nothing. Its own messages go to our log: a refused
// handshake at most once in 10 s as one line.
void prepare_grpc();

}  // namespace covey
