#include "doctor/s3_session.h"

#include "remote/client_connection.h"
#include "remote/s3_signing.h"

namespace covey {
namespace {

constexpr size_t kSessionAnswerBytesMax = 16 << 20;
constexpr int kPresignedValidS = 600;

RequestSigner signer_of(const S3Session::Access& access) {
  return {{access.endpoint, access.access_key, access.secret_key, access.region}, access.now};
}

std::string endpoint_host(const S3Session::Access& access) {
  return access.endpoint.substr(access.endpoint.find("://") + 3);
}

SessionReply ask_endpoint(const std::string& endpoint, HttpCall call) {
  const std::chrono::seconds within(kS3AnswerWithinS);
  // The check "certificate" looks at the certificate.
  ClientConnection connection(
      {.verify = HttpOptions::Verify::kNothing,
       .direct = true,
       .connect_within = within,
       .stall = within + std::chrono::seconds(kS3AnswerSecondsPerMiB * (call.body.size() >> 20))});
  call.origin = endpoint;
  const auto answer = connection.fetch(std::move(call), kSessionAnswerBytesMax);
  if (!answer) return {.code = kNoS3Answer + endpoint + ": " + answer.error().message};
  SessionReply reply{answer->status, answer->body};
  reply.headers.insert(answer->headers.begin(), answer->headers.end());
  size_t code = reply.body.find("<Code>");
  if (reply.status >= 300 && code != std::string::npos)
    reply.code = reply.body.substr(code + 6, reply.body.find('<', code + 6) - code - 6);
  return reply;
}

}  // namespace

SessionReply S3Session::send(const S3Request& request) const {
  S3Call call{request.method, access_.bucket, request.key};
  call.query.assign(request.query.begin(), request.query.end());
  call.headers.assign(request.headers.begin(), request.headers.end());
  call.body = Blob::copy(request.body);
  call.stream_sha256 = request.payload_hash;
  const std::string host =
      request.bucket_as_host ? access_.bucket + "." + access_.domain : endpoint_host(access_);
  auto signed_call = signer_of(access_).head(call, host, !request.bucket_as_host);
  if (!signed_call) return {.code = signed_call.error().message};
  return ask_endpoint(access_.endpoint, *std::move(signed_call));
}

SessionReply S3Session::get_presigned(const std::string& key) const {
  const std::string host = endpoint_host(access_);
  const std::string target =
      signer_of(access_).presigned_target({"GET", access_.bucket, key}, host, kPresignedValidS);
  return ask_endpoint(access_.endpoint, {.target = target, .headers = {{"host", host}}});
}

}  // namespace covey
