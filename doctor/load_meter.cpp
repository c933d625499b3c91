#include "doctor/load_meter.h"

#include <fmt/format.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

#include <algorithm>
#include <ctime>
#include <filesystem>
#include <sstream>

#include "base/core/node_names.h"
#include "base/core/text.h"
#include "base/os/mounts.h"
#include "base/os/resources.h"

namespace covey {
namespace {

constexpr const char* kLoadAsked = "load";
constexpr Duration kLoadAnsweredWithin = std::chrono::seconds(5);
constexpr double kCipherTrialSeconds = 0.03;

double cpu_seconds(clockid_t clock) {
  timespec now{};
  ::clock_gettime(clock, &now);
  return static_cast<double>(now.tv_sec) + static_cast<double>(now.tv_nsec) / 1e9;
}

// The first `count` numbers of a file of the system, after `skip` words. Missing ones are 0.
std::vector<int64_t> numbers_in(const std::string& path, size_t count, int skip = 0) {
  std::istringstream text(text_of_file(path.c_str()));
  for (std::string word; skip > 0; --skip) text >> word;
  std::vector<int64_t> numbers(count);
  for (int64_t& number : numbers) text >> number;
  return numbers;
}

void add_box_ticks(api::BoxLoad& load) {
  constexpr size_t kIdle = 3, kIoWait = 4, kStates = 8;  // proc(5)
  const std::vector<int64_t> ticks = numbers_in("/proc/stat", kStates, 1);
  for (const int64_t of_state : ticks) load.box_ticks += of_state;
  load.box_busy_ticks = load.box_ticks - ticks[kIdle] - ticks[kIoWait];
}

void add_disk(const std::string& folder, api::BoxLoad& load) {
  constexpr size_t kBusyMs = 9;  // io_ticks
  const std::string source = mount_of(standing(folder)).source;
  struct stat on_disk{}, device{};
  (void)::stat(folder.c_str(), &on_disk), (void)::stat(source.c_str(), &device);
  // The folders of btrfs have a number of their own, and /dev/root is no file.
  for (const dev_t number : {on_disk.st_dev, device.st_rdev}) {
    const std::string path = fmt::format("/sys/dev/block/{}:{}/stat", major(number), minor(number));
    if (const int64_t ms = numbers_in(path, kBusyMs + 1)[kBusyMs]; ms > 0)
      load.disk_busy_s[source] = static_cast<double>(ms) / 1000;
  }
}

void add_interfaces(api::BoxLoad& load) {
  std::error_code error;
  for (const auto& entry : std::filesystem::directory_iterator("/sys/class/net", error)) {
    const int64_t mbit = numbers_in(entry.path() / "speed", 1)[0];
    if (mbit <= 0) continue;  // such as Wi-Fi and tunnels
    for (const auto& [file, way] : {std::pair("tx_bytes", "sending"), {"rx_bytes", "receiving"}}) {
      const auto bytes = static_cast<double>(numbers_in(entry.path() / "statistics" / file, 1)[0]);
      const std::string name = entry.path().filename();
      load.interface_busy_s[fmt::format("{} ({} Mbit/s, {})", name, mbit, way)] =
          bytes * 8 / 1e6 / static_cast<double>(mbit);
    }
  }
}

// By the thread's own time, so that other work on the box does not count.
uint64_t cipher_speed(CipherKind kind) {
  const BodyCipher cipher(kind, DataKey{});
  const std::string plain(kCipherChunkBytes, 'x');
  const double began = cpu_seconds(CLOCK_THREAD_CPUTIME_ID);
  double bytes = 0, took = 0;
  for (; took < kCipherTrialSeconds; took = cpu_seconds(CLOCK_THREAD_CPUTIME_ID) - began)
    bytes += static_cast<double>(cipher.seal(plain, 0).size());
  return static_cast<uint64_t>(bytes / took);
}

}  // namespace

LoadMeter::LoadMeter(AdminRegistry& admin, Runtime runtime, Peers& peers, Sources sources)
    : runtime_(runtime),
      peers_(peers),
      sources_(std::move(sources)),
      started_(runtime.clock.now()) {
  admin.on(api::kGetLoad, &LoadMeter::collect, this);
  admin.questions[kLoadAsked] = [this](auto) { return report(); };
}

Task<Result<api::LoadList>> LoadMeter::collect() {
  api::LoadList all;
  Scope scope;
  for (NodeView& node : sources_.nodes())
    if (node.state != "left") scope.spawn(ask(std::move(node), all));
  co_await scope.join();
  std::ranges::sort(all.nodes, {}, &api::BoxLoad::node);
  co_return all;
}

Task<void> LoadMeter::ask(NodeView node, api::LoadList& all) {
  api::BoxLoad said;
  if (node.reachable()) {
    PeerMessage request;
    request.head = kLoadAsked;
    const auto answer = co_await peers_.call(node.id, PeerService::kAdmin, std::move(request),
                                             runtime_.clock.after(kLoadAnsweredWithin));
    if (answer) (void)api::read_json(answer->head, said);
  }
  said.node = node.name;
  // An earlier release answers with other numbers.
  said.cpu_s > 0 ? all.nodes.push_back(std::move(said)) : all.silent.push_back(node.name);
}

Task<Result<PeerMessage>> LoadMeter::report() {
  const CipherKind cipher = sources_.cipher();
  std::vector<std::string> folders = sources_.config.data_dirs;
  folders.push_back(sources_.config.meta_dir);
  auto read = [cipher, speed = cipher_speeds_[cipher], folders = std::move(folders)] {
    api::BoxLoad load;
    load.cipher_bytes_per_second = speed > 0 ? speed : cipher_speed(cipher);
    for (const std::string& folder : folders) add_disk(folder, load);
    std::error_code error;
    load.metadata_free_bytes = std::filesystem::space(folders.back(), error).available;
    add_box_ticks(load), add_interfaces(load);
    return load;
  };
  api::BoxLoad load = co_await runtime_.cpu.run(std::move(read));
  cipher_speeds_[cipher] = load.cipher_bytes_per_second;
  load.uptime_s = std::chrono::duration<double>(runtime_.clock.now() - started_).count();
  load.processors = own_resources().processors;
  load.cpu_s = cpu_seconds(CLOCK_PROCESS_CPUTIME_ID);
  load.main_thread_cpu_s = cpu_seconds(CLOCK_THREAD_CPUTIME_ID);
  load.cipher = cipher_name(cipher), load.encrypts = sources_.config.encryption != "off";
  add_slow_line(load);
  co_return co_await peer_answer(api::write_json(load));
}

void LoadMeter::add_slow_line(api::BoxLoad& load) const {
  for (const LineWay way : {LineWay::kOut, LineWay::kIn}) {
    const LineLoad line = sources_.lines.load(way);
    std::vector<std::string> names;
    for (const NodeId& node : line.nodes)
      if (sources_.lines.is_slow(node)) names.push_back(node_name(node));
    const double busy_s = std::chrono::duration<double>(line.busy_for).count();
    if (names.empty() || busy_s <= load.slow_line_busy_s) continue;
    load.slow_line_nodes = joined(names, ", ");
    load.slow_line_busy_s = busy_s, load.slow_line_bytes_per_second = line.bytes_per_second;
  }
}

}  // namespace covey
