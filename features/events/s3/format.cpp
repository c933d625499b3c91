#include "features/events/s3/format.h"

#include "base/core/check.h"
#include "base/core/codec.h"
#include "base/core/ids.h"
#include "features/events/core/rules.h"
#include "features/events/s3/listener_line.h"
#include "s3gw/ops/request_record.h"
#include "s3gw/ops/text.h"
#include "store/objects/model/digest.h"

namespace covey {
namespace {

constexpr size_t kRecordBytesGuess = 1024;
constexpr size_t kEventIdBytes = 16;
// AWS names itself so where no client has asked, and consumers check for this very text.
constexpr std::string_view kStoreItself = "s3.amazonaws.com";

enum class RecordForm { kAws, kMinio, kListener };

// `lead`: the JSON before the value, up to the colon.
void put_member(std::string& out, std::string_view lead, std::string_view value) {
  out.append(lead);
  append_json_string(out, value);
}

bool is_by_lifecycle(rows::ChangeRow::Name name) {
  return name == rows::ChangeRow::EXPIRE || name == rows::ChangeRow::EXPIRE_MARKER ||
         name == rows::ChangeRow::TRANSITION;
}

bool is_removal(rows::ChangeRow::Name name) {
  return name == rows::ChangeRow::DELETE || name == rows::ChangeRow::DELETE_MARKER ||
         name == rows::ChangeRow::EXPIRE || name == rows::ChangeRow::EXPIRE_MARKER;
}

std::string_view aws_record_version(rows::ChangeRow::Name name) {
  if (name == rows::ChangeRow::NOT_SENT) return "2.2";
  return name <= rows::ChangeRow::DELETE_MARKER ? "2.1" : "2.3";
}

// As the value of a form: a space is "+". `plain`: what is not encoded, beside letters and digits.
void put_encoded_key(std::string& out, std::string_view key, std::string_view plain) {
  static constexpr char kDigits[] = "0123456789ABCDEF";
  out.push_back('"');
  for (char c : key) {
    const auto byte = static_cast<unsigned char>(c);
    if (is_alnum(c) || plain.find(c) != std::string_view::npos) {
      out.push_back(c);
    } else if (c == ' ') {
      out.push_back('+');
    } else {
      out.append({'%', kDigits[byte >> 4], kDigits[byte & 15]});
    }
  }
  out.push_back('"');
}

void put_upper_hex(std::string& out, std::string_view bytes) {
  static constexpr char kDigits[] = "0123456789ABCDEF";
  for (unsigned char byte : bytes) out.append({kDigits[byte >> 4], kDigits[byte & 15]});
}

// "camera-id" -> "X-Amz-Meta-Camera-Id", as Go spells the names of headers.
std::string minio_metadata_name(std::string_view name) {
  std::string header = "X-Amz-Meta-";
  for (char c : name)
    header.push_back(header.back() == '-' && c >= 'a' && c <= 'z' ? c - 'a' + 'A' : c);
  return header;
}

void put_minio_metadata(std::string& out, const rows::ChangeRow& change) {
  put_member(out, R"(,"contentType":)", change.content_type());
  put_member(out, R"(,"userMetadata":{"content-type":)", change.content_type());
  for (const auto& one : change.metadata()) {
    put_member(out, ",", minio_metadata_name(one.name()));
    put_member(out, ":", one.value());
  }
  if (!change.storage_class().empty())
    put_member(out, R"(,"X-Amz-Storage-Class":)", change.storage_class());
  out.push_back('}');
}

void put_object_entity(std::string& out, const rows::Event& event, RecordForm form) {
  const rows::ChangeRow& change = event.change();
  out.append(R"(,"object":{"key":)");
  switch (form) {
    case RecordForm::kAws: put_encoded_key(out, event.key(), "-_.*/"); break;
    case RecordForm::kMinio: put_encoded_key(out, event.key(), "-_.~"); break;
    case RecordForm::kListener: append_json_string(out, event.key()); break;
  }
  if (!is_removal(change.name())) {
    out.append(R"(,"size":)").append(std::to_string(change.size()));
    put_member(out, R"(,"eTag":)", change.etag());
    if (form != RecordForm::kAws) put_minio_metadata(out, change);
  }
  if (const std::string version = version_id_of(change); !version.empty())
    put_member(out, R"(,"versionId":)", version);
  out.append(R"(,"sequencer":")");
  put_upper_hex(out, change.sequencer());
  out.append("\"}");
}

void put_request(std::string& out, const rows::ChangeRow& change, RecordForm form,
                 std::string_view region) {
  const rows::ChangeOrigin& origin = change.origin();
  std::string_view user = origin.user(), address = origin.address();
  if (is_by_lifecycle(change.name()) || !change.has_origin())
    user = address = form == RecordForm::kAws ? kStoreItself : "";
  else if (user.empty() && form == RecordForm::kAws)
    user = "Anonymous";
  put_member(out, R"(,"userIdentity":{"principalId":)", user);
  put_member(out, R"(},"requestParameters":{"sourceIPAddress":)", address);
  if (form != RecordForm::kAws) {
    put_member(out, R"(,"principalId":)", user);
    put_member(out, R"(,"region":)", region);
  }
  put_member(out, R"(},"responseElements":{"x-amz-request-id":)", origin.request_id());
  put_member(out, R"(,"x-amz-id-2":)", origin.request_id());
  out.push_back('}');
}

void put_record(std::string& out, const rows::Event& event, RecordForm form,
                std::string_view region) {
  const rows::ChangeRow& change = event.change();
  const bool aws = form == RecordForm::kAws;
  std::string_view name =
      event_name(change.name(), aws ? rows::TargetRow::AWS : rows::TargetRow::MINIO);
  if (aws) name.remove_prefix(std::string_view("s3:").size());
  put_member(out, R"({"eventVersion":)", aws ? aws_record_version(change.name()) : "2.0");
  put_member(out, R"(,"eventSource":)", aws ? "aws:s3" : "minio:s3");
  put_member(out, R"(,"awsRegion":)", region);
  put_member(out, R"(,"eventTime":)", iso8601_ms({change.time_ms()}));
  put_member(out, R"(,"eventName":)", name);
  put_request(out, change, form, region);
  put_member(out, R"(,"s3":{"s3SchemaVersion":"1.0","configurationId":)", event.rule());
  put_member(out, R"(,"bucket":{"name":)", event.bucket());
  put_member(out, R"(,"ownerIdentity":{"principalId":)", event.owner());
  put_member(out, R"(},"arn":)", "arn:aws:s3:::" + event.bucket());
  out.push_back('}');
  put_object_entity(out, event, form);
  out.push_back('}');
  if (!aws) {
    put_member(out, R"(,"source":{"host":)", change.origin().address());
    put_member(out, R"(,"port":"","userAgent":)", change.origin().agent());
    out.push_back('}');
  } else if (change.name() == rows::ChangeRow::TRANSITION) {
    put_member(out, R"(,"lifecycleEventData":{"transitionEventData":{"destinationStorageClass":)",
               change.storage_class().empty() ? "STANDARD" : change.storage_class());
    out.append("}}");
  }
  if (change.name() == rows::ChangeRow::NOT_SENT) {
    put_member(out, R"(,"replicationEventData":{"link":)", change.link());
    put_member(out, R"(,"failureReason":)", change.error());
    out.push_back('}');
  }
  out.push_back('}');
}

std::string aws_test_message(const rows::Event& event) {
  const std::string& request_id = event.change().origin().request_id();
  std::string out;
  put_member(out, R"({"Service":"Amazon S3","Event":"s3:TestEvent","Time":)",
             iso8601_ms({event.change().time_ms()}));
  put_member(out, R"(,"Bucket":)", event.bucket());
  put_member(out, R"(,"RequestId":)", request_id);
  put_member(out, R"(,"HostId":)", request_id);
  out.push_back('}');
  return out;
}

}  // namespace

std::string event_message(std::span<const rows::Event> events, rows::TargetRow::Format format,
                          std::string_view region) {
  CHECK(!events.empty());
  const rows::Event& first = events.front();
  const bool test = first.change().name() == rows::ChangeRow::TEST;
  const bool minio = format == rows::TargetRow::MINIO;
  if (test && !minio) return aws_test_message(first);
  std::string out;
  out.reserve(events.size() * kRecordBytesGuess);
  out.push_back('{');
  if (minio) {
    put_member(out, R"("EventName":)", event_name(first.change().name(), format));
    put_member(out, R"(,"Key":)", test ? first.bucket() : first.bucket() + "/" + first.key());
    out.push_back(',');
  }
  out.append(R"("Records":[)");
  // MinIO has no test event. Without a record its consumers parse this one, and do nothing.
  for (const rows::Event& event : test ? events.first(0) : events) {
    if (&event != &first) out.push_back(',');
    put_record(out, event, minio ? RecordForm::kMinio : RecordForm::kAws, region);
  }
  out.append("]}");
  return out;
}

void append_listener_line(std::string& out, const rows::Event* event, std::string_view position,
                          std::string_view region) {
  out.append(R"({"Records":[)");
  if (event) put_record(out, *event, RecordForm::kListener, region);
  out.push_back(']');
  if (!position.empty()) put_member(out, R"(,"Position":)", position);
  out.append("}\n");
}

std::string event_id(const rows::Event& event) {
  const rows::ChangeRow& change = event.change();
  std::string named;
  Writer fields(named);
  fields.bytes(event.bucket());
  fields.bytes(event.key());
  fields.bytes(change.version());
  fields.bytes(change.sequencer());
  fields.varint(change.name());
  if (change.name() == rows::ChangeRow::TEST) {  // it has no sequencer of its own
    fields.bytes(change.origin().request_id());
    fields.u64(static_cast<uint64_t>(change.time_ms()));
  }
  return hex_encode(digest(DigestKind::kSha256, named).substr(0, kEventIdBytes));
}

rows::Event test_event(std::string bucket, std::string request_id, WallTime now) {
  rows::Event event;
  event.set_bucket(std::move(bucket));
  rows::ChangeRow& change = *event.mutable_change();
  change.set_name(rows::ChangeRow::TEST);
  change.set_time_ms(now.ms);
  change.mutable_origin()->set_request_id(std::move(request_id));
  return event;
}

}  // namespace covey
