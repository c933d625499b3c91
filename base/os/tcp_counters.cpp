#include "base/os/tcp_counters.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/stat.h>

#include <filesystem>

#include "base/core/text.h"
#include "base/os/address.h"

namespace covey {
namespace {

constexpr uint64_t kTcpIpv4HeaderBytes = 52, kTcpIpv6HeaderBytes = 72;  // with timestamps

// The tcp_info of Linux 4.19. glibc's has a different length in each release, and <linux/tcp.h>
// clashes with its header.
struct KernelTcpInfo {
  uint32_t skipped[25], total_retrans;
  uint64_t pacing_rates[2], bytes_acked, bytes_received;
  uint32_t segs_out, segs_in, notsent_bytes, min_rtt, data_segs_in, data_segs_out;
  uint64_t unused[5], bytes_sent;
};
static_assert(offsetof(KernelTcpInfo, total_retrans) == offsetof(tcp_info, tcpi_total_retrans));
static_assert(offsetof(KernelTcpInfo, bytes_sent) == 200);

}  // namespace

std::chrono::microseconds shortest_round_trip(int fd) {
  KernelTcpInfo info{};
  socklen_t size = sizeof info;
  (void)::getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &size);
  return std::chrono::microseconds(info.min_rtt == UINT32_MAX ? 0 : info.min_rtt);
}

std::vector<TcpCounters> tcp_counters() {
  std::vector<TcpCounters> all;
  std::error_code error;
  for (std::filesystem::directory_iterator at("/proc/self/fd", error), end; !error && at != end;
       at.increment(error)) {
    const int fd = parse_number<int>(at->path().filename().native()).value_or(-1);
    KernelTcpInfo info{};
    socklen_t size = sizeof info;
    struct stat file{};
    if (::getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &size) != 0 || ::fstat(fd, &file) != 0)
      continue;
    Address peer = peer_of(fd);
    const uint64_t header = is_ipv6(peer.host) ? kTcpIpv6HeaderBytes : kTcpIpv4HeaderBytes;
    const uint64_t headers = header * info.segs_out + header * info.segs_in;
    all.push_back({file.st_ino, std::move(peer), info.bytes_sent + info.bytes_received + headers,
                   info.data_segs_out, info.total_retrans, fd});
  }
  return all;
}

}  // namespace covey
