#include "base/os/uv_datagrams.h"

#include <fmt/core.h>
#include <net/if.h>

#include <cstring>
#include <string>
#include <utility>

#include "base/os/address.h"
#include "base/os/interfaces.h"

namespace covey {

namespace {
constexpr size_t kDatagramBytesMax = 65536;
constexpr size_t kSendQueueBytesMax = 256 * 1024;  // beyond it datagrams are dropped

struct SendRequest {
  uv_udp_send_t request;
  std::string bytes;
};

// The kernel would send from the link-local address, which the receivers could not pass on to other
// nodes. So this names the source: the interface's first routable address, which is its newest.
void send_to_link(int fd, const std::string& interface, uint16_t port, std::string_view bytes) {
  auto own = interface_addresses().value_or(std::vector<InterfaceAddress>());
  std::erase_if(own, [&interface](const InterfaceAddress& one) {
    return one.interface != interface || !is_ipv6(one.host);
  });
  const std::vector<std::string> hosts = useful_addresses(own, 1);
  in6_pktinfo source{.ipi6_ifindex = ::if_nametoindex(interface.c_str())};
  auto to = to_sockaddr({"ff02::1", port});
  if (!to || hosts.empty() || ::inet_pton(AF_INET6, hosts[0].c_str(), &source.ipi6_addr) != 1)
    return;
  alignas(cmsghdr) char control[CMSG_SPACE(sizeof source)] = {};
  iovec piece{const_cast<char*>(bytes.data()), bytes.size()};
  const msghdr message{.msg_name = &*to,
                       .msg_namelen = sizeof(sockaddr_in6),
                       .msg_iov = &piece,
                       .msg_iovlen = 1,
                       .msg_control = control,
                       .msg_controllen = sizeof control};
  auto* header = reinterpret_cast<cmsghdr*>(control);
  header->cmsg_len = CMSG_LEN(sizeof source);
  header->cmsg_level = IPPROTO_IPV6, header->cmsg_type = IPV6_PKTINFO;
  std::memcpy(CMSG_DATA(header), &source, sizeof source);
  (void)::sendmsg(fd, &message, MSG_DONTWAIT);
}
}  // namespace

Result<std::unique_ptr<UvDatagrams>> UvDatagrams::bind(UvLoop& loop, Address address) {
  auto where = to_sockaddr({widest_host(address.host), address.port});
  if (!where) {
    return fail(
        ErrorCode::kInvalid,
        fmt::format("cannot listen on '{}': expected an IP address and port", address.str()));
  }
  std::unique_ptr<UvDatagrams> self(new UvDatagrams);
  auto* socket = new uv_udp_t;
  if (int rc = uv_udp_init_ex(loop.uv(), socket, where->ss_family); rc != 0) {
    delete socket;
    return fail(ErrorCode::kUnavailable,
                fmt::format("cannot create a socket: {}", uv_strerror(rc)));
  }
  socket->data = self.get();
  self->socket_.reset(socket);
  self->buffer_ = std::make_unique_for_overwrite<char[]>(kDatagramBytesMax);
  self->ipv6_ = where->ss_family == AF_INET6;
  int fd = -1, off = 0;  // whatever net.ipv6.bindv6only says
  if (self->ipv6_ && uv_fileno(reinterpret_cast<uv_handle_t*>(socket), &fd) == 0)
    (void)::setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &off, sizeof off);
  int rc = uv_udp_bind(socket, reinterpret_cast<sockaddr*>(&*where), 0);
  if (rc == 0) (void)uv_udp_set_broadcast(socket, 1);  // without it such datagrams do not leave
  if (rc == 0) {
    rc = uv_udp_recv_start(
        socket,
        [](uv_handle_t* h, size_t, uv_buf_t* buffer) {
          auto* owner = static_cast<UvDatagrams*>(h->data);
          *buffer = uv_buf_init(owner->buffer_.get(), kDatagramBytesMax);
        },
        [](uv_udp_t* h, ssize_t n, const uv_buf_t* buffer, const sockaddr* from, unsigned flags) {
          static_cast<UvDatagrams*>(h->data)->received(n, buffer, from, flags);
        });
  }
  if (rc != 0) {
    return fail(ErrorCode::kUnavailable,
                fmt::format("cannot listen on UDP address {}: {}", address.str(), uv_strerror(rc)));
  }
  sockaddr_storage bound{};
  int size = sizeof bound;
  uv_udp_getsockname(socket, reinterpret_cast<sockaddr*>(&bound), &size);
  self->local_ = from_sockaddr(reinterpret_cast<sockaddr*>(&bound));
  return self;
}

void UvDatagrams::send(const Address& to, std::string_view bytes) {
  bool v4 = to.host.find(':') == std::string::npos;
  if (bytes.size() >= kDatagramBytesMax || (!ipv6_ && !v4)) return;
  if (int fd = -1; to.host.starts_with(kAllIpv6Nodes) &&
                   uv_fileno(reinterpret_cast<uv_handle_t*>(socket_.get()), &fd) == 0)
    return send_to_link(fd, to.host.substr(kAllIpv6Nodes.size()), to.port, bytes);
  auto where = to_sockaddr(ipv6_ && v4 ? Address{"::ffff:" + to.host, to.port} : to);
  if (!where) return;
  auto* address = reinterpret_cast<sockaddr*>(&*where);
  uv_buf_t piece =
      uv_buf_init(const_cast<char*>(bytes.data()), static_cast<unsigned>(bytes.size()));
  if (uv_udp_try_send(socket_.get(), &piece, 1, address) != UV_EAGAIN) return;
  if (uv_udp_get_send_queue_size(socket_.get()) > kSendQueueBytesMax) return;
  auto* queued = new SendRequest{{}, std::string(bytes)};
  queued->request.data = queued;
  piece = uv_buf_init(queued->bytes.data(), static_cast<unsigned>(queued->bytes.size()));
  int rc = uv_udp_send(&queued->request, socket_.get(), &piece, 1, address,
                       [](uv_udp_send_t* r, int) { delete static_cast<SendRequest*>(r->data); });
  if (rc != 0) delete queued;
}

void UvDatagrams::received(ssize_t size_bytes, const uv_buf_t* buffer, const sockaddr* from,
                           unsigned flags) {
  // No sender: nothing more to read now, or an ICMP error of an earlier send.
  if (size_bytes < 0 || !from || (flags & UV_UDP_PARTIAL) || !receiver_) return;
  receiver_(from_sockaddr(from), std::string_view(buffer->base, static_cast<size_t>(size_bytes)));
}

}  // namespace covey
