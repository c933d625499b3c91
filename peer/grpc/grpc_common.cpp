#include "peer/grpc/grpc_common.h"

#include <absl/synchronization/mutex.h>
#include <fmt/format.h>
#include <grpc/grpc_security.h>
#include <grpc/support/log.h>

#include <algorithm>
#include <atomic>
#include <ctime>

#include "base/core/codec.h"
#include "base/core/log.h"

namespace covey {
namespace {
constexpr std::string_view kPeerPath = "/covey.Peer.";

grpc_slice slice_of(Blob blob) {
  if (blob.empty()) return grpc_empty_slice();
  auto* kept = new Blob(std::move(blob));
  return grpc_slice_new_with_user_data(
      const_cast<char*>(kept->data()), kept->size(),
      [](void* user) { delete static_cast<Blob*>(user); }, kept);
}

std::string_view view_of(const grpc_slice& slice) {
  return {reinterpret_cast<const char*>(GRPC_SLICE_START_PTR(slice)), GRPC_SLICE_LENGTH(slice)};
}

// gRPC hands a message over in small slices.
std::string joined(const grpc_byte_buffer& buffer) {
  const grpc_slice_buffer& slices = buffer.data.raw.slice_buffer;
  std::string bytes;
  bytes.reserve(slices.length);
  for (size_t i = 0; i < slices.count; ++i) bytes.append(view_of(slices.slices[i]));
  return bytes;
}

}  // namespace

grpc_arg number_setting(const char* name, int value) {
  return {GRPC_ARG_INTEGER, const_cast<char*>(name), {.integer = value}};
}

grpc_arg text_setting(const char* name, const std::string& value) {
  return {GRPC_ARG_STRING, const_cast<char*>(name), {.string = const_cast<char*>(value.c_str())}};
}

grpc_arg quota_setting(grpc_resource_quota& quota) {
  return {GRPC_ARG_POINTER,
          const_cast<char*>(GRPC_ARG_RESOURCE_QUOTA),
          {.pointer = {&quota, grpc_resource_quota_arg_vtable()}}};
}

void add_common_settings(std::vector<grpc_arg>& settings) {
  settings.insert(settings.end(),
                  {number_setting(GRPC_ARG_MAX_RECEIVE_MESSAGE_LENGTH, kGrpcMessageBytesMax),
                   number_setting(GRPC_ARG_MAX_SEND_MESSAGE_LENGTH, kGrpcMessageBytesMax),
                   number_setting(GRPC_ARG_HTTP2_MAX_PINGS_WITHOUT_DATA, 0),
                   number_setting(GRPC_ARG_HTTP2_STREAM_LOOKAHEAD_BYTES, 8 * kMiB),
                   number_setting(GRPC_ARG_ENABLE_CHANNELZ, 0)});
}

PeerMethods::PeerMethods(uint32_t protocol)
    : frames(fmt::format("{}{}/Frames", kPeerPath, protocol)),
      call(fmt::format("{}{}/Call", kPeerPath, protocol)) {}

std::optional<std::string> other_protocol(const std::string& path, uint32_t mine) {
  if (!path.starts_with(kPeerPath)) return std::nullopt;
  size_t end = path.find('/', kPeerPath.size());
  return fmt::format(
      "the remote node uses protocol version {}, but this node uses version {}; run the same Covey "
      "release on all nodes",
      mine, path.substr(kPeerPath.size(), end - kPeerPath.size()));
}

std::string local_uri(const Address& address) { return "unix-abstract:" + address.host.substr(1); }

std::string text_of(const grpc_slice& slice) { return std::string(view_of(slice)); }

GrpcBuffer buffer_of(Blob first, Blob second) {
  const size_t count = second.empty() ? 1 : 2;
  grpc_slice slices[2] = {slice_of(std::move(first)), slice_of(std::move(second))};
  GrpcBuffer buffer(grpc_raw_byte_buffer_create(slices, count));
  for (const grpc_slice& slice : slices) grpc_slice_unref(slice);
  return buffer;
}

std::optional<std::vector<wire::Entry>> decode_frame(const grpc_byte_buffer& buffer) {
  wire::Frame frame;
  if (!frame.ParseFromString(joined(buffer))) return std::nullopt;
  std::vector<wire::Entry> entries;
  entries.reserve(static_cast<size_t>(frame.entries_size()));
  for (wire::Entry& entry : *frame.mutable_entries()) entries.push_back(std::move(entry));
  return entries;
}

GrpcBuffer encode_bulk(const wire::Entry& entry, Blob body) {
  std::string head;
  Writer writer(head);
  writer.u32(static_cast<uint32_t>(entry.ByteSizeLong()));
  entry.AppendToString(&head);
  return buffer_of(Blob::own(std::move(head)), std::move(body));
}

std::optional<BulkMessage> decode_bulk(const grpc_byte_buffer& buffer) {
  const Blob bytes = Blob::own(joined(buffer));
  Reader reader(bytes.view());
  std::string_view head = reader.raw(reader.u32());
  BulkMessage message;
  if (!reader.ok() || !message.entry.ParseFromArray(head.data(), static_cast<int>(head.size())))
    return std::nullopt;
  message.body = bytes.slice(bytes.size() - reader.rest().size());
  return message;
}

void Trust::set(std::vector<CaKey> trusted) {
  std::lock_guard lock(mutex_);
  trusted_ = std::move(trusted);
  known_.clear();
}

bool Trust::trusts(const CaKey& signer) {
  std::lock_guard lock(mutex_);
  return std::find(trusted_.begin(), trusted_.end(), signer) != trusted_.end();
}

std::optional<CertifiedNode> Trust::identify(grpc_call* call) {
  const GrpcOwned<grpc_auth_context, grpc_auth_context_release> context(
      grpc_call_auth_context(call));
  if (!context || !grpc_auth_context_peer_is_authenticated(context.get())) return std::nullopt;
  auto certificates =
      grpc_auth_context_find_properties_by_name(context.get(), GRPC_X509_PEM_CERT_PROPERTY_NAME);
  const grpc_auth_property* first = grpc_auth_property_iterator_next(&certificates);
  if (!first || grpc_auth_property_iterator_next(&certificates)) return std::nullopt;
  std::string pem(first->value, first->value_length);
  std::lock_guard lock(mutex_);
  if (auto it = known_.find(pem); it != known_.end()) return it->second;
  auto node = certified_node(pem, trusted_);
  if (!node) return std::nullopt;
  if (known_.size() >= kKnownMax) known_.clear();
  known_.emplace(std::move(pem), *node);
  return node;
}

namespace {

void on_grpc_log(gpr_log_func_args* args) {
  std::string_view text = args->message;
  if (text.find("andshake") == std::string_view::npos) {
    log_debug("gRPC: {}", text);
    return;
  }
  static std::atomic<int64_t> quiet_until{0};
  timespec now{};
  clock_gettime(CLOCK_MONOTONIC, &now);
  int64_t until = quiet_until.load();
  if (now.tv_sec < until || !quiet_until.compare_exchange_strong(until, now.tv_sec + 10)) return;
  log_warn(
      "rejected a node during the TLS handshake because it does not have this cluster's secret. "
      "Compare the secret files of both nodes; a node that was offline during a secret rotation "
      "needs a copy of the new file ({})",
      text);
}

}  // namespace

void prepare_grpc() {
  static std::once_flag once;
  std::call_once(once, [] {
    // Debian builds Abseil with its checks: each lock of gRPC would be looked up in one graph of
    // all locks, behind one lock.
    absl::SetMutexDeadlockDetectionMode(absl::OnDeadlockCycle::kIgnore);
    gpr_set_log_verbosity(GPR_LOG_SEVERITY_ERROR);
    gpr_set_log_function(on_grpc_log);
  });
}

}  // namespace covey
