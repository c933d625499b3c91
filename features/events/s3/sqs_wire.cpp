#include "features/events/s3/sqs_wire.h"

#include <fmt/format.h>

#include <nlohmann/json.hpp>

#include "s3gw/ops/reply.h"
#include "s3gw/ops/request_record.h"
#include "s3gw/ops/text.h"

namespace covey {
namespace {

using SqsValues = std::map<std::string, std::string>;

constexpr std::string_view kSqsTarget = "AmazonSQS.";
constexpr std::string_view kSqsNamespace = "http://queue.amazonaws.com/doc/2012-11-05/";
constexpr size_t kSqsNameBytesMax = 128;  // of an action or a parameter

bool speaks_json(const Call& call) {
  return call.header("x-amz-target").value_or("").starts_with(kSqsTarget);
}

// What is nested deeper belongs to no action that queues have here.
void take_scalar(SqsValues& values, std::string name, const nlohmann::json& value) {
  if (value.is_string())
    values.emplace(std::move(name), value.get<std::string>());
  else if (value.is_number() || value.is_boolean())
    values.emplace(std::move(name), value.dump());
}

void take_array(SqsValues& values, const std::string& item_name, const nlohmann::json& items) {
  size_t number = 0;
  for (const nlohmann::json& item : items) {
    const std::string name = fmt::format("{}.{}", item_name, ++number);
    take_scalar(values, name, item);
    if (!item.is_object()) continue;
    values.emplace(name + ".", "");  // an entry without members is an entry, too
    for (const auto& member : item.items())
      take_scalar(values, name + "." + member.key(), member.value());
  }
}

Result<SqsValues> read_json_values(const std::string& action, std::string_view body) {
  const auto document = nlohmann::json::parse(body.empty() ? "{}" : body, nullptr, false);
  if (!document.is_object())
    return s3_error(S3Code::kInvalidParameterValue, "The request body is not a JSON object.");
  SqsValues values;
  for (const auto& member : document.items()) {
    const std::string& name = member.key();
    if (name.size() > kSqsNameBytesMax) continue;
    if (!member.value().is_array())
      take_scalar(values, name, member.value());
    else if (name == "Entries")
      take_array(values, action + "RequestEntry", member.value());
    else if (name.ends_with("Names"))
      take_array(values, name.substr(0, name.size() - 1), member.value());
  }
  return values;
}

// The name of an error in the query protocol. SDKs show this one in the JSON protocol, too.
std::string query_code(S3Code code) {
  const std::string name(describe(code).name);
  switch (code) {
    case S3Code::kQueueDoesNotExist: return "AWS.SimpleQueueService.NonExistentQueue";
    case S3Code::kBatchEntryIdsNotDistinct:
    case S3Code::kEmptyBatchRequest:
    case S3Code::kInvalidBatchEntryId:
    case S3Code::kMessageNotInflight:
    case S3Code::kTooManyEntriesInBatchRequest:
    case S3Code::kUnsupportedOperation: return "AWS.SimpleQueueService." + name;
    default: return name;
  }
}

HttpResponse sqs_reply(const Call& call, std::string body) {
  HttpResponse reply;
  reply.set("Content-Type", speaks_json(call) ? "application/x-amz-json-1.0" : "text/xml");
  reply.set("x-amzn-RequestId", call.request_id);
  reply.set("Cache-Control", "no-store");
  reply.body = Blob::own(std::move(body));
  return reply;
}

}  // namespace

// ---- requests

Result<SqsRequest> SqsRequest::read(const Call& call, std::string_view body) {
  SqsRequest request;
  if (speaks_json(call)) {
    request.action_ = call.header("x-amz-target")->substr(kSqsTarget.size(), kSqsNameBytesMax);
    TRY(request.values_, read_json_values(request.action_, body));
    return request;
  }
  auto form = parse_query(body);
  if (!form)
    return s3_error(S3Code::kInvalidParameterValue, "The request body is not a URL-encoded form.");
  request.values_.insert(form->begin(), form->end());
  request.values_.insert(call.query.begin(), call.query.end());
  request.action_ = request.text("Action").substr(0, kSqsNameBytesMax);
  return request;
}

std::string SqsRequest::text(const std::string& name) const {
  const auto found = values_.find(name);
  return found == values_.end() ? std::string() : found->second;
}

Result<std::string> SqsRequest::needed(const std::string& name) const {
  if (std::string value = text(name); !value.empty()) return value;
  return s3_error(S3Code::kMissingParameter,
                  "The request must contain the parameter " + name + ".");
}

Result<uint64_t> SqsRequest::number(const std::string& name, uint64_t least, uint64_t most,
                                    std::optional<uint64_t> otherwise) const {
  if (otherwise && !has(name)) return *otherwise;
  TRY(const std::string value, needed(name));
  const auto parsed = parse_number(value);
  if (parsed && *parsed >= least && *parsed <= most) return *parsed;
  return s3_error(
      S3Code::kInvalidParameterValue,
      fmt::format("The parameter {} must be an integer between {} and {}.", name, least, most));
}

std::vector<std::string> SqsRequest::list(const std::string& name) const {
  std::vector<std::string> all;
  if (has(name)) all.push_back(text(name));  // some clients leave out the number of a single one
  for (size_t number = 1; has(fmt::format("{}.{}", name, number)); ++number)
    all.push_back(text(fmt::format("{}.{}", name, number)));
  return all;
}

std::vector<std::string> SqsRequest::entries() const {
  std::vector<std::string> all;
  while (true) {
    std::string lead = fmt::format("{}RequestEntry.{}.", action_, all.size() + 1);
    const auto first = values_.lower_bound(lead);
    if (first == values_.end() || !first->first.starts_with(lead)) return all;
    all.push_back(std::move(lead));
  }
}

// ---- answers

SqsAnswer::SqsAnswer(const Call& call) : json_(speaks_json(call)) {}

void SqsAnswer::begin_json_value(std::string_view name) {
  if (!out_.empty() && out_.back() != '{' && out_.back() != '[') out_.push_back(',');
  if (!in_list_) out_.append("\"").append(name).append("\":");
}

void SqsAnswer::text(std::string_view name, std::string_view value) {
  if (json_) {
    begin_json_value(name);
    return append_json_string(out_, value);
  }
  out_.append("<").append(name).append(">");
  append_xml_escaped(out_, value);
  out_.append("</").append(name).append(">");
}

void SqsAnswer::flag(std::string_view name, bool value) {
  const std::string_view word = value ? "true" : "false";
  if (!json_) return text(name, word);
  begin_json_value(name);
  out_.append(word);
}

void SqsAnswer::attributes(const Attributes& all) {
  if (all.empty()) return;
  if (json_) {
    begin_json_value("Attributes");
    out_.push_back('{');
    for (const auto& [name, value] : all) text(name, value);
    return out_.push_back('}');
  }
  for (const auto& [name, value] : all) {
    begin_item("Attribute");
    text("Name", name);
    text("Value", value);
    end_item("Attribute");
  }
}

void SqsAnswer::begin_list(std::string_view name) {
  if (!json_) return;
  begin_json_value(name);
  out_.push_back('[');
  in_list_ = true;
}

void SqsAnswer::end_list() {
  if (json_) out_.push_back(']');
  in_list_ = false;
}

void SqsAnswer::begin_item(std::string_view name) {
  if (json_) begin_json_value(name);
  out_.append(json_ ? "{" : fmt::format("<{}>", name));
  in_list_ = false;
}

void SqsAnswer::end_item(std::string_view name) {
  out_.append(json_ ? "}" : fmt::format("</{}>", name));
  in_list_ = true;
}

HttpResponse SqsAnswer::reply(const Call& call, std::string_view action) const {
  if (json_) return sqs_reply(call, "{" + out_ + "}");
  XmlWriter xml;
  xml.raw(
      fmt::format(R"(<{0}Response xmlns="{1}"><{0}Result>{2}</{0}Result>)"
                  "<ResponseMetadata><RequestId>{3}</RequestId></ResponseMetadata></{0}Response>",
                  action, kSqsNamespace, out_, call.request_id));
  return sqs_reply(call, xml.take());
}

HttpResponse sqs_refusal(const Call& call, const Error& error) {
  S3Code code = answer_of(error, false);
  std::string_view message = client_message(error, code);
  if (code == S3Code::kInvalidAccessKeyId || code == S3Code::kInvalidToken) {
    code = S3Code::kInvalidClientTokenId;
    message = describe(code).message;
  }
  const int status = code == S3Code::kExpiredToken ? 403 : describe(code).status;
  const std::string_view fault = status < 500 ? "Sender" : "Receiver";
  HttpResponse reply;
  if (speaks_json(call)) {
    std::string body =
        fmt::format(R"({{"__type":"com.amazonaws.sqs#{}","message":)", describe(code).name);
    append_json_string(body, message);
    reply = sqs_reply(call, body + "}");
    reply.set("x-amzn-query-error", fmt::format("{};{}", query_code(code), fault));
  } else {
    XmlWriter xml;
    xml.raw(fmt::format(R"(<ErrorResponse xmlns="{}"><Error>)", kSqsNamespace));
    xml.element("Type", fault);
    xml.element("Code", query_code(code));
    xml.element("Message", message);
    xml.close("Error");
    xml.element("RequestId", call.request_id);
    xml.close("ErrorResponse");
    reply = sqs_reply(call, xml.take());
  }
  reply.status = status;
  if (status == 503) reply.set("Retry-After", "1");
  return reply;
}

}  // namespace covey
