#include "node/server.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <iterator>

#include "admin/disk_reads.h"
#include "admin/metrics.h"
#include "admin/own_problems.h"
#include "admin/status_api.h"
#include "admin/trace_api.h"
#include "admin/upkeep_api.h"
#include "base/core/log.h"
#include "base/core/node_names.h"
#include "base/os/descriptors.h"
#include "base/os/interfaces.h"
#include "box/admin_socket.h"
#include "box/join_box.h"
#include "box/metadata_place.h"
#include "config/own_addresses.h"
#include "doctor/examiner.h"
#include "doctor/load_meter.h"
#include "node/disk_member.h"
#include "node/node_metrics.h"
#include "node/node_views.h"
#include "node/secret_backup.h"
#include "node/store_admin.h"
#include "store/crypt/aes_instructions.h"
#include "store/erasure/service.h"

namespace covey {
namespace {

using namespace std::chrono_literals;
constexpr Duration kSpaceEvery = 30s, kLookEvery = 5s;
constexpr Duration kFallbackTimeout = 1s;
constexpr Duration kPeersWithin = 5s;

// Nobody knows what is on the disk now: nothing more may be acknowledged.
[[noreturn]] void disk_failed(const Error& error) {
  log_error(
      "stopping because of a disk failure: {}. Check the disk with `dmesg`, then restart the node",
      to_string(error));
  std::_Exit(74);  // EX_IOERR
}

}  // namespace

Server::Server(Config config, const Bootstrap* bootstrap, UvLoop& loop, Pool& cpu, Disk& disk,
               Rng& rng)
    : settings_(std::move(config), cpu),
      config_(settings_.get()),
      bootstrap_(bootstrap),
      supervisor_(bootstrap ? bootstrap->supervisor : nullptr),
      loop_(loop),
      clock_(loop),
      runtime_{loop, clock_, rng, cpu, disk},
      ending_(config_, clock_),
      folders_(config_, disk),
      local_(config_, runtime_, disk_failed),
      own_meta_(config_),
      jobs_(clock_) {
  settings_.on_change = [this](const Config& before) { use_settings(before); };
  settings_.use_certificate = [this](std::shared_ptr<TlsContext> tls) {
    if (console_) console_->use_certificate(tls);
    return s3_ && s3_->use_certificate(std::move(tls));
  };
}

Server::~Server() { CHECK(scope_.running() == 0); }

// Each part needs those that are made before it.
Task<Status> Server::start() {
  started_ = loop_.now();
  CO_TRY(secrets_, co_await folders_.open());
  disks_ = std::make_unique<DiskWatch>(config_, runtime_.disk);
  CO_TRY_STATUS(co_await measure_space());
  if (auto less = disks_->smaller_than_set()) log_warn("{}", less->what);
  audit_log_ = std::make_unique<AuditLog>(config_, loop_);
  request_log_ = std::make_unique<RequestLog>(config_, loop_, *audit_log_);
  CO_TRY_STATUS(co_await local_.open(secrets_));
  CO_TRY_STATUS(refuse_renamed_clone(config_, local_.identity().id, local_.kv()));
  CO_TRY_STATUS(own_meta_.load(local_.kv()));
  CO_TRY_STATUS(open_peers());
  CO_TRY_STATUS(start_gossip());
  open_cluster();
  CO_TRY_STATUS(co_await open_storage());
  open_admin();
  CO_TRY_STATUS(start_admin());
  // From here on other nodes are answered, and this one takes part.
  CO_TRY_STATUS(peers_->start());
  peers_started_ = true;
  known_->tell_addresses();
  cluster_started_ = true;
  CO_TRY_STATUS(co_await cluster_->start());
  witness_->start(*cluster_);
  scope_.spawn(serve_when_ready());  // S3 comes last, and needs a layout
  cluster_secrets_->start_jobs(jobs_);
  jobs_.start(scope_, space_job());
  jobs_.start(scope_, settings_.job());
  others_job_ = &jobs_.start(scope_, known_->job(*cluster_));
  health_job_ = &jobs_.start(scope_, health_job());
  jobs_.start(scope_, network_->job());
  local_.start(jobs_);
  co_return Status{};
}

Status Server::open_peers() {
  auto rpc = parse_listen(config_.listen_rpc);
  PeersOptions options{loop_, local_.identity(), secrets_, *rpc};
  options.relay_listen = relay_address(config_);
  options.data_connections = !config_.tls_for_blocks;
  options.has_aes = has_aes_instructions();
  options.on_path_change = [this](NodeId node) {
    if (scope_.stop_requested()) return;
    if (peers_->connected(node)) gossip_.gossip().connected(node);
    if (others_job_) others_job_->wake();
  };
  peers_ = make_grpc_peers(std::move(options));
  witness_ = std::make_unique<Witness>(runtime_, local_.kv(), *peers_, local_.this_start().fresh);
  witness_->start_check().on_change = [this] { look_who_votes(); };
  witness_->start_check().on_forgot = [this](const std::string& why) {
    ending_.give_up_identity(why, known_->live());
  };
  witness_->start_check().on_superseded = [this](const std::string& why) { ending_.make_way(why); };
  local_.on_damage = [this](const std::string& what) {
    witness_->start_check().give_up(kDamagedWhy + what);
  };
  return witness_->load();
}

void Server::look_who_votes() {
  if (storage_)
    storage_->rows().registers().stand_by(!witness_->start_check().cleared() ||
                                          !cluster_->standing().retired().empty());
}

Status Server::start_gossip() {
  const auto& reborn = folders_.last_rebirth();
  known_ = std::make_unique<KnownNodes>(config_, runtime_, scope_, local_.kv(), gossip_, *peers_,
                                        own_meta_);
  const bool shares_secret = bootstrap_ != nullptr && !bootstrap_->shared_secret.empty();
  TRY_STATUS(known_->load(reborn ? reborn->seeds : std::vector<Address>(),
                          shares_secret ? bootstrap_->shared_secret : config_.secret_file));
  GossipOptions options;
  options.secret = raw_secret(secrets_.use);
  if (!secrets_.settled()) options.also_accepted.push_back(raw_secret(secrets_.other));
  options.boot = local_.this_start().boot;
  options.swim.config = *SwimConfig::profile(config_.gossip_profile);
  options.swim.self = local_.identity().id;
  options.swim.meta = own_meta_.meta();
  options.swim.incarnation = local_.this_start().boot << kBootIncarnationBits;
  options.connections = &peers_->gossip();
  options.networks = [listen = parse_listen(config_.listen_gossip)->host] {
    auto all = interface_addresses();
    return all ? broadcast_addresses(*all, listen) : std::vector<std::string>();
  };
  GossipThread::Events events;
  events.changed = [this] {
    const Gossip::Members seen = gossip_.members();
    for (const MemberView& member : *seen) name_node(member.id, member.meta.name);
    if (!scope_.stop_requested()) known_->tell_addresses();
    if (cluster_) cluster_->gossip_changed();
    if (others_job_) others_job_->wake();
    if (health_job_) health_job_->wake();
  };
  events.other_secret = [this](const std::string& secret) {
    if (cluster_secrets_) cluster_secrets_->in_use_elsewhere(secret);
  };
  events.unsealed = [this](const Address& from, const std::string& datagram) {
    if (scope_.stop_requested() || secret_inquiry_->hear(from, datagram)) return;
    invitations_->answer(from, datagram);
    if (cluster_secrets_) cluster_secrets_->for_gateways().hear(from, datagram);
  };
  events.fallback = [this](NodeId node, uint32_t sequence) {
    if (peers_started_ && !scope_.stop_requested()) scope_.spawn(answer_fallback(node, sequence));
  };
  auto started = gossip_.start(std::move(options), *parse_listen(config_.listen_gossip), loop_,
                               std::move(events));
  if (!started)
    return fail(started.code(), "cannot start gossip on " + config_.listen_gossip + ": " +
                                    started.error().message + "; check gossip_listen in " +
                                    config_.file);
  gossip_.gossip().allow_calls(config_.broadcast);
  membership_ = std::make_unique<GossipMembership>(gossip_.gossip());
  known_->tell_addresses();
  return {};
}

// UDP stays silent: a node that answers over TCP is alive all the same.
Task<void> Server::answer_fallback(NodeId node, uint32_t sequence) {
  PeerMessage ping;
  ping.head = "ping";
  auto answer = co_await witness_->call(node, PeerService::kAdmin, std::move(ping),
                                        loop_.after(kFallbackTimeout));
  if (answer && !scope_.stop_requested()) gossip_.gossip().fallback_acked(sequence);
}

void Server::open_cluster() {
  ClusterOptions options;
  options.meta = own_meta_.meta();
  // A node that knows others never founds a cluster, also when its own rows are lost.
  options.has_seeds =
      !config_.seeds.empty() || !known_->addresses().empty() || folders_.last_rebirth().has_value();
  // A node that has been a member knows that there is a cluster.
  if (!folders_.last_rebirth() && !known_->knows_members()) {
    if (bootstrap_) options.founding_peers = bootstrap_->founding_peers;
    if (const auto& list = known_->peer_list())
      options.founding_peers = list->names(), options.founding_peers_file = list->path();
    options.has_seeds |= !options.founding_peers.empty();
  }
  options.may_vote = [this] { return witness_->start_check().cleared(); };
  options.auto_layout = config_.auto_layout;
  options.closed = [this] { return cluster_secrets_ && cluster_secrets_->under_way(); };
  options.doubts.damage = [this] {
    return witness_->start_check().damaged() ? witness_->start_check().waits() : std::string();
  };
  options.doubts.survey = [this] { return witness_->start_check().survey(); };
  options.disk_waits = &local_.disk_waits();
  options.on_retired = [this] { look_who_votes(); };
  options.on_founded = [this] { has_founded_ = true; };
  options.seeds = config_.seeds;
  options.last_known = [this](const NodeId& node) { return known_->last_known(node); };
  cluster_ =
      std::make_unique<Cluster>(std::move(options), runtime_, local_.kv(), *witness_, *membership_);
  secret_inquiry_ = std::make_unique<SecretInquiry>(secrets_, clock_, gossip_, *known_, *cluster_);
  invitations_ = std::make_unique<Invitations>(
      Invitations::Deps{runtime_, scope_, secrets_, own_meta_, *known_, *cluster_, *witness_,
                        gossip_, peers_->relay_port(), started_, inherited_settings(config_)});
}

Task<Status> Server::open_storage() {
  StorageTuning tuning;
  tuning.written_ms = written_ms;
  tuning.hard_disk_dirs = on_hard_disks(config_.data_dirs);
  tuning.open_segments_max = descriptor_budget().segment_files;
  tuning.disk_waits = &local_.disk_waits();
  storage_ = std::make_unique<Storage>(runtime_, jobs_, config_, secrets_, local_.kv(), *witness_,
                                       *cluster_, local_.this_start().boot, std::move(tuning));
  CO_TRY_STATUS(co_await storage_->open(disk_failed));
  storage_->blocks().watch().stamp_of = [this](std::string folder) {
    return folder_stamp(runtime_.cpu, std::move(folder));
  };
  CO_TRY_STATUS(check_secret(config_, local_.kv(), *storage_));
  external_keys_ =
      std::make_unique<ExternalKeys>(config_, clock_, storage_->accounts().encryption(), scope_);
  read_only_ =
      std::make_unique<ReadOnlyMode>(config_.name, *cluster_, storage_->rows().read_only());
  disks_->use(
      local_.kv(), [this] { return storage_->blocks().make_room(); },
      [this](const std::string& dir) { return storage_->blocks().watch().is_usable(dir); });
  storage_->rows().registers().stand_by(true);  // until the witness says otherwise
  cluster_->use(storage_->mover());
  register_gate_ = std::make_unique<ReadyGate>(*cluster_, storage_->rows().registers());
  control_gate_ = std::make_unique<ReadyGate>(*cluster_, storage_->accounts().tables());
  block_gate_ = std::make_unique<ReadyGate>(*cluster_, storage_->blocks().service());
  merged_gate_ = std::make_unique<ReadyGate>(*cluster_, storage_->rows().merged());
  witness_->serve(PeerService::kBlock, *block_gate_);
  witness_->serve(PeerService::kAvailable, *merged_gate_);
  witness_->serve(PeerService::kRegister, *register_gate_);
  witness_->serve(PeerService::kControl, *control_gate_);
  cluster_secrets_ = std::make_unique<ClusterSecrets>(
      ClusterSecrets::Deps{config_, runtime_, local_.identity(), *peers_, gossip_, *cluster_,
                           *storage_, scope_, bootstrap_ ? bootstrap_->shared_secret : "",
                           folders_.last_rebirth() || known_->knows_members()},
      secrets_);
  cluster_->on_adopt([this](const LayoutState& state) {
    Status kept = keep_level(config_, state.level);
    if (!kept) log_error("{}", kept.error().message);
    storage_->on_adopt(state);
    if (others_job_) others_job_->wake();
  });
  cluster_secrets_->keep_identity();  // under a secret that may be the right one
  co_return Status{};
}

// What answers before S3 is served.
void Server::open_admin() {
  auto nodes = [this] {
    auto views = node_views(gossip_.members(), *cluster_, *peers_, own_meta_, loop_.now());
    if (supervisor_) add_disk_states(supervisor_->states(), views);
    return views;
  };
  admin_ = std::make_unique<Admin>(clock_, *witness_, *cluster_, *audit_log_, config_.name, nodes,
                                   [this] { return cluster_->standing().retired(); });
  AdminRegistry& parts = admin_->registry();
  BlockLayer& blocks = storage_->blocks();
  parts.problems.emplace_back([this] { return problems(); });
  parts.metrics.emplace_back([this](MetricText& out) { tell_metrics(out); });
  network_ = &parts.make<NetworkApi>(
      NetworkApi::Sources{runtime_, local_.kv(), *peers_, *witness_, gossip_.gossip(),
                          blocks.service().transfer().lines(), admin_->view(), admin_->health()});
  const OwnNumbers::Sources own{
      .blocks = blocks.service(),
      .space = [this, &blocks] { return disks_->space(blocks.service().usage()); },
      .erasure = [this] { return storage_->erasure().figures(); },
      .no_room = [this, &blocks] { return disks_->no_room() || blocks.watch().lacks_fast_dirs(); },
      .behind = [this] { return behind(*storage_, *cluster_, local_.verifier()); },
      .leaving = [this] { return cluster_->mover().leaving(); },
      .detours = [this] { return network_->detours(); },
      .disk_reads =
          [this, &blocks] {
            return disk_reads(runtime_.clock, blocks.service().segments(), blocks.probe(),
                              blocks.scrub());
          },
      .probe = blocks.probe()};
  blocks.probe().sample_metadata = [this] { return sample_metadata(runtime_.disk, config_); };
  numbers_.emplace(parts, clock_, admin_->health(), own);
  activity_.emplace(parts, clock_, Activity::Sources{jobs_, request_log_->errors(), *disks_});
  cluster_secrets_->add_to(parts, *invitations_);
  parts.make<SecretBackup>(config_, secrets_, *cluster_, local_.kv());
  parts.make<StatusApi>(clock_, runtime_.cpu, *cluster_, admin_->view(), admin_->health(),
                        config_.region);
  parts.make<LayoutAdmin>(runtime_, *cluster_, *witness_, admin_->health(),
                          [this] { return partition_health(*storage_, *cluster_, loop_.now()); });
  parts.make<UpkeepApi>(clock_, admin_->view(),
                        UpkeepApi::Sources{local_.snapshots(), local_.verifier(), blocks.scrub(),
                                           blocks.service(), blocks.repair(), jobs_});
  parts.make<TraceApi>(clock_, *witness_, admin_->view(), *request_log_);
  const Examiner::Sources box{
      [this] { return config_; }, nodes, [this] { return neighbours(gossip_.members(), *peers_); },
      [this] { return clock_.own_wall(); },
      [this] { return s3_ ? storage_->objects().cipher_choice().explain() : ""; }};
  parts.make<Examiner>(runtime_, *witness_, box);
  auto cipher = [this] {
    return s3_ ? storage_->objects().cipher_choice().cipher() : fastest_cipher();
  };
  parts.make<LoadMeter>(
      runtime_, *witness_,
      LoadMeter::Sources{config_, blocks.service().transfer().lines(), nodes, cipher});
  parts.on(api::kBeginReadOnly, &ReadOnlyMode::begin, read_only_.get());
  parts.on(api::kJoin, &Ending::join, &ending_);
  parts.on(api::kGetBox, [this]() -> Result<api::Box> {
    TRY(Box stored, box_of(local_.identity().id, local_.kv()));
    stored.seeds = known_->seeds_for_others();
    return to_api(stored);
  });
  parts.on(api::kReload, [this]() -> Result<api::Reloaded> {
    TRY(const Reloaded done, reload());
    if (supervisor_) supervisor_->request_reload();
    return api::Reloaded{done.taken, done.restart};
  });
}

Status Server::start_admin() {
  admin_http_ = std::make_unique<HttpServer>(loop_, *admin_);
  TRY_STATUS(
      open_admin_socket(config_, std::bind_front(&HttpServer::listen_unix, admin_http_.get())));
  if (config_.listen_admin.empty()) return {};
  public_admin_ = std::make_unique<Admin::Public>(*admin_);
  metrics_http_ = std::make_unique<HttpServer>(
      loop_, *public_admin_,
      HttpLimits{.connections_max = descriptor_budget().console_connections});
  return metrics_http_->listen(*parse_listen(config_.listen_admin));
}

Task<Status> Server::bootstrap_store() {
  if (!bootstrap_) co_return Status();
  if (supervisor_) {
    const bool is_first = co_await wait_for_bootstrap_turn(*supervisor_, *cluster_, clock_, scope_);
    has_founded_ = supervisor_->is_new();
    if (!is_first) {
      later_disk_ = {.joins = true, .access_key = bootstrap_->access_key};
      bootstrap_ = &later_disk_;
      co_await wait_for_peers();  // the first one may have deleted the previous root key
      co_return Status();
    }
    auto enable_coding =
        code_classes_by_default(*supervisor_, *cluster_, storage_->erasure().classes(),
                                storage_->accounts().tables(), clock_, scope_);
    // In a new store it precedes the cluster file. An existing one may lack a majority.
    if (has_founded_)
      co_await std::move(enable_coding);
    else
      scope_.spawn(std::move(enable_coding));
  }
  bootstrapper_.emplace(*bootstrap_, config_, clock_, scope_, storage_->accounts(),
                        storage_->objects().store().buckets());
  co_return co_await bootstrapper_->run(has_founded_);
}

Task<void> Server::serve_when_ready() {
  bool ready = false, told = false;
  while (!ready && !scope_.stop_requested()) {
    ready = co_await cluster_->wait_ready(loop_.after(1s));
    if (!ready && !std::exchange(told, true))
      log_info("not serving yet: {}", cluster_->standing().waits());
  }
  co_await wait_for_peers();
  (void)co_await witness_->start_check().wait_cleared(loop_.after(kPeersWithin));
  (void)co_await admin_->look();  // sets the clock: no request may be judged by a wrong one
  if (scope_.stop_requested()) co_return;
  open_s3();
  Status serving = co_await bootstrap_store();
  if (scope_.stop_requested()) co_return;
  user_names_.emplace(storage_->accounts().users(), storage_->accounts().iam());
  const ServerStage stage{
      storage_->object_stage(), admin_->registry(), bootstrap_, has_founded_, jobs_, scope_};
  add_store_admin(stage, admin_->health(), *cluster_, *storage_, *user_names_, *s3_);
  for (const auto& feature : storage_->features()) {
    if (serving) serving = co_await feature->prepare_serving(stage);
    if (scope_.stop_requested()) co_return;
  }
  if (serving) serving = serve_s3();
  if (serving) co_return;
  log_error("{}", serving.error().message);
  ending_.fail();
}

// A node that was started again has its layout at once, but knows nobody yet: it answers S3 when it
// is connected to a majority and knows all their users and keys, or after a while all the same, to
// say 503 instead of nothing.
Task<void> Server::wait_for_peers() {
  TimePoint until = loop_.after(kPeersWithin);
  while (loop_.now() < until && !scope_.stop_requested()) {
    auto layout = cluster_->layout();
    size_t connected = 0, members = layout->current.members.size();
    for (const Member& member : layout->current.members) connected += peers_->connected(member.id);
    Status confirmed = fail(ErrorCode::kUnavailable);
    if (2 * connected > members) confirmed = co_await storage_->accounts().tables().confirm(until);
    if (confirmed) co_return;
    (void)co_await scope_.sleep(loop_, 20ms);
  }
  log_warn(
      "serving S3 before reaching a majority of the nodes; access keys created or deleted while "
      "this node was offline are not reflected yet");
}

void Server::open_s3() {
  storage_->start();
  bucket_logs_ = std::make_unique<BucketLogs>(runtime_, storage_->objects().store(), config_.region,
                                              config_.bucket_log_interval);
  request_log_->use_bucket_logs(bucket_logs_.get());
  storage_->objects().expirer().on_done = [this](const LifecycleDeed& deed) {
    request_log_->took(deed);
  };
  auto health = [this](std::string what) {
    return admin_->health().answer(std::move(what), false);
  };
  s3_ = std::make_unique<S3Endpoint>(S3Endpoint::Deps{
      loop_, runtime_, config_, *storage_, *cluster_, *read_only_, *request_log_, health});
  read_only_->allow();
}

Status Server::serve_s3() {
  const std::vector<int> none;
  TRY_STATUS(s3_->listen(supervisor_ ? supervisor_->s3_sockets() : none));
  Buckets& buckets = storage_->objects().store().buckets();
  admin_->health().serve(storage_->objects().sizes(),
                         {.all = [&buckets](TimePoint deadline) { return buckets.all(deadline); },
                          .available = [&buckets] { return buckets.all_available(); }});
  numbers_->serve(storage_->objects().losses());
  jobs_.start(scope_, storage_->objects().sizes().job());
  jobs_.start(scope_, bucket_logs_->job());
  jobs_.start(scope_, request_log_->objects().job());
  if (external_keys_->has_service()) jobs_.start(scope_, external_keys_->job());
  console_ = std::make_unique<ConsoleEndpoint>(loop_, config_, *s3_, *admin_, *witness_,
                                               supervisor_ ? supervisor_->console_sockets() : none);
  activity_->serve(s3_->counters(), console_->port());
  log_info("serving S3 on {}", config_.listen_s3);
  if (bootstrapper_) bootstrapper_->greet(console_->port());
  return {};
}

void Server::use_settings(const Config& before) {
  if (s3_) s3_->set_memory_cap(config_.memory_cap_bytes);
  if (storage_) storage_->memory().set_cap(config_.memory_cap_bytes);
  if (membership_ && config_.seeds != before.seeds && !scope_.stop_requested())
    known_->tell_addresses();
  if (membership_) gossip_.gossip().allow_calls(config_.broadcast);
  if (audit_log_) audit_log_->use(config_);
  if (request_log_) request_log_->use(config_);
}

Job Server::space_job() {
  Job job;
  job.name = "capacity";
  job.pass = [this](Scope&) { return measure_space(); };
  job.first_after = kSpaceEvery;
  job.pause = every(kSpaceEvery);
  return job;
}

Task<Status> Server::measure_space() {
  CO_TRY_STATUS(co_await disks_->measure());
  const DiskSpace space = disks_->data_space();
  const uint64_t capacity_bytes = offered_bytes(config_, space);
  const uint64_t free_bytes = std::min(space.free_bytes, capacity_bytes);
  own_meta_.set_space(capacity_bytes, free_bytes);
  if (cluster_) cluster_->own().set_space(runtime_.clock.now(), capacity_bytes, free_bytes);
  co_return Status{};
}

Job Server::health_job() {
  Job job;
  job.name = "health";
  job.pass = [this](Scope&) { return look(); };
  job.pause = every(kLookEvery);
  return job;
}

Task<Status> Server::look() {
  secret_inquiry_->ask();
  cluster_secrets_->for_gateways().look(known_->seeds());
  if (supervisor_) {
    std::string rejection = cluster_->standing().retired();
    for (const Problem& problem : secret_inquiry_->problems(config_.name))
      if (problem.kind == kOutdatedSecret && problem.node == config_.name) rejection = problem.what;
    if (!rejection.empty()) ending_.stand_aside(rejection);
  }
  co_await read_only_->look();
  const auto members = cluster_->roster().members();
  auto is_up = [this](const MemberStatus& one) { return cluster_->alive(one.member.id); };
  failing_jobs_.look(jobs_.list(), std::all_of(members.begin(), members.end(), is_up), loop_.now());
  Status measured = co_await disks_->measure();
  activity_->sample();
  Status looked = co_await admin_->look();
  co_return measured ? std::move(looked) : std::move(measured);
}

std::vector<Problem> Server::problems() const {
  std::vector<Problem> all = disks_->problems();
  auto add = [&all](std::vector<Problem> some) {
    std::move(some.begin(), some.end(), std::back_inserter(all));
  };
  const std::string& node = config_.name;
  add(folder_problems(node, storage_->blocks().watch().missing_dirs()));
  for (const auto& [dir, error] : storage_->blocks().watch().failed_dirs())
    all.push_back(failed_disk_problem(node, dir, error));
  add(unreadable_file_problems(node, storage_->blocks().watch().unreadable()));
  add(probe_problems(node, storage_->blocks().probe(), storage_->blocks().scrub()));
  add(scrub_problems(node, storage_->blocks().scrub().shortfall()));
  add(cache_problems(node, config_.cache_dir, storage_->blocks().service().usage().cache));
  if (has_descriptor_shortage()) all.push_back(descriptor_problem(node, descriptor_limit()));
  add(failing_jobs_.problems(node));
  add(ending_.problems());
  if (supervisor_) add(disk_set_problems(supervisor_->states(), cluster_->layout().get()));
  add(vote_problems(node, witness_->start_check().waits(), witness_->start_check().recover_on()));
  add(own_meta_.problems());
  add(rebirth_problems(node, folders_.last_rebirth()));
  add(secret_inquiry_->problems(node));
  add(member_problems(node, *cluster_));
  add(clone_problems(*gossip_.members()));
  add(release_problems(*cluster_));
  add(candidate_problems(*cluster_));
  add(clock_problems(node, clock_.state()));
  add(read_only_->problems());
  if (s3_) add(s3_->problems());
  if (console_) add(console_->problems());
  add(settings_.problems());
  add(external_keys_->problems());
  add(local_.problems());
  add(line_problems(node, storage_->blocks().service().transfer().lines()));
  add(row_problems(node, storage_->rows().merged().progress()));
  return all;
}

void Server::tell_metrics(MetricText& out) {
  tell_disks(out, *disks_, own_meta_.capacity_bytes(),
             disks_->space(storage_->blocks().service().usage()));
  out.add("covey_gossip_refused_datagrams_total",
          "Gossip datagrams rejected because they were not authenticated by a member.",
          gossip_.gossip().refused_datagrams());
  tell_waits(out, loop_.longest_turn(), local_.disk_waits());
  tell_logs(out, *request_log_, bucket_logs_.get());
  if (s3_) tell_requests(out, s3_->counters());
  if (s3_) s3_->tell_metrics(out);
  tell_rows(out, *storage_);
  tell_lines(out, storage_->blocks().service().transfer().lines());
}

// Each step is named in the debug log: a node that hangs on its way down says where.
Task<void> Server::stop() {
  scope_.request_stop();
  if (witness_) witness_->request_stop();
  local_.request_stop();
  TimePoint deadline = loop_.after(kDrainWithin);
  log_debug("stopping: requests");
  if (storage_) storage_->end_waiting(deadline);
  Scope console_stop;  // neither port may take new requests while the other one drains
  if (console_) console_stop.spawn(console_->stop(deadline));
  if (s3_) co_await s3_->stop(deadline);
  co_await console_stop.join();
  if (metrics_http_) co_await metrics_http_->stop(deadline);
  if (admin_http_) co_await admin_http_->stop(deadline);
  log_debug("stopping: {} tasks", scope_.running());
  co_await scope_.join();
  log_debug("stopping: features");
  if (storage_) co_await storage_->take_leave();
  log_debug("stopping: cluster");
  if (storage_) storage_->request_stop();
  if (cluster_started_) co_await cluster_->stop();
  log_debug("stopping: storage");
  if (storage_) co_await storage_->stop();
  if (request_log_) co_await request_log_->objects().finish();
  if (witness_) co_await witness_->stop();
  log_debug("stopping: gossip");
  gossip_.stop();
  log_debug("stopping: peers");
  if (peers_started_) co_await peers_->stop();
  log_debug("stopping: metadata");
  co_await local_.close();
}

}  // namespace covey
