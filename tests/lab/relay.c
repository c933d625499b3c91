// The internet of lab.py: hands packets from one tun device to another. Each site has a line
// with two speeds, a queue and loss. Usage: relay FD_OF_SHARED_MEMORY FD_OF_TUN...
#define _GNU_SOURCE
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <time.h>
#include <unistd.h>

enum { kSites = 8, kPacketsMax = 1 << 18, kBurst = 64 };

// As Line in lab.py, which changes it while the relay runs.
typedef struct {
  double up_mbit, down_mbit;  // 0: no limit
  double queue_s, delay_s, jitter_s, loss, packet_bytes_max, off;
  double sent_bytes;
} Line;

typedef struct {
  double due;
  long number;  // keeps the order of packets that are due together
  int to, size;
  int passed_downlink;
  unsigned char* bytes;
} Packet;

static volatile Line* lines;
static double uplink_free[kSites], downlink_free[kSites];
static struct pollfd devices[kSites];
static int sites;
static Packet heap[kPacketsMax];
static int packets;

static double now(void) {
  struct timespec time;
  clock_gettime(CLOCK_MONOTONIC, &time);
  return time.tv_sec + time.tv_nsec / 1e9;
}

static int is_before(const Packet* a, const Packet* b) {
  return a->due < b->due || (a->due == b->due && a->number < b->number);
}

static void push(Packet packet) {
  static long number;
  if (packets == kPacketsMax) {
    free(packet.bytes);
    return;
  }
  packet.number = number++;
  int i = packets++;
  for (; i > 0 && is_before(&packet, &heap[(i - 1) / 2]); i = (i - 1) / 2)
    heap[i] = heap[(i - 1) / 2];
  heap[i] = packet;
}

static Packet pop(void) {
  const Packet first = heap[0], last = heap[--packets];
  int i = 0;
  for (int child; (child = 2 * i + 1) < packets; i = child) {
    if (child + 1 < packets && is_before(&heap[child + 1], &heap[child])) ++child;
    if (!is_before(&heap[child], &last)) break;
    heap[i] = heap[child];
  }
  heap[i] = last;
  return first;
}

// When the packet has passed the link. Below 0: the queue is full.
static double pass(double* free_at, double at, int size, double mbit, double queue_s) {
  if (mbit == 0) return at;
  if (*free_at - at > queue_s) return -1;
  return *free_at = (*free_at > at ? *free_at : at) + size * 8 / (mbit * 1e6);
}

static void deliver_due(void) {
  while (packets > 0 && heap[0].due <= now()) {
    Packet packet = pop();
    const int to = packet.to;
    if (packet.passed_downlink) {
      (void)!write(devices[to].fd, packet.bytes, packet.size);
    } else {
      packet.due =
          pass(&downlink_free[to], packet.due, packet.size, lines[to].down_mbit, lines[to].queue_s);
      packet.passed_downlink = 1;
      if (packet.due > 0) {
        push(packet);
        continue;
      }
    }
    free(packet.bytes);
  }
}

// Site K has the networks 198.18.K+1.0/24 and 2001:db8:K+1::/48. Below 0: no site has the address.
static int site_of(const unsigned char* bytes, int size) {
  if (size >= 20 && bytes[0] >> 4 == 4 && bytes[16] == 198 && bytes[17] == 18) return bytes[18] - 1;
  if (size >= 40 && bytes[0] >> 4 == 6 && memcmp(bytes + 24, "\x20\x01\x0d\xb8", 5) == 0)
    return bytes[29] - 1;
  return -1;
}

// As on a radio link: the extra delay changes every 50 ms, and packets keep their order.
static double add_jitter(int from, double left) {
  static double extra[kSites], changes_at[kSites], latest[kSites];
  if (lines[from].jitter_s == 0) return left;
  if (left >= changes_at[from]) {
    extra[from] = drand48() * lines[from].jitter_s;
    changes_at[from] = left + 0.05;
  }
  if (left + extra[from] > latest[from]) latest[from] = left + extra[from];
  return latest[from];
}

static void take(int from, const unsigned char* bytes, int size) {
  const int to = site_of(bytes, size);
  if (to < 0 || to >= sites || lines[from].off) return;
  const double left =
      pass(&uplink_free[from], now(), size, lines[from].up_mbit, lines[from].queue_s);
  if (left < 0) return;
  lines[from].sent_bytes += size;
  const double most = lines[to].packet_bytes_max;
  if (lines[to].off || drand48() < lines[from].loss || (most > 0 && size > most)) return;
  const double due = add_jitter(from, left) + lines[from].delay_s + lines[to].delay_s;
  push((Packet){.due = due, .to = to, .size = size, .bytes = memcpy(malloc(size), bytes, size)});
}

int main(int argc, char** argv) {
  static unsigned char bytes[65536];
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  sites = argc - 2;
  lines = mmap(0, sites * sizeof(Line), PROT_READ | PROT_WRITE, MAP_SHARED, atoi(argv[1]), 0);
  for (int i = 0; i < sites; ++i) devices[i] = (struct pollfd){atoi(argv[i + 2]), POLLIN, 0};
  for (;;) {
    deliver_due();
    double wait = packets > 0 ? heap[0].due - now() + 2e-4 : 1;
    if (wait < 0) wait = 0;
    ppoll(devices, sites, &(struct timespec){(long)wait, (wait - (long)wait) * 1e9}, 0);
    for (int i = 0; i < sites; ++i) {
      for (int n = 0; devices[i].revents && n < kBurst; ++n) {
        const int size = read(devices[i].fd, bytes, sizeof bytes);
        if (size <= 0) break;
        take(i, bytes, size);
      }
    }
  }
}
