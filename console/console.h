// Console: everything that answers on the console's port.
//
//   /                 the page (a signed request is S3's ListBuckets)
//   /-/sso            the same page; a provider of single sign-on leads back here
//   /-/console/FILE   its styles and scripts
//   /-/preview        the page inside a preview's frame
//   /-/api/NAME       administration
//   /-/zip/TICKET     several objects as one download
//   anything else     S3, STS and IAM; no bucket can be called "-"
#pragma once

#include "console/console_api.h"

namespace covey {

class Console final : public HttpHandler {
 public:
  // Everything outlives it. `s3`: `gateway` behind the guards of the S3 port.
  Console(Gateway& gateway, HttpHandler& s3, Admin& admin, Peers& peers, std::string node)
      : s3_(s3),
        zips_(gateway.runtime().clock, s3, admin, peers),
        api_(gateway, admin, zips_, std::move(node)) {}

  Task<HttpResponse> handle(HttpRequest& request) override;
  HttpResponse refuse(HttpRequest& request, int status, std::string_view why) override;

 private:
  HttpHandler& s3_;
  ZipDownloads zips_;
  ConsoleApi api_;
};

}  // namespace covey
