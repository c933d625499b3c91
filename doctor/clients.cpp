// Each check is a function that returns what went wrong; kClientChecks says who needs it.
#include "doctor/clients.h"

#include <fmt/format.h>

#include <future>
#include <vector>

namespace covey {
namespace {

constexpr size_t kTrialPartBytes = 5 << 20;

S3Request s3_request(std::string method, std::string key, std::string body = {}) {
  S3Request made;
  made.method = std::move(method), made.key = std::move(key), made.body = std::move(body);
  return made;
}

std::string store_and_read(const S3Session& s3) {
  // What URLs and signatures trip over.
  const std::string key = "a folder/ä+b&c=d%20e", body = "some text";
  SessionReply put = s3.send(s3_request("PUT", key, body));
  if (put.status != 200) return unexpected("PUT", put);
  SessionReply got = s3.send(s3_request("GET", key));
  if (got.status != 200) return unexpected("GET", got);
  return got.body == body ? "" : "GET returned incorrect data";
}

std::string conditions(const S3Session& s3) {
  S3Request create = s3_request("PUT", "once", "1");
  create.headers["if-none-match"] = "*";
  SessionReply first = s3.send(create), second = s3.send(create);
  if (first.status != 200) return unexpected("the first PUT with If-None-Match: *", first);
  if (second.status != 412) return unexpected("the second PUT with If-None-Match: *", second);
  S3Request replace = s3_request("PUT", "once", "2");
  replace.headers["if-match"] = first.headers["etag"];
  SessionReply good = s3.send(replace), late = s3.send(replace);
  if (good.status != 200) return unexpected("PUT with If-Match", good);
  return late.status == 412 ? "" : unexpected("PUT with a stale If-Match", late);
}

std::string ranges(const S3Session& s3) {
  SessionReply put = s3.send(s3_request("PUT", "digits", "0123456789"));
  if (put.status != 200) return unexpected("PUT", put);
  for (auto [range, wanted] : {std::pair("bytes=2-4", "234"), std::pair("bytes=-3", "789")}) {
    S3Request part = s3_request("GET", "digits");
    part.headers["range"] = range;
    SessionReply got = s3.send(part);
    if (got.status != 206) return unexpected(fmt::format("GET of {}", range), got);
    if (got.body != wanted || got.headers["content-range"].empty())
      return fmt::format("GET of {} returned incorrect data", range);
  }
  return {};
}

// As AWS's SDKs send every body since 2025: in chunks, with the checksum after it.
std::string trailing_checksum(const S3Session& s3) {
  auto chunked = [](const char* checksum) {
    S3Request put =
        s3_request("PUT", "chunked",
                   fmt::format("9\r\n123456789\r\n0\r\nx-amz-checksum-crc32:{}\r\n\r\n", checksum));
    put.payload_hash = "STREAMING-UNSIGNED-PAYLOAD-TRAILER";
    put.headers["content-encoding"] = "aws-chunked";
    put.headers["x-amz-decoded-content-length"] = "9";
    put.headers["x-amz-trailer"] = "x-amz-checksum-crc32";
    return put;
  };
  SessionReply good = s3.send(chunked("y/Q5Jg=="));  // CRC-32 of "123456789" is cbf43926
  if (good.status != 200) return unexpected("a chunked PUT", good);
  SessionReply bad = s3.send(chunked("AAAAAA=="));
  if (bad.status != 400) return unexpected("a PUT with an incorrect checksum", bad);
  SessionReply got = s3.send(s3_request("GET", "chunked"));
  return got.body == "123456789" ? "" : "GET returned incorrect data";
}

std::string listing(const S3Session& s3) {
  const std::vector<std::string> keys = {"list/A", "list/a", "list/a-b", "list/a/b", "list/ä"};
  for (const std::string& key : keys)
    if (SessionReply put = s3.send(s3_request("PUT", key)); put.status != 200)
      return unexpected("PUT", put);
  std::vector<std::string> seen;
  for (size_t page = 0; page <= keys.size(); ++page) {
    S3Request list = s3_request("GET", "");
    list.query = {{"list-type", "2"}, {"prefix", "list/"}, {"max-keys", "2"}};
    if (!seen.empty()) list.query["start-after"] = seen.back();
    SessionReply got = s3.send(list);
    if (got.status != 200) return unexpected("a list request", got);
    size_t before = seen.size();
    for (size_t at = 0; (at = got.body.find("<Key>", at)) != std::string::npos; ++at)
      seen.push_back(got.body.substr(at + 5, got.body.find('<', at + 5) - at - 5));
    if (seen.size() == before) break;
  }
  return seen == keys ? "" : "the listing is incomplete or out of order";
}

std::string multipart(const S3Session& s3) {
  S3Request begin = s3_request("POST", "large");
  begin.query["uploads"] = "";
  SessionReply begun = s3.send(begin);
  size_t at = begun.body.find("<UploadId>");
  if (begun.status != 200 || at == std::string::npos)
    return unexpected("CreateMultipartUpload", begun);
  std::string upload = begun.body.substr(at + 10, begun.body.find('<', at + 10) - at - 10);
  std::string parts, trouble;
  for (int number : {1, 2}) {
    S3Request part =
        s3_request("PUT", "large", std::string(number == 1 ? kTrialPartBytes : 1, 'x'));
    part.query = {{"partNumber", std::to_string(number)}, {"uploadId", upload}};
    SessionReply put = s3.send(part);
    if (put.status != 200) trouble = unexpected(fmt::format("the upload of part {}", number), put);
    parts += fmt::format("<Part><PartNumber>{}</PartNumber><ETag>{}</ETag></Part>", number,
                         put.headers["etag"]);
  }
  S3Request end = s3_request(trouble.empty() ? "POST" : "DELETE", "large");
  end.query["uploadId"] = upload;
  if (trouble.empty())
    end.body = "<CompleteMultipartUpload>" + parts + "</CompleteMultipartUpload>";
  SessionReply ended = s3.send(end);
  if (!trouble.empty()) return trouble;
  if (ended.status != 200) return unexpected("CompleteMultipartUpload", ended);
  SessionReply head = s3.send(s3_request("HEAD", "large"));
  return head.headers["content-length"] == std::to_string(kTrialPartBytes + 1)
             ? ""
             : "the object size does not match the total size of its parts";
}

std::string presigned(const S3Session& s3) {
  SessionReply put = s3.send(s3_request("PUT", "shared", "x"));
  if (put.status != 200) return unexpected("PUT", put);
  SessionReply got = s3.get_presigned("shared");
  return got.status == 200 && got.body == "x" ? "" : unexpected("GET of a presigned URL", got);
}

std::string host_style(const S3Session& s3) {
  S3Request put = s3_request("PUT", "by-host", "x");
  put.bucket_as_host = true;
  SessionReply done = s3.send(put);
  if (done.status != 200) return unexpected("PUT", done);
  SessionReply got = s3.send(s3_request("GET", "by-host"));
  return got.body == "x" ? "" : unexpected("a path-style GET", got);
}

struct ClientCheck {
  const char* name;
  const char* who;  // needs it
  std::string (*attempt)(const S3Session&);
};
constexpr ClientCheck kClientChecks[] = {
    {"store and read", "all clients", store_and_read},
    {"conditions", "Delta Lake, Iceberg, LanceDB, Terraform", conditions},
    {"ranges", "Parquet readers: DuckDB, Spark, Trino, Polars", ranges},
    {"trailing checksums", "AWS SDKs from 2025 onward", trailing_checksum},
    {"listings", "rclone, restic, s3fs", listing},
    {"multipart", "all clients, for objects larger than a few MB", multipart},
    {"presigned URLs", "browsers, downloads from web applications", presigned},
    {"bucket as host", "clients that do not use path-style requests", host_style},
};

std::string advice(const std::string& trouble) {
  if (trouble.find(" 503") != std::string::npos || trouble.find(" 507") != std::string::npos)
    return "run `covey status` to find the cause";
  if (trouble.starts_with(kNoS3Answer))
    return "check that the address is reachable from this machine; `covey status` reports slow "
           "network links";
  return "make sure that any proxy or load balancer forwards the Host, Range, If-* and x-amz-* "
         "headers unchanged (see docs/guide/clients.md)";
}

}  // namespace

Findings try_clients(const S3Session& session) {
  Findings findings;
  SessionReply made = session.make_bucket();
  if (made.status != 200) {
    std::string trouble = unexpected("CreateBucket", made);
    Notes("S3", findings).bad(trouble, advice(trouble));
    return findings;
  }
  std::vector<std::future<std::string>> running;
  for (const ClientCheck& check : kClientChecks) {
    bool wanted = check.attempt != host_style || !session.access().domain.empty();
    running.push_back(std::async(wanted ? std::launch::async : std::launch::deferred, check.attempt,
                                 std::cref(session)));
  }
  for (size_t i = 0; i < running.size(); ++i) {
    if (kClientChecks[i].attempt == host_style && session.access().domain.empty()) continue;
    std::string trouble = running[i].get();
    Notes notes(std::string("S3 ") + kClientChecks[i].name, findings);
    if (trouble.empty())
      notes.fine(kClientChecks[i].who);
    else
      notes.bad(fmt::format("{} (needed by {})", trouble, kClientChecks[i].who), advice(trouble));
  }
  if (std::string trouble = session.remove_bucket(); !trouble.empty())
    Notes("S3", findings)
        .warning(fmt::format("cannot delete bucket {}: {}", session.access().bucket, trouble),
                 "covey bucket delete " + session.access().bucket);
  return findings;
}

}  // namespace covey
