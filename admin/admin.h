// Admin: the admin API, JSON over HTTP. Commands reach it through a Unix socket in the metadata
// folder (mode 0600: root or the same user), so nothing is open by default. /metrics and /health
// also answer on the admin port when one is configured. The console passes signed requests on to
// answer().
//
// Each group of requests has a class of its own, which names what it uses. The table in admin.cpp
// says which request goes where. Features bring their own routes (feature.h).
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "admin/box_api.h"
#include "admin/buckets_api.h"
#include "admin/classes_api.h"
#include "admin/encryption_api.h"
#include "admin/layout_api.h"
#include "admin/metrics.h"
#include "admin/peer_questions.h"
#include "admin/policies_api.h"
#include "admin/secret_api.h"
#include "admin/status_api.h"
#include "admin/trace_api.h"
#include "admin/users_api.h"

namespace covey {

inline constexpr size_t kAdminBodyBytesMax = 64 * 1024;

// What is there from the start, and what each group gets of the node.
struct AdminSources {
  ClusterClock& clock;
  Pool& cpu;
  Peers& peers;
  const Topology& topology;
  StorageClasses& classes;
  std::function<std::vector<NodeView>()> nodes;   // what gossip knows
  std::function<std::string()> retired;           // why this node serves nothing any more
  std::function<void(MetricText&)> metrics;       // adds what is not known here
  std::string name;                               // this node's
  std::function<void(const std::string&)> audit;  // takes a line of the audit log
  OwnNumbers::Sources own;
  UpkeepApi::Sources upkeep;
  StatusApi::Sources status;
  LayoutApi::Sources layout;
  SecretApi::Sources secret;
  BoxApi::Sources box;
  PeerQuestions::Sources questions;
  Activity::Sources activity;
};

// What is there once this node serves S3.
struct ServedStore {
  ObjectStore& objects;
  Accounts& accounts;
  Rewrapper& rewrapper;
  SizeBook& sizes;
  Quotas& quotas;
  const ConflictLog& conflicts;
  const Losses& losses;
  std::function<Levels()> levels;
  const RequestCounters& requests;
  std::string region;
  bool closed_buckets = false;  // how new ones begin: GatewaySettings
};

class Admin final : public HttpHandler {
 public:
  // Everything outlives it.
  Admin(AdminSources sources, std::vector<std::unique_ptr<Feature>> features);

  // This node serves S3 from now on. Until then requests that need the store get 503.
  void serve(const ServedStore& store);

  Task<HttpResponse> handle(HttpRequest& request) override;
  HttpResponse refuse(HttpRequest& request, int status, std::string_view why) override;
  // As handle(), for a request whose body was read. The sender may do everything.
  Task<HttpResponse> answer(const HttpRequest& request, Result<std::string> body);
  // Writes the request to the audit log, unless it is a question.
  void audit(const HttpRequest& request, std::string_view body, const HttpResponse& response);
  // For PeerService::kAdmin.
  PeerHandler& questions() { return questions_; }
  // As HealthWatch.
  HttpResponse health(std::string_view what, bool in_detail) const {
    return health_.answer(what, in_detail);
  }
  std::string info_for_mc() const { return health_.info_for_mc(); }
  HealthWatch::Verdict last_health() const { return health_.last(); }
  Task<Departure> departure_of(NodeId box) { return health_.departure_of(box); }
  Task<Status> look();

  // Only what may be open to others: /metrics and /health.
  class Public final : public HttpHandler {
   public:
    explicit Public(Admin& admin) : admin_(admin) {}
    Task<HttpResponse> handle(HttpRequest& request) override;
    HttpResponse refuse(HttpRequest& request, int status, std::string_view why) override {
      return admin_.refuse(request, status, why);
    }

   private:
    Admin& admin_;
  };

 private:
  struct Route;
  static const Route kRoutes[];
  // The groups that need the store.
  struct StoreApis {
    StoreApis(const Clock& clock, const Topology& topology, const ServedStore& store);
    UserNames names;
    UsersApi users;
    BucketsApi buckets;
    PoliciesApi policies;
    EncryptionApi encryption;
  };

  Task<HttpResponse> dispatch(std::string method, std::string target, Result<std::string> body);

  const Clock& clock_;
  const Topology& topology_;
  std::string name_;
  std::function<void(const std::string&)> audit_;
  ClusterView view_;
  HealthWatch health_;
  OwnNumbers numbers_;
  Activity activity_;
  PeerQuestions questions_;
  UpkeepApi upkeep_;
  Metrics metrics_;
  StatusApi status_;
  LayoutApi layout_;
  SecretApi secret_;
  BoxApi box_;
  TraceApi trace_;
  ClassesApi classes_;
  std::unique_ptr<StoreApis> store_;  // null until this node serves S3
  std::vector<std::unique_ptr<Feature>> features_;
};

}  // namespace covey
