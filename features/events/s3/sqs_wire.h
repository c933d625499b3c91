// SQS's two protocols, JSON and query, behind one form of request and one of answer.
// Source: AWS, "Making API requests", SQS developer guide.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "s3gw/ops/call.h"

namespace covey {

// Parameters have the names of the query protocol: "AttributeName.1",
// "DeleteMessageBatchRequestEntry.2.Id".
class SqsRequest {
 public:
  // Errors: kInvalidParameterValue (the body is malformed).
  static Result<SqsRequest> read(const Call& call, std::string_view body);

  const std::string& action() const { return action_; }
  bool has(const std::string& name) const { return values_.contains(name); }
  // Empty: it was not sent.
  std::string text(const std::string& name) const;
  // Errors: kMissingParameter.
  Result<std::string> needed(const std::string& name) const;
  // Errors: kInvalidParameterValue; kMissingParameter where there is no `otherwise`.
  Result<uint64_t> number(const std::string& name, uint64_t least, uint64_t most,
                          std::optional<uint64_t> otherwise) const;
  // The values of "NAME.1", "NAME.2" and so on.
  std::vector<std::string> list(const std::string& name) const;
  // How the names of each entry of a batch begin: "DeleteMessageBatchRequestEntry.1.".
  std::vector<std::string> entries() const;

 private:
  std::string action_;
  std::map<std::string, std::string> values_;
};

// The result of an action, written in the protocol of the request. Names need no escaping.
class SqsAnswer {
 public:
  using Attributes = std::vector<std::pair<std::string_view, std::string>>;

  explicit SqsAnswer(const Call& call);

  void text(std::string_view name, std::string_view value);
  void flag(std::string_view name, bool value);
  void attributes(const Attributes& all);
  // A list has a name in JSON. In XML its items have one, which text() and begin_item() give.
  void begin_list(std::string_view name);
  void end_list();
  void begin_item(std::string_view name);
  void end_item(std::string_view name);

  HttpResponse reply(const Call& call, std::string_view action) const;

 private:
  void begin_json_value(std::string_view name);

  const bool json_;
  bool in_list_ = false;  // directly, not in one of its items
  std::string out_;
};

HttpResponse sqs_refusal(const Call& call, const Error& error);

}  // namespace covey
