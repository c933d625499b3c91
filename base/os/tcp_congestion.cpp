#include "base/os/tcp_congestion.h"

#include <netinet/in.h>
#include <netinet/tcp.h>

#include <atomic>
#include <cerrno>
#include <cstring>
#include <string_view>

#include "base/core/limits.h"
#include "base/core/log.h"
#include "base/os/tcp_counters.h"

namespace covey {
namespace {

constexpr auto kDistantRoundTrip = std::chrono::milliseconds(3);
// The rest waits in this process, where a call that has timed out can still be withdrawn.
constexpr int kTcpUnsentBytesMax = 64 * kKiB;

}  // namespace

TcpPath select_congestion_control(int fd) {
  if (shortest_round_trip(fd) < kDistantRoundTrip) return TcpPath::kLocal;
  (void)::setsockopt(fd, IPPROTO_TCP, TCP_NOTSENT_LOWAT, &kTcpUnsentBytesMax,
                     sizeof kTcpUnsentBytesMax);
  constexpr std::string_view kBbr = "bbr";
  if (::setsockopt(fd, IPPROTO_TCP, TCP_CONGESTION, kBbr.data(), kBbr.size()) == 0)
    return TcpPath::kDistantWithBbr;
  const int error = errno;
  static std::atomic_flag logged;
  if (!logged.test_and_set())
    log_info(
        "cannot enable BBR for connections to distant nodes ({}). BBR is faster on lossy links; to "
        "enable it, run `modprobe tcp_bbr` on the host and check "
        "net.ipv4.tcp_allowed_congestion_control",
        std::strerror(error));
  return TcpPath::kDistantWithoutBbr;
}

void select_congestion_control(const Address& peer) {
  for (const TcpCounters& connection : tcp_counters())
    if (connection.peer == peer) (void)select_congestion_control(connection.fd);
}

}  // namespace covey
