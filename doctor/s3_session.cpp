#include "doctor/s3_session.h"

#include <fmt/format.h>
#include <httplib.h>

#include <algorithm>
#include <ctime>

#include "s3gw/auth/auth.h"
#include "s3gw/auth/sigv4.h"

namespace covey {
namespace {

using Map = std::map<std::string, std::string>;

std::string query_text(const Map& query) {
  std::string text;
  for (const auto& [name, value] : query)
    text += (text.empty() ? "" : "&") + aws_uri_encode(name, false) + "=" +
            aws_uri_encode(value, false);
  return text;
}

std::string header_names(const Map& headers) {
  std::string names;
  for (const auto& [name, value] : headers) names += (names.empty() ? "" : ";") + name;
  return names;
}

std::string canonical_request(const std::string& method, const std::string& path, const Map& query,
                              const Map& headers, const std::string& payload) {
  std::string lines;
  for (const auto& [name, value] : headers) lines += name + ":" + value + "\n";
  return method + "\n" + path + "\n" + query_text(query) + "\n" + lines + "\n" +
         header_names(headers) + "\n" + payload;
}

SessionReply exchange(const std::string& endpoint, const std::string& method,
                      const std::string& target, const Map& headers, const std::string& body) {
  httplib::Client client(endpoint);
  client.set_connection_timeout(kS3AnswerWithinS);
  client.set_read_timeout(kS3AnswerWithinS);
  client.set_write_timeout(kS3AnswerWithinS);
  client.set_url_encode(false);
  client.enable_server_certificate_verification(false);  // the check "certificate" looks at it
  httplib::Request request;
  request.method = method, request.path = target, request.body = body;
  for (const auto& [name, value] : headers) request.headers.emplace(name, value);
  auto answer = client.send(request);
  SessionReply reply;
  if (!answer) {
    reply.code = "no answer from " + endpoint + ": " + httplib::to_string(answer.error());
    return reply;
  }
  reply.status = answer->status, reply.body = answer->body;
  for (const auto& [name, value] : answer->headers) {
    std::string lower = name;
    std::transform(lower.begin(), lower.end(), lower.begin(), ::tolower);
    reply.headers[lower] = value;
  }
  size_t code = reply.body.find("<Code>");
  if (reply.status >= 300 && code != std::string::npos)
    reply.code = reply.body.substr(code + 6, reply.body.find('<', code + 6) - code - 6);
  return reply;
}

}  // namespace

std::string S3Session::stamp() const {
  std::time_t seconds = access_.now.ms / 1000;
  std::tm utc{};
  ::gmtime_r(&seconds, &utc);
  char text[32];
  return {text, std::strftime(text, sizeof text, "%Y%m%dT%H%M%SZ", &utc)};
}

std::string S3Session::scope() const {
  return stamp().substr(0, 8) + "/" + access_.region + "/s3/aws4_request";
}

std::string S3Session::signature(const std::string& canonical) const {
  std::string key = sigv4::signing_key(access_.access_key, access_.secret_key, stamp().substr(0, 8),
                                       access_.region);
  return sigv4::hmac_hex(key, fmt::format("{}\n{}\n{}\n{}", sigv4::kAlgorithm, stamp(), scope(),
                                          sigv4::sha256_hex(canonical)));
}

std::string S3Session::host(const S3Request& request) const {
  std::string host = access_.endpoint.substr(access_.endpoint.find("://") + 3);
  return request.bucket_as_host ? access_.bucket + "." + access_.domain : host;
}

std::string S3Session::path(const S3Request& request) const {
  std::string bucket = request.bucket_as_host ? "" : "/" + access_.bucket;
  bool slash = !request.key.empty() || request.bucket_as_host;
  return bucket + (slash ? "/" + aws_uri_encode(request.key, true) : "");
}

SessionReply S3Session::send(const S3Request& request) const {
  std::string payload =
      request.payload_hash.empty() ? sigv4::sha256_hex(request.body) : request.payload_hash;
  Map headers = request.headers;
  headers["host"] = host(request);
  headers["x-amz-date"] = stamp();
  headers["x-amz-content-sha256"] = payload;
  std::string canonical =
      canonical_request(request.method, path(request), request.query, headers, payload);
  headers["authorization"] =
      fmt::format("{} Credential={}/{}, SignedHeaders={}, Signature={}", sigv4::kAlgorithm,
                  access_.access_key, scope(), header_names(headers), signature(canonical));
  std::string query = query_text(request.query);
  return exchange(access_.endpoint, request.method,
                  path(request) + (query.empty() ? "" : "?" + query), headers, request.body);
}

SessionReply S3Session::get_presigned(const std::string& key) const {
  S3Request request;
  request.method = "GET", request.key = key;
  Map headers{{"host", host(request)}};
  Map query{{"X-Amz-Algorithm", std::string(sigv4::kAlgorithm)},
            {"X-Amz-Credential", access_.access_key + "/" + scope()},
            {"X-Amz-Date", stamp()},
            {"X-Amz-Expires", "600"},
            {"X-Amz-SignedHeaders", "host"}};
  std::string canonical =
      canonical_request("GET", path(request), query, headers, "UNSIGNED-PAYLOAD");
  query["X-Amz-Signature"] = signature(canonical);
  return exchange(access_.endpoint, "GET", path(request) + "?" + query_text(query), headers, "");
}

}  // namespace covey
