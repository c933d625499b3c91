// Admin: the admin API, JSON over HTTP. Commands reach it through a Unix socket in the metadata
// folder (mode 0600: root or the same user), so nothing is open by default. /metrics and /health
// also answer on the admin port when one is configured. The console passes signed requests on to
// answer().
//
// proto/admin.proto declares the calls, and the parts in registry() answer them.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "admin/health_watch.h"
#include "admin/registry.h"
#include "logs/audit_log.h"

namespace covey {

inline constexpr size_t kAdminBodyBytesMax = 64 * 1024;

class Admin final : public HttpHandler {
 public:
  // Everything outlives it. `name`: this node's. `gossip`: as for ClusterView. `retired`: as for
  // HealthWatch.
  Admin(ClusterClock& clock, Peers& peers, const Topology& topology, AuditLog& audit_log,
        std::string name, std::function<std::vector<NodeView>()> gossip,
        std::function<std::string()> retired);

  AdminRegistry& registry() { return registry_; }
  ClusterView& view() { return view_; }
  HealthWatch& health() { return health_; }

  Task<HttpResponse> handle(HttpRequest& request) override;
  HttpResponse refuse(HttpRequest& request, int status, std::string_view why) override;
  // As handle(), for a request whose body was read. The sender may do everything.
  Task<HttpResponse> answer(const HttpRequest& request, Result<std::string> body);
  // Writes the request to the audit log, unless it is a question.
  void audit(const HttpRequest& request, std::string_view body, const HttpResponse& response);
  // Call it every few seconds.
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
  // nullopt: the request is neither for /metrics nor for /health.
  Task<std::optional<HttpResponse>> public_answer(const HttpRequest& request);
  Task<Result<std::string>> dispatch(const HttpRequest& request, Result<std::string> body);

  const Clock& clock_;
  AuditLog& audit_log_;
  std::string name_;
  ClusterView view_;
  HealthWatch health_;
  AdminRegistry registry_;
};

}  // namespace covey
