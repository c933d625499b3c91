#include "s3gw/ops/website.h"

#include <fmt/format.h>

#include "base/core/limits.h"
#include "s3gw/http/response.h"
#include "s3gw/ops/fields.h"
#include "s3gw/ops/reply.h"
#include "s3gw/ops/text.h"
#include "s3gw/xml/shape.h"

namespace covey {

static constexpr size_t kRoutingRulesMax = 50;
static constexpr std::string_view kWebsiteLabel = ".s3-website.";

// ---- the configuration

static std::optional<std::string> text_in(const XmlNode& node, std::string_view name) {
  const XmlNode* child = node.child(name);
  return child ? std::optional(child->text) : std::nullopt;
}

static Result<WebsiteRedirect> read_redirect(const XmlNode& node) {
  WebsiteRedirect redirect;
  redirect.protocol = node.value("Protocol");
  redirect.host = node.value("HostName");
  if (!redirect.protocol.empty() && redirect.protocol != "http" && redirect.protocol != "https")
    return s3_error(S3Code::kInvalidRequest,
                    "Invalid protocol, protocol can be http or https. If not defined the protocol "
                    "will be selected automatically.");
  if (std::string_view code = node.value("HttpRedirectCode"); !code.empty()) {
    auto status = parse_number(code);
    if (!status || *status < 301 || *status > 399)
      return s3_error(S3Code::kInvalidRequest,
                      "The provided HTTP redirect code (" + std::string(code) +
                          ") is not valid. Valid codes are 3XX except 300.");
    redirect.status = static_cast<int>(*status);
  }
  redirect.key_prefix = text_in(node, "ReplaceKeyPrefixWith");
  redirect.key = text_in(node, "ReplaceKeyWith");
  if (redirect.key_prefix && redirect.key)
    return malformed_xml("You can only define ReplaceKeyPrefix or ReplaceKey but not both.");
  return redirect;
}

static Result<WebsiteRule> read_routing_rule(const XmlNode& node) {
  WebsiteRule rule;
  const XmlNode* redirect = node.child("Redirect");
  if (node.name != "RoutingRule" || !redirect || redirect->children.empty())
    return malformed_xml("Each RoutingRule must contain a Redirect.");
  TRY(rule.redirect, read_redirect(*redirect));
  const XmlNode* condition = node.child("Condition");
  if (!condition) return rule;
  rule.prefix = text_in(*condition, "KeyPrefixEquals").value_or("");
  std::string_view code = condition->value("HttpErrorCodeReturnedEquals");
  if (code.empty()) return rule;
  auto error = parse_number(code);
  if (!error || *error < 400 || *error > 599)
    return s3_error(S3Code::kInvalidRequest, "The provided HTTP error code (" + std::string(code) +
                                                 ") is not valid. Valid codes are 4XX or 5XX.");
  rule.error = static_cast<int>(*error);
  return rule;
}

Result<Website> read_website(SettingPut& put, const XmlNode& root) {
  Website site;
  TRY_STATUS(check_shape(root, "WebsiteConfiguration(*)"));
  const XmlNode *all = root.child("RedirectAllRequestsTo"), *index = root.child("IndexDocument"),
                *error = root.child("ErrorDocument"), *rules = root.child("RoutingRules");
  if (all) {
    if (index || error || rules)
      return malformed_xml(
          "RedirectAllRequestsTo cannot be provided in conjunction with other Routing "
          "Rules.");
    TRY(site.all, read_redirect(*all));
    if (site.all->host.empty())
      return malformed_xml("RedirectAllRequestsTo must contain a HostName.");
    return site;
  }
  if (!index)
    return put.bad_argument(
        "A value for IndexDocument Suffix must be provided if "
        "RedirectAllRequestsTo is empty",
        "IndexDocument", "null");
  site.index = index->value("Suffix");
  if (site.index.empty() || site.index.find('/') != std::string::npos)
    return put.bad_argument("The IndexDocument Suffix is not well formed", "IndexDocument",
                            site.index);
  if (error) {
    site.error = error->value("Key");
    if (site.error.empty()) return malformed_xml("ErrorDocument must contain a Key.");
  }
  if (!rules) return site;
  for (const XmlNode& node : rules->children) {
    TRY(WebsiteRule rule, read_routing_rule(node));
    site.rules.push_back(std::move(rule));
  }
  if (site.rules.size() > kRoutingRulesMax)
    return s3_error(S3Code::kInvalidRequest,
                    fmt::format("{} routing rules provided, the number of routing rules in a "
                                "website configuration is limited to {}.",
                                site.rules.size(), kRoutingRulesMax));
  return site;
}

static void write_redirect(XmlWriter& xml, std::string_view name, const WebsiteRedirect& redirect) {
  xml.open(name);
  if (!redirect.host.empty()) xml.element("HostName", redirect.host);
  if (!redirect.protocol.empty()) xml.element("Protocol", redirect.protocol);
  if (redirect.status != 301)
    xml.element("HttpRedirectCode", static_cast<uint64_t>(redirect.status));
  if (redirect.key_prefix) xml.element("ReplaceKeyPrefixWith", *redirect.key_prefix);
  if (redirect.key) xml.element("ReplaceKeyWith", *redirect.key);
  xml.close(name);
}

static void write_routing_rule(XmlWriter& xml, const WebsiteRule& rule) {
  xml.open("RoutingRule");
  if (!rule.prefix.empty() || rule.error != 0) {
    xml.open("Condition");
    if (!rule.prefix.empty()) xml.element("KeyPrefixEquals", rule.prefix);
    if (rule.error != 0)
      xml.element("HttpErrorCodeReturnedEquals", static_cast<uint64_t>(rule.error));
    xml.close("Condition");
  }
  write_redirect(xml, "Redirect", rule.redirect);
  xml.close("RoutingRule");
}

Result<std::optional<std::string>> parse_website(SettingPut& put, const XmlNode& root) {
  TRY(Website site, read_website(put, root));
  XmlWriter xml("WebsiteConfiguration");
  if (site.all) write_redirect(xml, "RedirectAllRequestsTo", *site.all);
  if (!site.index.empty()) {
    xml.open("IndexDocument");
    xml.element("Suffix", site.index);
    xml.close("IndexDocument");
  }
  if (!site.error.empty()) {
    xml.open("ErrorDocument");
    xml.element("Key", site.error);
    xml.close("ErrorDocument");
  }
  if (!site.rules.empty()) {
    xml.open("RoutingRules");
    for (const WebsiteRule& rule : site.rules) write_routing_rule(xml, rule);
    xml.close("RoutingRules");
  }
  return std::optional(xml.take());
}

// ---- serving it

std::string website_of_host(std::string_view host, const GatewaySettings& settings) {
  std::string name = lower(host.substr(0, host.rfind(':')));
  for (const std::string& domain : settings.domains) {
    const std::string suffix = std::string(kWebsiteLabel) + lower(domain);
    if (name.size() > suffix.size() && name.ends_with(suffix))
      return name.substr(0, name.size() - suffix.size());
  }
  return {};
}

static HttpResponse lead(Call& call, const WebsiteRedirect& to, std::string_view prefix,
                         std::string key) {
  if (to.key) key = *to.key;
  if (to.key_prefix) key = *to.key_prefix + key.substr(prefix.size());
  std::string url = to.protocol.empty() ? (call.http.tls ? "https" : "http") : to.protocol;
  url += "://" + (to.host.empty() ? call.header_or_empty("host") : to.host) + "/";
  append_url_encoded(url, key);
  HttpResponse reply = empty_reply(to.status);
  reply.set("Location", std::move(url));
  return reply;
}

// The object as anybody may read it.
static ReplyTask read_website_page(Call& call, std::string key) {
  call.key = std::move(key);
  CO_TRY_STATUS(co_await authorize(call));
  CO_TRY(HttpResponse page, co_await get_object(call));
  for (auto& [name, value] : page.headers) {
    if (name != "x-amz-website-redirect-location") continue;
    HttpResponse moved = empty_reply(301);
    moved.set("Location", value);
    co_return moved;
  }
  co_return page;
}

static HttpResponse error_page(Call& call, const Error& error, S3Code code) {
  const S3CodeRow& row = describe(code);
  std::string text;
  auto item = [&text](std::string_view name, std::string_view value) {
    text.append("<li>").append(name).append(": ");
    append_xml_escaped(text, value);
    text.append("</li>\n");
  };
  const std::string title = fmt::format("{} {}", row.status, reason_phrase(row.status));
  text =
      fmt::format("<html>\n<head><title>{0}</title></head>\n<body>\n<h1>{0}</h1>\n<ul>\n", title);
  item("Code", row.name);
  item("Message", client_message(error, code));
  if (row.status == 404) item("Key", call.key);
  item("RequestId", call.request_id);
  text += "</ul>\n</body>\n</html>\n";
  HttpResponse reply = empty_reply(row.status);
  reply.set("Content-Type", "text/html; charset=utf-8");
  reply.body = Blob::own(std::move(text));
  return reply;
}

// What stands in place of a page that could not be read.
static Task<HttpResponse> answer_failure(Call& call, const Website& site, std::string key,
                                         Error error) {
  const S3Code code = answer_of(error, is_conditional(call));
  const int status = describe(code).status;
  if (status == 304) co_return error_reply(call, error);
  for (const WebsiteRule& rule : site.rules)
    if (rule.error == status && key.starts_with(rule.prefix))
      co_return lead(call, rule.redirect, rule.prefix, std::move(key));
  HttpResponse plain = error_page(call, error, code);
  if (site.error.empty() || status < 400 || status >= 500) co_return plain;
  auto page = co_await read_website_page(call, site.error);
  if (!page) co_return plain;
  page->status = status;
  co_return std::move(*page);
}

static ReplyTask serve(Call& call, const Website& site, const std::string& path) {
  std::string key = path;
  if (key.empty() || key.ends_with('/')) key += site.index;
  for (const WebsiteRule& rule : site.rules)
    if (rule.error == 0 && key.starts_with(rule.prefix))
      co_return lead(call, rule.redirect, rule.prefix, std::move(key));
  auto page = co_await read_website_page(call, key);
  if (page || path.empty() || path.ends_with('/')) co_return page;
  // A folder without its slash.
  const Error error = page.error();
  auto index = co_await read_website_page(call, path + "/" + site.index);
  call.key = path;
  if (!index) co_return std::unexpected<Error>(error);
  HttpResponse folder = empty_reply(302);
  std::string location = "/";
  append_url_encoded(location, path);
  folder.set("Location", location + "/");
  co_return folder;
}

static Task<HttpResponse> serve_state(Call& call, const BucketState& bucket, std::string path) {
  auto kept = bucket.settings.find("website");
  if (kept == bucket.settings.end()) {
    const Error none = s3_error(S3Code::kNoSuchWebsiteConfiguration).error();
    co_return error_page(call, none, S3Code::kNoSuchWebsiteConfiguration);
  }
  auto document = parse_xml(kept->second);
  SettingPut put{bucket};
  Result<Website> site =
      document ? read_website(put, *document) : std::unexpected<Error>(document.error());
  if (!site) co_return error_page(call, site.error(), S3Code::kInternalError);
  if (site->all) co_return lead(call, *site->all, "", std::move(path));
  auto page = co_await serve(call, *site, path);
  if (page) co_return std::move(*page);
  co_return co_await answer_failure(call, *site, std::move(path), std::move(page).error());
}

Task<HttpResponse> serve_website(Call& call) {
  const std::string& method = call.http.method;
  call.route = {"WebsiteGet", "GET", "", 0, 0, get_object};
  call.route.rights = rights_of(call.route.operation);
  call.route.action = call.route.rights.front().action;
  call.who = Authenticated();
  call.who.identity.anonymous = true;
  call.query.clear();
  call.asker = asker_of(call);
  std::string_view target = call.http.target;
  call.path = target.substr(0, target.find('?'));
  auto path =
      percent_decode(std::string_view(call.path).substr(call.path.starts_with("/") ? 1 : 0));
  std::optional<Error> refused;
  if (method != "GET" && method != "HEAD") refused = s3_error(S3Code::kMethodNotAllowed).error();
  if (!path) refused = s3_error(S3Code::kInvalidURI).error();
  if (refused) co_return error_page(call, *refused, answer_of(*refused, false));
  while (true) {
    auto bucket = co_await find_bucket(call, call.bucket_name);
    if (!bucket) co_return error_page(call, bucket.error(), answer_of(bucket.error(), false));
    call.judged_on_stale |= (*bucket)->stale;
    HttpResponse page = co_await serve_state(call, **bucket, *path);
    // Whoever reads objects hears of a newer state: the site may be another one by now.
    auto now = co_await find_bucket(call, call.bucket_name);
    if (!now || (*now)->generation == (*bucket)->generation) co_return page;
  }
}

}  // namespace covey
