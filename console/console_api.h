// ConsoleApi: /-/api/NAME. It checks the signature and the covey: action, then asks the admin API
// that the command line uses. proto/admin.proto says which calls it offers.
#pragma once

#include <string>

#include "admin/admin.h"
#include "console/zip_downloads.h"
#include "s3gw/ops/gateway.h"

namespace covey {

class ConsoleApi {
 public:
  // Everything outlives it. `node`: this node's name.
  ConsoleApi(Gateway& gateway, Admin& admin, ZipDownloads& zips, std::string node)
      : gateway_(gateway), admin_(admin), zips_(zips), node_(std::move(node)) {}

  Task<HttpResponse> answer(HttpRequest& request, std::string name);

 private:
  HttpResponse hello() const;
  Task<Result<HttpResponse>> sign_on(Call& call, const api::Route& route);
  Task<Result<HttpResponse>> answer_signed(Call& call, std::string name);
  Task<Result<HttpResponse>> administer(Call& call, const api::Route& route);
  Task<Result<HttpResponse>> prepare_zip(Call& call);
  Task<HttpResponse> usable_targets(const Call& call);
  HttpResponse session(const Call& call) const;

  Gateway& gateway_;
  Admin& admin_;
  ZipDownloads& zips_;
  const std::string node_;
};

}  // namespace covey
