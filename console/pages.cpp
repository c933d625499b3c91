#include "console/pages.h"

#include <fmt/format.h>

#include <algorithm>

#include "admin/reply.h"
#include "console/embedded.h"
#include "logs/log_archive.h"
#include "s3gw/auth/auth.h"
#include "s3gw/ops/text.h"

namespace covey {
namespace {

// Trusted Types without any policy make the browser refuse innerHTML and its relatives.
constexpr std::string_view kOwnPolicy =
    "default-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; "
    "object-src 'none'; require-trusted-types-for 'script'; trusted-types 'none'";
constexpr std::string_view kSvg = "image/svg+xml";
constexpr std::string_view kShownTypes[] = {
    "image/png",       "image/jpeg", "image/gif", "image/webp", "image/avif",
    "image/bmp",       kSvg,         "video/mp4", "video/webm", "video/ogg",
    "video/quicktime", "audio/mpeg", "audio/mp4", "audio/ogg",  "audio/wav",
    "audio/x-wav",     "audio/flac", "audio/aac", "audio/webm", "application/pdf"};

void set_policy(HttpResponse& response, std::string_view policy) {
  response.set("Content-Security-Policy", std::string(policy));
  response.set("X-Content-Type-Options", "nosniff");
  response.set("Referrer-Policy", "no-referrer");
}

HttpResponse inert_error(ErrorCode code, std::string message) {
  HttpResponse response = error_reply(code, std::move(message));
  make_inert(response);
  return response;
}

std::string unpacked(const EmbeddedFile& file) {
  std::string plain;
  plain.reserve(file.plain_bytes);
  CHECK(gunzip(file.gzip, [&plain](std::string_view piece) { plain += piece; }));
  return plain;
}

std::string html_text(std::string_view text) {
  std::string out;
  for (const char c : text) {
    const bool special = c == '&' || c == '<' || c == '>' || c == '"';
    out += special ? fmt::format("&#{};", int{c}) : std::string(1, c);
  }
  return out;
}

// In a sandbox WebKit matches nothing with 'self', so the host is named, too. A policy cannot name
// an IPv6 address. Both schemes, since a proxy may speak TLS for the node.
std::string preview_policy(std::string_view host) {
  const bool is_name = is_word(host, ".-:");
  return fmt::format("sandbox; default-src 'self'{}; frame-ancestors 'self'",
                     is_name ? fmt::format(" http://{0} https://{0}", host) : "");
}

// Removes the header and returns its value. `name` is in lower case.
std::string take_header(HttpResponse& response, std::string_view name) {
  std::string value;
  std::erase_if(response.headers, [&](const auto& header) {
    if (lower(header.first) != name) return false;
    value = header.second;
    return true;
  });
  return value;
}

std::string shown_type(std::string_view stored) {
  std::string type = lower(trim(stored.substr(0, stored.find(';'))));
  if (std::find(std::begin(kShownTypes), std::end(kShownTypes), type) != std::end(kShownTypes))
    return type;
  const bool text = type.starts_with("text/") || type == "application/json";
  return text ? "text/plain; charset=utf-8" : "application/octet-stream";
}

}  // namespace

HttpResponse own_file(const HttpRequest& request, std::string_view name) {
  const auto files = embedded_files();
  const auto file = std::find_if(files.begin(), files.end(),
                                 [name](const EmbeddedFile& one) { return one.name == name; });
  if (file == files.end()) return inert_error(ErrorCode::kNotFound, "no such console file");
  HttpResponse response;
  set_policy(response, kOwnPolicy);
  const std::string etag = fmt::format("W/\"{}\"", file->digest);
  response.set("ETag", etag);
  response.set("Cache-Control", "no-cache");  // an upgrade shows at the next load
  response.set("Vary", "Accept-Encoding, Authorization");
  if (request.header("if-none-match") == etag) {
    response.status = 304;
    return response;
  }
  response.set("Content-Type", fmt::format("{}; charset=utf-8", file->type));
  const bool gzip =
      request.header("accept-encoding").value_or("").find("gzip") != std::string::npos;
  if (gzip) response.set("Content-Encoding", "gzip");
  response.body = Blob::own(gzip ? std::string(file->gzip) : unpacked(*file));
  return response;
}

HttpResponse preview_page(const HttpRequest& request, std::string_view query) {
  const auto params = parse_query(query);
  auto param = [&params](std::string_view name) {
    const std::string* value = params ? find_param(*params, name) : nullptr;
    return value ? html_text(*value) : std::string();
  };
  const std::string kind = param("kind"), source = param("src"), name = param("name");
  if ((kind != "img" && kind != "video" && kind != "audio") || !source.starts_with('/'))
    return inert_error(ErrorCode::kInvalid, "a preview requires kind=img|video|audio and src=PATH");
  const std::string element =
      kind == "img"
          ? fmt::format(R"(<img src="{}" alt="{}">)", source, name)
          : fmt::format(R"(<{0} src="{1}" controls preload="metadata"></{0}>)", kind, source);
  HttpResponse response;
  set_policy(response, preview_policy(request.header("host").value_or("")));
  response.set("Content-Type", "text/html; charset=utf-8");
  response.set("Cache-Control", "no-store");
  response.body = Blob::own(fmt::format(
      R"(<!doctype html><title>{}</title><link rel="stylesheet" href="/-/console/frame.css">{})",
      name, element));
  return response;
}

void make_inert(HttpResponse& response) {
  set_policy(response, "sandbox");
  // The browser's cache would outlive the sign-in, and would show versions that were replaced.
  if (std::string stored = take_header(response, "cache-control"); !stored.empty())
    response.set("x-covey-cache-control", std::move(stored));
  response.set("Cache-Control", "no-store");
  const bool object = std::any_of(response.headers.begin(), response.headers.end(),
                                  [](const auto& one) { return one.first == "Last-Modified"; });
  if (!object) return;
  std::string stored = take_header(response, "content-type"), type = shown_type(stored);
  if (type == kSvg) {  // inside <img> a picture, in a tab of its own a page
    std::string disposition = take_header(response, "content-disposition");
    if (!disposition.starts_with("attachment;")) disposition = "attachment";
    response.set("Content-Disposition", std::move(disposition));
  }
  response.set("Content-Type", std::move(type));
  response.set("x-covey-content-type", std::move(stored));
}

}  // namespace covey
