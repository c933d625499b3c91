#include "admin/admin.h"

#include <fmt/format.h>

#include <algorithm>

#include "admin/audit.h"
#include "admin/quotas.h"
#include "admin/reply.h"

namespace covey {
namespace {

Task<Result<std::string>> read_body(HttpRequest& request) {
  std::string body;
  for (;;) {
    CO_TRY(Blob piece, co_await request.body->next(kAdminBodyBytesMax));
    if (piece.empty()) co_return body;
    if (body.size() + piece.size() > kAdminBodyBytesMax)
      co_return fail(ErrorCode::kInvalid, "the request is larger than 64 KiB");
    body.append(piece.view());
  }
}

// "/v1/buckets/photos/grants" -> {"v1", "buckets", "photos", "grants"}
std::vector<std::string> split_path(std::string_view target) {
  target = target.substr(0, target.find('?'));
  std::vector<std::string> parts;
  while (!target.empty() && parts.size() < 8) {
    target.remove_prefix(target.front() == '/' ? 1 : 0);
    size_t end = std::min(target.find('/'), target.size());
    if (end > 0) parts.emplace_back(target.substr(0, end));
    target.remove_prefix(end);
  }
  parts.resize(std::max<size_t>(parts.size(), 4));
  return parts;
}

// What requests get before this node serves S3.
constexpr std::string_view kAtOnce = "";  // their answer
constexpr std::string_view kNoS3 = "S3 has not started yet";
constexpr std::string_view kNoKeys = "the store of keys has not started yet; try again in a moment";
constexpr std::string_view kNoObjects =
    "the object store has not started yet; try again in a moment";

}  // namespace

// The first row that fits answers.
struct Admin::Route {
  std::string_view name;    // /v1/NAME
  std::string_view method;  // empty: any
  std::string_view before;  // this node serves S3: kAtOnce and the others
  Task<HttpResponse> (*answer)(Admin& on, AdminCall& a);
};

const Admin::Route Admin::kRoutes[] = {
    {"status", "GET", kAtOnce, [](Admin& on, AdminCall&) { return on.status_.show(); }},
    {"snapshots", "", kAtOnce,
     [](Admin& on, AdminCall& a) { return on.upkeep_.snapshots(a.method); }},
    {"repair", "", kAtOnce,
     [](Admin& on, AdminCall& a) { return on.upkeep_.repair(a.method, a.first); }},
    {"jobs", "GET", kAtOnce, [](Admin& on, AdminCall&) { return on.upkeep_.jobs(); }},
    {"layout", "", kAtOnce,
     [](Admin& on, AdminCall& a) { return on.layout_.layout(a.method, a.first, a.wish); }},
    {"nodes", "", kAtOnce,
     [](Admin& on, AdminCall& a) { return on.layout_.nodes(a.method, a.first, a.second); }},
    {"invite", "", kAtOnce,
     [](Admin& on, AdminCall& a) { return on.secret_.invite(a.method, a.wish); }},
    {"secret", "", kAtOnce,
     [](Admin& on, AdminCall& a) { return on.secret_.secret(a.method, a.wish); }},
    {"box", "GET", kAtOnce, [](Admin& on, AdminCall&) { return on.box_.show(); }},
    {"join", "POST", kAtOnce, [](Admin& on, AdminCall& a) { return on.box_.join(a.wish); }},
    {"reload", "POST", kAtOnce, [](Admin& on, AdminCall&) { return on.box_.reload(); }},
    {"doctor", "GET", kAtOnce, [](Admin& on, AdminCall&) { return on.box_.examine(); }},
    {"trace", "", kAtOnce, [](Admin& on, AdminCall& a) { return on.trace_.ask(a.first, a.wish); }},
    {"who", "", kAtOnce, [](Admin& on, AdminCall& a) { return on.trace_.ask(a.first, a.wish); }},
    {"traces", "GET", kAtOnce, [](Admin& on, AdminCall& a) { return on.trace_.traces(a.wish); }},
    {"activity", "GET", kAtOnce,
     [](Admin& on, AdminCall& a) { return on.trace_.activity(text_of(a.wish, "node")); }},
    {"keys", "", kNoKeys,
     [](Admin& on, AdminCall& a) { return on.store_->users.keys(a.method, a.first, a.wish); }},
    {"users", "", kNoS3,
     [](Admin& on, AdminCall& a) { return on.store_->users.users(a.method, a.wish); }},
    {"buckets", "", kNoObjects,
     [](Admin& on, AdminCall& a) {
       return on.store_->buckets.answer(a.method, a.first, a.second, a.wish);
     }},
    {"policies", "", kNoKeys,
     [](Admin& on, AdminCall& a) { return on.store_->policies.policies(a.method, a.wish); }},
    {"access", "GET", kNoObjects,
     [](Admin& on, AdminCall& a) { return on.store_->policies.explain(a.wish); }},
    {"kms", "", kNoKeys,
     [](Admin& on,
        AdminCall& a) { return on.store_->encryption.answer(a.method, a.first, a.wish); }},
    {"classes", "", kNoObjects,
     [](Admin& on, AdminCall& a) { return on.classes_.answer(a.method, a.first, a.wish); }},
};

Admin::Admin(AdminSources sources, std::vector<std::unique_ptr<Feature>> features)
    : clock_(sources.clock),
      topology_(sources.topology),
      name_(std::move(sources.name)),
      audit_(std::move(sources.audit)),
      view_(sources.clock, sources.peers, topology_, std::move(sources.nodes)),
      health_(clock_, topology_, view_, std::move(sources.retired)),
      numbers_(sources.clock, health_, std::move(sources.own)),
      activity_(clock_, std::move(sources.activity)),
      questions_(numbers_, activity_, std::move(sources.questions)),
      upkeep_(clock_, view_, sources.upkeep),
      metrics_(topology_, health_, numbers_, upkeep_, std::move(sources.metrics)),
      status_(clock_, sources.cpu, topology_, view_, health_, std::move(sources.status)),
      layout_(topology_, std::move(sources.layout)),
      secret_(std::move(sources.secret)),
      box_(std::move(sources.box)),
      trace_(clock_, sources.peers, view_),
      classes_(clock_, topology_, sources.classes),
      features_(std::move(features)) {}

Admin::StoreApis::StoreApis(const Clock& clock, const Topology& topology, const ServedStore& store)
    : names(store.accounts.users(), store.accounts.iam()),
      users(clock, names,
            {store.accounts.users(), store.accounts.policies(), store.objects, store.sizes,
             store.quotas}),
      buckets(clock, names,
              {store.objects, store.accounts.users(), store.sizes, store.conflicts, topology,
               store.region, store.closed_buckets}),
      policies(clock, names,
               {store.accounts.policies(), store.accounts.users(), store.objects, topology}),
      encryption(clock, {store.accounts.encryption(), store.rewrapper, store.objects,
                         store.accounts.users(), topology}) {}

void Admin::serve(const ServedStore& store) {
  store_ = std::make_unique<StoreApis>(clock_, topology_, store);
  for (const auto& feature : features_)
    feature->serve({clock_, topology_, health_, store_->names, store.accounts,
                    store.objects.buckets(), store.region, store.closed_buckets});
  health_.serve(store.sizes);
  numbers_.serve(store.losses, [this, store] {
    std::vector<Problem> all = quota_problems(store.sizes, store.quotas, store.accounts.users());
    for (const auto& feature : features_)
      for (Problem& one : feature->problems(name_, clock_.wall_now()))
        all.push_back(std::move(one));
    return all;
  });
  activity_.serve(store.requests);
  metrics_.serve(store.sizes, store.levels, store.requests, features_);
  status_.serve(features_);
}

Task<Status> Admin::look() {
  activity_.sample();
  Status looked = co_await health_.look();
  if (!store_) co_return looked;
  for (const auto& feature : features_) co_await feature->look();
  co_return looked;
}

HttpResponse Admin::refuse(HttpRequest&, int status, std::string_view why) {
  HttpResponse response = reply(status, Json{{"error", "invalid"}, {"message", std::string(why)}});
  response.close = true;
  return response;
}

Task<HttpResponse> Admin::handle(HttpRequest& request) {
  std::vector<std::string> path = split_path(request.target);
  if (path[0] == "metrics") co_return metrics_.answer(clock_.wall_now());
  if (path[0] == "health") co_return health(path[1], true);
  auto body = co_await read_body(request);
  co_return co_await answer(request, std::move(body));
}

Task<HttpResponse> Admin::answer(const HttpRequest& request, Result<std::string> body) {
  const std::string sent = body ? *body : std::string();
  HttpResponse done = co_await dispatch(request.method, request.target, std::move(body));
  audit(request, sent, done);
  co_return done;
}

void Admin::audit(const HttpRequest& request, std::string_view body, const HttpResponse& response) {
  if (is_act(request.method, request.target))
    audit_(audit_line(request, body, response, clock_.wall_now(), name_));
}

Task<HttpResponse> Admin::dispatch(std::string method, std::string target,
                                   Result<std::string> body) {
  if (!body) co_return error_reply(body.error());
  std::vector<std::string> path = split_path(target);
  AdminCall call{method, std::move(path[2]), std::move(path[3]), parse_json(*body)};
  auto fits = [&](const auto& route) {
    return path[0] == "v1" && path[1] == route.name &&
           (route.method.empty() || method == route.method);
  };
  for (const Route& route : kRoutes) {
    if (!fits(route)) continue;
    if (!route.before.empty() && !store_)
      co_return error_reply(ErrorCode::kUnavailable, std::string(route.before));
    co_return co_await route.answer(*this, call);
  }
  for (const auto& feature : features_)
    for (const Feature::Route& route : feature->routes()) {
      if (!fits(route)) continue;
      if (!store_) co_return error_reply(ErrorCode::kUnavailable, std::string(kNoObjects));
      co_return co_await route.answer(call);
    }
  co_return error_reply(ErrorCode::kNotFound,
                        fmt::format("the admin API has no {} {}", method, target));
}

Task<HttpResponse> Admin::Public::handle(HttpRequest& request) {
  std::vector<std::string> path = split_path(request.target);
  if (path[0] == "metrics") co_return admin_.metrics_.answer(admin_.clock_.wall_now());
  if (path[0] == "health") co_return admin_.health(path[1], true);
  co_return error_reply(ErrorCode::kNotFound,
                        "only /metrics and /health answer here; use the covey command");
}

}  // namespace covey
