// The S3 API: everything between an HTTP request and the object store.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "base/async/runtime.h"
#include "s3gw/auth/auth.h"
#include "s3gw/auth/hash_queue.h"
#include "s3gw/http/http.h"
#include "s3gw/ops/request_counters.h"
#include "s3gw/ops/request_record.h"
#include "store/objects/objects.h"
#include "store/objects/users/accounts.h"
#include "store/objects/users/users.h"

namespace covey {

struct Call;
struct XmlNode;

// AWS's other services that are asked for under "/", as a form: STS and IAM (s3gw/iam).
class ServiceApi {
 public:
  virtual ~ServiceApi() = default;
  // Says in `call` who asks, and for which operation.
  virtual Task<Result<HttpResponse>> serve(Call& call) = 0;
  // They have error documents of their own.
  virtual HttpResponse refuse(Call& call, const Error& error) = 0;
};

// The events of buckets (features/events/s3). As a ServiceApi it is SQS. For the other functions
// the gateway has checked the sender's rights, and the arguments outlive the task.
class EventApi : public ServiceApi {
 public:
  virtual Task<Result<HttpResponse>> get_rules(Call& call) = 0;
  // `document`: a <NotificationConfiguration>.
  virtual Task<Result<HttpResponse>> put_rules(Call& call, const XmlNode& document) = 0;
  // To the addressed bucket, or to all.
  virtual Task<Result<HttpResponse>> listen(Call& call) = 0;
};

// The links of buckets to other stores (features/replication/s3). The arguments outlive the tasks.
class LinkApi {
 public:
  virtual ~LinkApi() = default;
  // For these the gateway has checked the sender's rights.
  virtual Task<Result<HttpResponse>> get_rules(Call& call) = 0;
  // `document`: a <ReplicationConfiguration>.
  virtual Task<Result<HttpResponse>> put_rules(Call& call, const XmlNode& document) = 0;
  virtual Task<Result<HttpResponse>> delete_rules(Call& call) = 0;
  // Whether the addressed bucket may suspend its versions.
  virtual Task<Status> check_suspension(Call& call) = 0;
  // The value of x-amz-replication-status; empty: none.
  virtual Task<std::string_view> status_of(Call& call, const ObjectInfo& object) = 0;

  // These check the rights themselves: POST /BUCKET?covey-link, and POST /?covey-home.
  virtual Task<Result<HttpResponse>> receive_objects(Call& call) = 0;
  virtual Task<Result<HttpResponse>> receive_users(Call& call) = 0;
};

// MinIO's admin API (features/mc_admin). It checks permissions itself.
class MinioAdminApi {
 public:
  virtual ~MinioAdminApi() = default;
  // `operation` is the path after the API's version: "add-user". nullopt: it is not implemented.
  virtual Task<Result<std::optional<HttpResponse>>> serve(Call& call, std::string operation) = 0;
};

struct GatewaySettings {
  std::string region = "us-east-1";
  bool any_region = false;  // signatures and new buckets may name another one
  // Host names of virtual-host style: "s3.example.org" makes "photos.s3.example.org" bucket photos.
  std::vector<std::string> domains;
  // Every call to the store that carries no body ends within this; 503 on the minority side comes
  // within 5 s.
  Duration call_timeout = std::chrono::seconds(4);
  // Transfers are bounded by their own progress (the store gives each step call_timeout, the HTTP
  // server a minimum rate), not by their length.
  Duration transfer_timeout = std::chrono::hours(24);
  // Answers GET and HEAD of /-/health ("") and of /-/health/WHAT, unsigned: no bucket can be called
  // so. Null: nothing does.
  std::function<Task<HttpResponse>(std::string what)> health;
  uint16_t console_port = 0;  // on the addresses of S3, for browsers; 0: there is none
  // New buckets take no ACL, and nothing in them can be made public, until their owner says so.
  bool closed_buckets = false;
  bool ignore_acls = false;               // as the setting
  bool any_role = false;                  // likewise
  std::vector<std::string> cors_origins;  // likewise
  bool encrypts_always = false;           // objects are encrypted also where nobody asks for it
  // Both outlive the gateway. Null: there are no policies, sessions, roles or other services.
  Accounts* accounts = nullptr;
  ServiceApi* services = nullptr;
  EventApi* events = nullptr;  // outlives the answers under way; null: there are no events
  LinkApi* links = nullptr;    // likewise
  MinioAdminApi* minio_admin = nullptr;  // likewise
  // A PutObject whose body is a tar archive. It checks permissions itself. May be null.
  std::function<Task<Result<HttpResponse>>(Call&)> extract_archive;
  // As Imports::wait_until_open. Null: a bucket that is closed for an import is refused at once.
  std::function<Task<Result<BucketRef>>(BucketRef)> wait_until_open;
  // The cluster's (docs/internals/adr/0012-levels.md). Null: the highest that this release knows.
  std::function<uint32_t()> level;
  // Is told of every request; outlives the answers under way. Null: nobody is.
  RequestWatcher* watcher = nullptr;
};

// Lives on one loop; several gateways (one per loop) may share store and users when those allow it.
class Gateway : public HttpHandler {
 public:
  Gateway(Runtime runtime, ObjectStore& store, Users& users, GatewaySettings settings)
      : runtime_(runtime), store_(store), users_(users), settings_(std::move(settings)) {}

  Task<HttpResponse> handle(HttpRequest& request) override;
  HttpResponse refuse(HttpRequest& request, int status, std::string_view why) override;

  void set_console_port(uint16_t port) { settings_.console_port = port; }

  Runtime& runtime() { return runtime_; }
  HashQueues& hashing() { return hashing_; }
  ObjectStore& store() { return store_; }
  Users& users() { return users_; }
  const Iam* iam() const { return settings_.accounts ? &settings_.accounts->iam() : nullptr; }
  const GatewaySettings& settings() const { return settings_; }
  const RequestCounters& counters() const { return counters_; }

 private:
  void mark_if_stale(const Call& call, HttpResponse& reply);
  void log_failure(const Call& call, const Error& error);
  // Has the answer counted, and told to the watcher if it wants to hear of it. `error`: null when
  // it went well. The last use of `call`.
  void report_on(Call& call, const Error* error, HttpResponse& reply);

  Runtime runtime_;
  HashQueues hashing_{runtime_.cpu, runtime_.clock};
  ObjectStore& store_;
  Users& users_;
  GatewaySettings settings_;
  RequestCounters counters_;
  TimePoint next_failure_log_;
  uint64_t failures_not_logged_ = 0;
};

}  // namespace covey
