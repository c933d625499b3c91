// Server: one node. start() builds it from the bottom up, stop() takes it down from the top.
#pragma once

#include <memory>
#include <optional>

#include "admin/activity.h"
#include "admin/admin.h"
#include "admin/bootstrapper.h"
#include "admin/failing_jobs.h"
#include "admin/network_api.h"
#include "admin/own_numbers.h"
#include "admin/user_names.h"
#include "base/async/runtime.h"
#include "box/disk_watch.h"
#include "box/node_folders.h"
#include "cluster/amnesia/witness.h"
#include "cluster/layout/cluster.h"
#include "cluster/layout/ready_gate.h"
#include "cluster/members/gossip_thread.h"
#include "cluster/members/known_nodes.h"
#include "cluster/members/own_meta.h"
#include "cluster/secrets/invitations.h"
#include "cluster/secrets/secret_inquiry.h"
#include "config/config.h"
#include "config/live_config.h"
#include "logs/request_log.h"
#include "node/cluster_secrets.h"
#include "node/console_endpoint.h"
#include "node/ending.h"
#include "node/local_metadata.h"
#include "node/read_only_mode.h"
#include "node/s3_endpoint.h"
#include "node/storage.h"
#include "peer/grpc/grpc_peers.h"
#include "remote/kms/external_keys.h"
#include "s3gw/http/server.h"

namespace covey {

inline constexpr Duration kDrainWithin = std::chrono::seconds(10);

class Server {
 public:
  // Everything outlives it. `bootstrap` may be null.
  Server(Config config, const Bootstrap* bootstrap, UvLoop& loop, Pool& cpu, Disk& disk, Rng& rng);
  ~Server();

  // Completes when the node answers commands; it serves S3 once it has a
  // layout. After an error only stop() may follow.
  Task<Status> start();
  // Lets requests under way finish for a while, then ends everything. Idempotent.
  Task<void> stop();
  // As LiveConfig::reload().
  Result<Reloaded> reload() { return settings_.reload(); }
  // After stop(): why the node ended, and what is to be done before it starts again.
  const Ending& ending() const { return ending_; }
  // After a start() that failed, and stop(): this node's metadata is damaged (says how).
  const std::optional<std::string>& damaged() const { return local_.damaged(); }

 private:
  // start() calls these in this order.
  Status open_peers();
  Status start_gossip();
  void open_cluster();
  Task<Status> open_storage();
  void open_admin();
  Status start_admin();
  // Serves S3 as soon as this node has a layout.
  Task<void> serve_when_ready();
  Task<void> wait_for_peers();
  void open_s3();
  Task<Status> bootstrap_store();
  Status serve_s3();

  // What the parts ask of each other.
  void look_who_votes();
  Task<void> answer_fallback(NodeId node, uint32_t sequence);
  void use_settings(const Config& before);  // whoever copied a setting takes it anew
  std::vector<Problem> problems() const;
  void tell_metrics(MetricText& out);

  Job space_job();
  Task<Status> measure_space();
  Job health_job();
  Task<Status> look();

  LiveConfig settings_;
  const Config& config_;  // of settings_
  const Bootstrap* bootstrap_;
  SupervisorLink* supervisor_;  // null unless this node is a disk of a set
  UvLoop& loop_;
  ClusterClock clock_;
  Runtime runtime_;
  SecretRing secrets_;
  TimePoint started_;
  Ending ending_;
  NodeFolders folders_;
  LocalMetadata local_;
  OwnMeta own_meta_;

  // In the order of their making; destroyed the other way round.
  Jobs jobs_;
  FailingJobs failing_jobs_;
  Jobs::Running* others_job_ = nullptr;  // woken when gossip or the layout shows something new
  Jobs::Running* health_job_ = nullptr;  // woken when gossip does
  std::unique_ptr<DiskWatch> disks_;
  std::unique_ptr<GrpcPeers> peers_;
  std::unique_ptr<Witness> witness_;  // what everybody calls others through
  GossipThread gossip_;
  std::unique_ptr<KnownNodes> known_;
  std::unique_ptr<GossipMembership> membership_;
  std::unique_ptr<Cluster> cluster_;
  std::unique_ptr<SecretInquiry> secret_inquiry_;
  std::unique_ptr<Invitations> invitations_;
  std::unique_ptr<ExternalKeys> external_keys_;
  std::unique_ptr<Storage> storage_;
  std::unique_ptr<ReadOnlyMode> read_only_;
  std::unique_ptr<ClusterSecrets> cluster_secrets_;
  std::unique_ptr<ReadyGate> register_gate_, control_gate_, block_gate_, merged_gate_;
  std::optional<UserNames> user_names_;
  std::unique_ptr<Admin> admin_;
  NetworkApi* network_ = nullptr;  // of admin_
  std::optional<OwnNumbers> numbers_;
  std::optional<Activity> activity_;
  std::unique_ptr<Admin::Public> public_admin_;
  std::unique_ptr<AuditLog> audit_log_;
  std::unique_ptr<RequestLog> request_log_;
  std::unique_ptr<BucketLogs> bucket_logs_;
  std::unique_ptr<S3Endpoint> s3_;
  Bootstrap later_disk_;  // bootstrap_ of a disk that is not the first to serve
  std::optional<Bootstrapper> bootstrapper_;
  std::unique_ptr<ConsoleEndpoint> console_;
  std::unique_ptr<HttpServer> admin_http_, metrics_http_;
  Scope scope_;
  bool peers_started_ = false, cluster_started_ = false, has_founded_ = false;
};

}  // namespace covey
