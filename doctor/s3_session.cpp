#include "doctor/s3_session.h"

#include <fmt/format.h>
#include <unistd.h>

#include <utility>

#include "remote/s3_signing.h"

namespace covey {
namespace {

constexpr size_t kSessionAnswerBytesMax = 16 << 20;
constexpr int kKnownWithin = 20, kKnownPauseMs = 250;  // a fresh key, behind a balancer
constexpr int kRemovalTries = 5;
constexpr int kPresignedValidS = 600;

RequestSigner signer_of(const S3Session::Access& access) {
  return {{access.endpoint, access.access_key, access.secret_key, access.region}, access.now};
}

std::string endpoint_host(const S3Session::Access& access) {
  return access.endpoint.substr(access.endpoint.find("://") + 3);
}

SessionReply ask_endpoint(ClientConnection& connection, const std::string& endpoint,
                          HttpCall call) {
  call.origin = endpoint;
  auto answer = connection.fetch(std::move(call), kSessionAnswerBytesMax);
  if (!answer) return {.code = kNoS3Answer + endpoint + ": " + answer.error().message};
  SessionReply reply{answer->status, std::move(answer->body)};
  reply.headers.insert(answer->headers.begin(), answer->headers.end());
  if (reply.status < 300) return reply;
  if (size_t code = reply.body.find("<Code>"); code != std::string::npos)
    reply.code = reply.body.substr(code + 6, reply.body.find('<', code + 6) - code - 6);
  return reply;
}

}  // namespace

std::string unexpected(const std::string& what, const SessionReply& reply) {
  if (reply.status == 0) return reply.code;
  return fmt::format("{} returned {}{}", what, reply.status,
                     reply.code.empty() ? "" : " " + reply.code);
}

HttpOptions session_options(Duration stall) {
  // The check "certificate" looks at the certificate.
  return {.verify = HttpOptions::Verify::kNothing,
          .direct = true,
          .connect_within = std::chrono::seconds(kS3AnswerWithinS),
          .stall = stall};
}

SessionReply S3Session::send(const S3Request& request) const {
  ClientConnection connection(session_options(std::chrono::seconds(
      kS3AnswerWithinS + kS3AnswerSecondsPerMiB * (request.body.size() >> 20))));
  return send_on(connection, request, Blob::copy(request.body));
}

SessionReply S3Session::send_on(ClientConnection& connection, const S3Request& request,
                                Blob body) const {
  S3Call call{request.method, access_.bucket, request.key};
  call.query.assign(request.query.begin(), request.query.end());
  call.headers.assign(request.headers.begin(), request.headers.end());
  call.body = std::move(body);
  call.stream_sha256 = request.payload_hash;
  const std::string host =
      request.bucket_as_host ? access_.bucket + "." + access_.domain : endpoint_host(access_);
  auto signed_call = signer_of(access_).head(call, host, !request.bucket_as_host);
  if (!signed_call) return {.code = signed_call.error().message};
  return ask_endpoint(connection, access_.endpoint, *std::move(signed_call));
}

SessionReply S3Session::get_presigned(const std::string& key) const {
  const std::string host = endpoint_host(access_);
  const std::string target =
      signer_of(access_).presigned_target({"GET", access_.bucket, key}, host, kPresignedValidS);
  ClientConnection connection(session_options(std::chrono::seconds(kS3AnswerWithinS)));
  return ask_endpoint(connection, access_.endpoint,
                      {.target = target, .headers = {{"host", host}}});
}

// A key that was just made may not be known at every node yet.
SessionReply S3Session::make_bucket() const {
  SessionReply made;
  for (int i = 0; i < kKnownWithin; ++i) {
    made = send({.method = "PUT"});
    if (made.code != "InvalidAccessKeyId") break;
    ::usleep(kKnownPauseMs * 1000);
  }
  return made;
}

std::string S3Session::remove_bucket(const std::function<void(size_t)>& on_page) const {
  ClientConnection connection(session_options(std::chrono::seconds(60)));
  auto insist = [this, &connection](const S3Request& request, const Blob& body) {
    SessionReply reply = send_on(connection, request, body);
    for (int tries = 1; reply.status == 503 && tries < kRemovalTries; ++tries) {
      ::sleep(1);
      reply = send_on(connection, request, body);
    }
    return reply;
  };
  std::string last_page;
  for (size_t removed = 0;; on_page(removed)) {
    const SessionReply listed = insist({.method = "GET"}, {});
    if (listed.code == "NoSuchBucket") return "";
    if (listed.status != 200) return unexpected("a list request", listed);
    std::string objects;  // the keys stay escaped
    for (size_t at = 0; (at = listed.body.find("<Key>", at)) != std::string::npos; ++at, ++removed)
      objects += "<Object>" + listed.body.substr(at, listed.body.find("</Key>", at) - at) +
                 "</Key></Object>";
    if (objects.empty()) break;
    if (std::exchange(last_page, objects) == objects) return "the deleted objects are still listed";
    const SessionReply done =
        insist({.method = "POST", .query = {{"delete", ""}}},
               Blob::own("<Delete><Quiet>true</Quiet>" + objects + "</Delete>"));
    if (done.status != 200) return unexpected("DeleteObjects", done);
  }
  const SessionReply gone = insist({.method = "DELETE"}, {});
  return gone.status == 204 ? "" : unexpected("DeleteBucket", gone);
}

}  // namespace covey
