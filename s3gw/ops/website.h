// Static websites: a bucket's objects for browsers, on a host name of their own. Nothing is signed
// there; objects are read as anybody may read them, and errors are pages.
// Source: AWS, "Hosting a static website using Amazon S3", S3 user guide.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "s3gw/ops/call.h"
#include "s3gw/ops/setting_put.h"
#include "s3gw/xml/xml.h"

namespace covey {

struct WebsiteRedirect {
  std::string protocol, host;  // empty: as in the request
  int status = 301;
  std::optional<std::string> key_prefix;  // in place of the condition's
  std::optional<std::string> key;
};
struct WebsiteRule {
  std::string prefix;
  int error = 0;  // 0: whatever became of the request
  WebsiteRedirect redirect;
};
struct Website {
  std::optional<WebsiteRedirect> all;  // else:
  std::string index, error;            // the latter may be empty
  std::vector<WebsiteRule> rules;
};
// Errors: as AWS answers a PUT of it.
Result<Website> read_website(SettingPut& put, const XmlNode& document);

// The setting ?website (settings.cpp).
Result<std::optional<std::string>> parse_website(SettingPut& put, const XmlNode& root);

// The bucket whose website a Host header names: "b.s3-website.s3.example.org"; empty: none.
std::string website_of_host(std::string_view host, const GatewaySettings& settings);
// Answers a request to that host. REQUIRES: the bucket's name stands in `call`.
Task<HttpResponse> serve_website(Call& call);

}  // namespace covey
