// Each check is a function; kBoxChecks lists them in the order in which they are shown.
#include "doctor/box.h"

#include <fmt/format.h>
#include <netinet/in.h>
#include <openssl/pem.h>
#include <openssl/x509.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/timex.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstring>
#include <memory>

#include "base/core/human.h"
#include "base/core/limits.h"
#include "base/os/address.h"
#include "base/os/descriptors.h"
#include "config/memory_cap.h"
#include "config/own_addresses.h"
#include "doctor/disks.h"
#include "store/crypt/aes_instructions.h"

namespace covey {
namespace {

constexpr rlim_t kOpenFilesMin = 4096;
constexpr int kCertificateDaysMin = 14;

std::string restart(const Config& config) {
  return fmt::format("in {}, then restart Covey", config.file.empty() ? "covey.toml" : config.file);
}

// The call itself: glibc's makes another one, which containers refuse more often.
void clock(const Config&, Notes& notes) {
  timex now{};
  judge_clock(static_cast<int>(::syscall(SYS_adjtimex, &now)), notes);
}

void addresses(const Config& config, Notes& notes) {
  auto own = own_addresses(config);
  if (!own) return notes.bad("cannot determine an address to advertise", own.error().message);
  std::string seen;
  for (const Address& one : *own) seen += (seen.empty() ? "" : ", ") + one.host;
  notes.fine(std::move(seen));
}

void memory(const Config& config, Notes& notes) { judge_memory(own_resources(), config, notes); }

void processors(const Config&, Notes& notes) {
  notes.fine(fmt::format("{}, {} AES instructions", own_resources().processors,
                         has_aes_instructions() ? "with" : "without"));
}

void open_files(const Config&, Notes& notes) {
  const uint64_t limit = descriptor_limit();
  std::string seen = limit == RLIM_INFINITY ? "unlimited" : fmt::format("limited to {}", limit);
  if (limit >= kOpenFilesMin) return notes.fine(std::move(seen));
  notes.warning(
      seen + ", which is too low for many clients or disks",
      "set LimitNOFILE=65536 in the systemd unit, or run `ulimit -n 65536` before `covey serve`");
}

void secret(const Config& config, Notes& notes) {
  struct stat file{};
  const char* path = config.secret_file.c_str();
  if (::stat(path, &file) != 0) {
    const int error = errno;
    if (error != ENOENT)
      return notes.bad(
          fmt::format("cannot access {}: {}", path, std::strerror(error)),
          error == EACCES
              ? "run this command as root or as the user that runs the node"
              : "check `secret_file` in covey.toml and the disk that contains the file");
    return notes.bad(config.secret_file + " is missing",
                     "run `covey invite` on another node and then `covey join TOKEN` on this one, "
                     "or restore the file from the saved output of `covey secret show`");
  }
  if ((file.st_mode & 077) == 0) return notes.fine("readable only by its owner");
  notes.bad(config.secret_file +
                " is accessible to other users; anyone who has the secret can join the cluster",
            "run `chmod 600 " + config.secret_file +
                "`; if the secret may have been exposed, also run `covey secret rotate`");
}

void certificate(const Config& config, Notes& notes) {
  if (config.tls_certificate.empty()) return;
  std::string how = "renew the certificate, then run: systemctl reload covey";
  std::unique_ptr<FILE, int (*)(FILE*)> file(::fopen(config.tls_certificate.c_str(), "re"),
                                             ::fclose);
  std::unique_ptr<X509, void (*)(X509*)> read(
      file ? PEM_read_X509(file.get(), nullptr, nullptr, nullptr) : nullptr, X509_free);
  int days = 0, seconds = 0;
  if (!read || ASN1_TIME_diff(&days, &seconds, nullptr, X509_get0_notAfter(read.get())) != 1)
    return notes.bad("cannot read " + config.tls_certificate, std::move(how));
  if (days < 0 || seconds < 0)
    return notes.bad(fmt::format("expired {} ago; clients will reject it",
                                 days == 0 ? "less than a day" : human_count(-days, "day")),
                     std::move(how));
  std::string left = "valid for " + human_count(days, "more day");
  if (days >= kCertificateDaysMin) return notes.fine(std::move(left));
  notes.warning(std::move(left), std::move(how));
}

// Before the node runs: whether it could listen.
void ports(const Config& config, Notes& notes) {
  struct Port {
    const char* what;
    const std::string& listen;
    int kind;
  };
  bool free = true;
  for (const Port& port :
       {Port{"S3", config.listen_s3, SOCK_STREAM}, Port{"gossip", config.listen_gossip, SOCK_DGRAM},
        Port{"rpc", config.listen_rpc, SOCK_STREAM}}) {
    auto listen = parse_listen(port.listen);
    auto address = listen ? to_sockaddr(*listen) : std::nullopt;
    if (!address) continue;
    int fd = ::socket(address->ss_family, port.kind | SOCK_CLOEXEC, 0), on = 1;
    ::setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, port.kind == SOCK_STREAM ? sizeof on : 0);
    socklen_t size = address->ss_family == AF_INET6 ? sizeof(sockaddr_in6) : sizeof(sockaddr_in);
    bool bound = ::bind(fd, reinterpret_cast<sockaddr*>(&*address), size) == 0;
    ::close(fd);
    if (bound) continue;
    free = false;
    notes.bad(fmt::format("cannot listen on {} ({})", port.listen, port.what),
              fmt::format("find the process using the port with `ss -lnp 'sport = :{}'` and stop "
                          "it, or set another port {}",
                          listen->port, restart(config)));
  }
  if (free) notes.fine("free");
}

struct BoxCheck {
  const char* name;
  void (*look)(const Config&, Notes&);
  enum When { kAlways, kStopped, kRunning } when = kAlways;
};
constexpr BoxCheck kBoxChecks[] = {
    {"clock", clock},
    {"memory", memory},
    {"processors", processors},
    {"open files", open_files, BoxCheck::kRunning},  // the limit of a shell says nothing
    {"addresses", addresses, BoxCheck::kRunning},    // a shell may see more
    {"disk", disks},
    {"secret", secret},
    {"certificate", certificate},
    {"ports", ports, BoxCheck::kStopped},
};

}  // namespace

void judge_clock(int state, Notes& notes) {
  if (state < 0)
    return notes.warning("cannot determine whether the clock is synchronized",
                         "run `timedatectl` or `chronyc tracking` on the host");
  if (state != TIME_ERROR) return notes.fine("synchronized");
  notes.warning(
      "not synchronized; the clock will drift, and S3 requests are rejected if it differs from the "
      "client's by 15 minutes",
      "timedatectl set-ntp true    # or: apt-get install chrony");
}

void judge_memory(const Resources& own, const Config& config, Notes& notes) {
  std::string seen = fmt::format(
      "{} MiB{}, of which Covey may use {} MiB, excluding the page cache", own.memory_bytes / kMiB,
      own.cgroup_limits_memory ? " (cgroup limit)" : "", config.memory_cap_bytes / kMiB);
  if (own.address_bytes != Resources::kUnlimited)
    seen += fmt::format("; `ulimit -v` allows {} MiB of address space", own.address_bytes / kMiB);
  const uint64_t half = std::min(own.memory_bytes, own.address_bytes) / 2;
  if (config.memory_cap_bytes <= half) return notes.fine(std::move(seen));
  if (half >= kMemoryCapBytesMin)
    return notes.warning(std::move(seen), "lower `memory_cap` " + restart(config));
  notes.warning(std::move(seen), fmt::format("provide at least {} MiB of memory for Covey",
                                             2 * kMemoryCapBytesMin / kMiB));
}

Findings examine_box(const Config& config, bool runs) {
  Findings findings;
  for (const BoxCheck& check : kBoxChecks) {
    if (check.when == (runs ? BoxCheck::kStopped : BoxCheck::kRunning)) continue;
    Notes notes(check.name, findings);
    check.look(config, notes);
  }
  return findings;
}

}  // namespace covey
