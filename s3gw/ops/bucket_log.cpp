#include "s3gw/ops/bucket_log.h"

#include <fmt/format.h>

#include <algorithm>
#include <ctime>

#include "s3gw/ops/fields.h"
#include "s3gw/ops/text.h"
#include "s3gw/ops/website.h"
#include "s3gw/xml/shape.h"

namespace covey {
namespace {

using Names = LogTarget::Names;

struct NamedNames {
  Names names;
  std::string_view kept, date_source;
};
constexpr NamedNames kNames[] = {{Names::kUnsaid, "unsaid", {}},
                                 {Names::kSimple, "simple", {}},
                                 {Names::kByEventTime, "event-time", "EventTime"},
                                 {Names::kByDeliveryTime, "delivery-time", "DeliveryTime"}};

Result<Names> read_names(const XmlNode* format) {
  if (!format) return Names::kUnsaid;
  if (format->children.size() != 1)
    return malformed_xml(
        "TargetObjectKeyFormat must contain either SimplePrefix or PartitionedPrefix.");
  const XmlNode& only = format->children.front();
  if (only.name == "SimplePrefix") return Names::kSimple;
  const std::string_view source = only.value("PartitionDateSource");
  if (source.empty() || source == "DeliveryTime") return Names::kByDeliveryTime;
  if (source == "EventTime") return Names::kByEventTime;
  return malformed_xml("PartitionDateSource must be DeliveryTime or EventTime.");
}

// "REST.GET.OBJECT": what was asked for in the words of these logs.
std::string log_operation(const Call& call) {
  if (!website_of_host(call.http.header("host").value_or(""), call.gateway.settings()).empty())
    return "WEBSITE." + call.http.method + ".OBJECT";
  const Route& route = call.route;
  const bool copies = call.header("x-amz-copy-source").has_value();
  std::string_view what = call.key.empty() ? "BUCKET" : "OBJECT";
  if (route.needs & kPartNumber) {
    what = "PART";
  } else if (route.needs & kUploadId) {
    what = "UPLOAD";
  } else if (route.subresource == "delete") {
    what = "MULTI_OBJECT_DELETE";
  } else if (route.subresource == "versions") {
    what = "BUCKETVERSIONS";
  } else if (!call.key.empty() && route.subresource == "tagging") {
    what = "OBJECT_TAGGING";
  } else if (!route.subresource.empty()) {
    return "REST." + call.http.method + "." + upper(route.subresource);
  }
  return fmt::format("REST.{}.{}", copies ? "COPY" : call.http.method, what);
}

// A signature in a URL opens what it signs to everybody who reads the log.
std::string without_secrets(std::string_view target) {
  std::string out;
  while (!target.empty()) {
    const size_t end = std::min(target.find_first_of("?&", 1), target.size());
    const std::string_view piece = target.substr(0, end);  // the path, then "?name=value", "&..."
    const size_t equals = std::min(piece.find('='), piece.size());
    const std::string name = lower(piece.substr(0, equals));
    const bool secret = !out.empty() && (name.ends_with("signature") || name.ends_with("-token"));
    out.append(secret ? piece.substr(0, equals) : piece).append(secret ? "=-" : "");
    target.remove_prefix(end);
  }
  return out;
}

// Text in quotes; nothing in it ends the field or the line.
std::string log_quoted(std::string_view text) {
  if (text.empty()) return "\"-\"";
  std::string out = "\"";
  for (char letter : text) {
    if (letter == '"') {
      out.append("%22");
    } else {
      out.push_back(static_cast<unsigned char>(letter) < ' ' || letter == 0x7f ? ' ' : letter);
    }
  }
  return out + "\"";
}

// One word, "-" for none.
std::string log_word(std::string_view text) {
  if (text.empty()) return "-";
  std::string out(text);
  for (char& letter : out)
    if (static_cast<unsigned char>(letter) <= ' ' || letter == 0x7f) letter = '_';
  return out;
}

std::string_view header_of(const HttpResponse& reply, std::string_view name) {
  for (const auto& [key, value] : reply.headers)
    if (lower(key) == name) return value;
  return {};
}

std::string object_size(const Call& call, const HttpResponse& reply) {
  if (call.key.empty() || reply.status >= 300 || !call.route.subresource.empty()) return "-";
  if (call.http.method == "PUT") {
    if (auto decoded = call.header("x-amz-decoded-content-length")) return log_word(*decoded);
    return call.http.content_length >= 0 ? std::to_string(call.http.content_length) : "-";
  }
  if (call.http.method != "GET" && call.http.method != "HEAD") return "-";
  const std::string_view range = header_of(reply, "content-range");
  if (const size_t slash = range.find('/'); slash != std::string_view::npos)
    return log_word(range.substr(slash + 1));
  if (reply.content_length >= 0) return std::to_string(reply.content_length);
  return reply.stream ? "-" : std::to_string(reply.body.size());
}

std::string_view signature_version(const Call& call) {
  const std::string* version =
      call.asker ? call.asker->context.find("s3:signatureversion") : nullptr;
  if (!version) return "-";
  return version->starts_with("AWS4") ? "SigV4" : "SigV2";
}

std::string_view authentication(const Call& call) {
  const std::string* type = call.asker ? call.asker->context.find("s3:authtype") : nullptr;
  if (!type) return "-";
  return *type == "REST-HEADER" ? "AuthHeader" : *type == "POST" ? "-" : "QueryString";
}

// "[06/Feb/2026:00:00:38 +0000]", whatever language the machine speaks.
std::string log_time(WallTime time) {
  static constexpr std::string_view kMonths[] = {"Jan", "Feb", "Mar", "Apr", "May", "Jun",
                                                 "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"};
  const std::time_t seconds = time.ms / 1000;
  std::tm utc{};
  ::gmtime_r(&seconds, &utc);
  return fmt::format("[{:02}/{}/{}:{:02}:{:02}:{:02} +0000]", utc.tm_mday,
                     kMonths[static_cast<size_t>(utc.tm_mon)], utc.tm_year + 1900, utc.tm_hour,
                     utc.tm_min, utc.tm_sec);
}

}  // namespace

// ---- where lines go

std::string to_string(const LogTarget& target) {
  for (const NamedNames& one : kNames)
    if (one.names == target.names)
      return fmt::format("{} {}/{}", one.kept, target.bucket, target.prefix);
  return {};
}

std::optional<LogTarget> parse_log_target(std::string_view kept) {
  const size_t space = kept.find(' '), slash = kept.find('/', space);
  if (space == std::string_view::npos || slash == std::string_view::npos) return std::nullopt;
  for (const NamedNames& one : kNames)
    if (one.kept == kept.substr(0, space))
      return LogTarget{one.names, std::string(kept.substr(space + 1, slash - space - 1)),
                       std::string(kept.substr(slash + 1))};
  return std::nullopt;
}

Result<std::optional<std::string>> parse_logging(SettingPut&, const XmlNode& root) {
  const XmlNode* enabled = root.child("LoggingEnabled");
  if (!enabled) return std::optional<std::string>();
  if (enabled->value("TargetBucket").empty() || !enabled->child("TargetPrefix"))
    return malformed_xml("LoggingEnabled must contain a TargetBucket and a TargetPrefix.");
  if (const XmlNode* grants = enabled->child("TargetGrants"); grants && !grants->children.empty())
    return s3_error(S3Code::kNotImplemented,
                    "TargetGrants is not implemented. Use a policy on the target bucket to grant "
                    "access to the logs.");
  LogTarget target;
  TRY(target.names, read_names(enabled->child("TargetObjectKeyFormat")));
  target.bucket = enabled->value("TargetBucket");
  target.prefix = enabled->child("TargetPrefix")->text;
  return std::optional(to_string(target));
}

std::string show_logging(std::string_view kept) {
  XmlWriter xml("BucketLoggingStatus");
  auto target = parse_log_target(kept);
  if (!target) return xml.take();
  xml.open("LoggingEnabled");
  xml.element("TargetBucket", target->bucket);
  if (target->names == Names::kSimple) {
    xml.open("TargetObjectKeyFormat");
    xml.empty("SimplePrefix");
    xml.close("TargetObjectKeyFormat");
  } else if (target->names != Names::kUnsaid) {
    xml.open("TargetObjectKeyFormat");
    xml.open("PartitionedPrefix");
    for (const NamedNames& one : kNames)
      if (one.names == target->names) xml.element("PartitionDateSource", one.date_source);
    xml.close("PartitionedPrefix");
    xml.close("TargetObjectKeyFormat");
  }
  xml.element("TargetPrefix", target->prefix);
  xml.close("LoggingEnabled");
  return xml.take();
}

Task<Status> check_logging(Call& call, std::string kept) {
  auto target = parse_log_target(kept);
  if (!target) co_return s3_error(S3Code::kInternalError);
  auto found = co_await call.store().buckets().find(target->bucket, call.soon(), Freshness::kNow);
  if (found.is(ErrorCode::kNoSuchBucket))
    co_return s3_error(S3Code::kInvalidTargetBucketForLogging,
                       "The target bucket for logging does not exist");
  if (!found) co_return std::unexpected<Error>(std::move(found).error());
  if ((*found)->owner != call.bucket->owner)
    co_return s3_error(S3Code::kInvalidTargetBucketForLogging,
                       "The owner for the bucket to be logged and the target bucket must be the "
                       "same.");
  // All buckets from MinIO have one owner, whoever may use them. And a key may be limited to some.
  const Question write{s3_action("s3:PutObject"), target->prefix + "log", {}, true};
  if (call.asker->who.terms && !decide(*call.asker, write, **found, nullptr).allowed())
    co_return s3_error(S3Code::kAccessDenied,
                       "You do not have permission to write to the target bucket.");
  co_return Status();
}

// ---- lines

const BucketState* logged_bucket(const Call& call) {
  if (!call.bucket || call.bucket->settings.empty() ||
      !call.bucket->settings.contains(kLoggingSetting))
    return nullptr;
  return call.bucket.state().get();
}

BucketLogLine begin_log_line(const Call& call, const BucketState& bucket,
                             const HttpResponse& reply) {
  BucketLogLine line;
  line.target = bucket.settings.at(kLoggingSetting);
  line.owner = bucket.owner;
  std::string key;
  append_url_encoded(key, call.key);
  line.request =
      fmt::format("{} {} {} {}", log_word(call.user()), call.request_id, log_operation(call),
                  log_word(key)) +
      " " + log_quoted(call.http.method + " " + without_secrets(call.http.target) + " HTTP/1.1");
  line.object_size = object_size(call, reply);
  const bool tls = call.http.tls;
  line.client = fmt::format(
      "{} {} {} {} {} - {} {} {} - -", log_quoted(call.header_or_empty("referer")),
      log_quoted(call.header_or_empty("user-agent")),
      log_word(header_of(reply, "x-amz-version-id")), call.request_id, signature_version(call),
      authentication(call), log_word(call.header_or_empty("host")),
      tls ? "TLSv" + std::string(call.http.tls_version) : "-");
  return line;
}

std::string to_bucket_log_line(const RequestRecord& record) {
  const BucketLogLine& line = record.log;
  auto ms = [&record](Duration time) {
    const int64_t passed = std::max<int64_t>(0, time / std::chrono::milliseconds(1));
    return record.method.empty() ? "-" : std::to_string(passed);
  };
  auto number = [](uint64_t value) { return value == 0 ? "-" : std::to_string(value); };
  const std::string_view remote = record.remote;
  return fmt::format("{} {} {} {} {} {} {} {} {} {} {} {}", log_word(line.owner),
                     log_word(record.bucket), log_time(record.began),
                     log_word(remote.substr(0, remote.rfind(':'))), line.request,
                     number(static_cast<uint64_t>(record.outcome.status)), log_word(record.error),
                     number(record.method.empty() ? 0 : record.bytes_out), line.object_size,
                     ms(record.total), ms(record.first_byte), line.client);
}

}  // namespace covey
