// `covey serve`: the process around a Server.
#include "node/serve.h"

#include <fmt/format.h>
#include <signal.h>
#include <sodium.h>

#include <algorithm>

#include "base/core/log.h"
#include "base/os/os_disk.h"
#include "base/os/os_rng.h"
#include "base/os/resources.h"
#include "base/os/scheduling.h"
#include "base/os/signals.h"
#include "base/os/uv_pool.h"
#include "box/damaged_start.h"
#include "box/diagnosis.h"
#include "box/folders.h"
#include "box/join_box.h"
#include "box/service.h"
#include "cli/cli.h"
#include "node/server.h"
#include "peer/grpc/library.h"
#include "peer/identity/private_file.h"

namespace covey {
namespace {

constexpr size_t kDiskThreads = 4;
constexpr uint64_t kCpuThreadsMax = 8;

Task<void> wait_for(Event& event) { co_await event.wait(); }

// `covey join` said so while the node ran. It starts again in any case, with the settings as they
// are now.
void join_other(UvLoop& loop, const Runtime& runtime, Config& config, const Joining& joining) {
  Status joined = run_task(loop, join_box(runtime, config, joining));
  if (!joined)
    log_error("cannot join the cluster; continuing with the previous configuration: {}",
              joined.error().message);
  if (auto fresh = load_config(config.file)) config = std::move(*fresh);
}

// The last line is what `covey status` shows.
void tell_failed_start(const Config& config, const Error& error) {
  log_error("{}", error.message);
  const std::string closed = closed_folder(config);
  if (closed.empty()) {
    if (const std::string cause = diagnose_directories(config); !cause.empty())
      log_error("{}", cause);
    return;
  }
  if (std::string unit = unit_drop_in(config); !unit.empty())
    log_info("the systemd unit requires these settings in {}:\n{}", kUnitDropIn, unit);
  log_error("{}", closed);
}

}  // namespace

int serve_node(const Config& settings, const Bootstrap* bootstrap) {
  std::set_terminate(__gnu_cxx::__verbose_terminate_handler);
  Config config = settings;
  if (Status ready = serve_as_service_user(config); !ready) {
    fmt::print(stderr, "covey: {}\n", ready.error().message);
    return kExitFailed;
  }
  log_to_stderr(config.is_disk_of_set ? config.name : "");
  ignore_sigpipe();
  schedule_for_throughput();  // before there are other threads: they inherit it
  CHECK(sodium_init() >= 0);
  set_log_level(config.log_level);
  for (const SettingWarning& one : config.warnings) log_warn("{}", one.message);
  UvLoop loop("covey");
  GrpcLibrary grpc;  // its threads post to the loop
  UvPool cpu("cpu", std::min(own_resources().processors, kCpuThreadsMax)), io("disk", kDiskThreads);
  OsDisk disk(io);
  OsRng rng;
  int code = kExitOk;
  for (bool again = true; again;) {
    Event stop;
    Server server(config, bootstrap, loop, cpu, disk, rng);
    Signals signals(loop);
    for (int number : {SIGTERM, SIGINT}) signals.on(number, [&stop] { stop.set(); });
    signals.on(SIGHUP, [&server] { (void)server.reload(); });  // it logs its errors
    Status started = run_task(loop, server.start());
    if (started) {
      run_task(loop, wait_for(stop));
      log_info("stopping");
    }
    run_task(loop, server.stop());
    if (!started && !server.damaged()) {
      tell_failed_start(config, started.error());
      code = started.error().detail == kRenamedClone ? kExitClone : kExitFailed;
    }
    if (server.ending().why() == Ending::Why::kFailed) code = kExitFailed;
    if (server.ending().why() == Ending::Why::kClone) code = kExitClone;
    again = server.ending().reborn() || server.ending().joining();
    if (server.ending().joining()) bootstrap = nullptr;  // the other cluster has its own keys
    if (server.ending().joining())
      join_other(loop, Runtime{loop, loop, rng, cpu, disk}, config, *server.ending().joining());
    if (started || !server.damaged() || stop.is_set()) continue;
    DamagedStart damaged(config, Runtime{loop, loop, rng, cpu, disk}, *server.damaged());
    for (int number : {SIGTERM, SIGINT}) signals.on(number, [&damaged] { damaged.request_stop(); });
    auto planned = run_task(loop, damaged.run());
    again = planned && *planned;
    if (planned) continue;
    log_error("{}", planned.error().message);
    (void)replace_private(config.damage_note(), planned.error().message + "\n");
    code = kExitFailed;
  }
  log_info("stopped");
  return code;
}

}  // namespace covey
