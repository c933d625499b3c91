// The table of cases: cases.txt says how to read it.
#include <fmt/format.h>

#include <nlohmann/json.hpp>

#include "store/policy/names.h"
#include "store/policy/policy.h"
#include "tests/unit/test.h"

using namespace covey;
using nlohmann::json;

namespace {

const std::string_view kPolicyCases =
#include "tests/unit/store/policy/cases.txt"
    ;
constexpr const char* kAnn = "111122223333";
constexpr const char* kBobId = "444455556666";
constexpr WallTime kNow{1'781'524'800'000};

std::vector<std::string> split_case(std::string_view text, std::string_view by) {
  std::vector<std::string> parts;
  while (true) {
    const size_t end = text.find(by);
    parts.emplace_back(text.substr(0, end));
    if (end == std::string_view::npos) return parts;
    text.remove_prefix(end + by.size());
  }
}

// What a statement does not say in the table.
json completed(json statement) {
  if (!statement.is_object()) return statement;
  const std::pair<const char*, json> defaults[] = {
      {"Principal", "*"},
      {"Action", "s3:*"},
      {"Resource", json::array({"arn:aws:s3:::b", "arn:aws:s3:::b/*"})}};
  if (!statement.contains("Effect")) statement["Effect"] = "Allow";
  for (const auto& [field, value] : defaults)
    if (!statement.contains(field) && !statement.contains(std::string("Not") + field))
      statement[field] = value;
  return statement;
}

std::string document_of(const std::string& cell) {
  json said = json::parse(cell, nullptr, false);
  const bool whole = said.is_discarded() || said.contains("Statement") || said.contains("Version");
  if (whole) return cell;
  json statements = json::array();
  if (said.is_object()) said = json::array({said});
  for (const json& statement : said) statements.push_back(completed(statement));
  return json{{"Version", "2012-10-17"}, {"Statement", statements}}.dump();
}

struct CaseRequest {
  PolicyUser who;
  std::string action, resource = "arn:aws:s3:::b";
  std::optional<std::string> version;
  RequestContext context;
  std::map<std::string, std::string> tags;
  bool looked = true;
};

void say(CaseRequest& request, const std::string& word) {
  const size_t equals = word.find('=');
  const std::string key = word.substr(0, equals), value = word.substr(equals + 1);
  std::string_view tag;
  const PolicyKey* known = find_policy_key(key, tag);
  DOCTEST_REQUIRE_MESSAGE(known, key);
  if (known->name == "s3:existingobjecttag/")
    request.tags[std::string(tag)] = value;
  else if (known->name == "s3:requestobjecttag/")
    request.context.tags[std::string(tag)] = value;
  else if (known->name == "s3:versionid")
    request.version = value;
  else
    request.context.set(known->name, value);
}

CaseRequest request_of(const std::string& cell) {
  CaseRequest request;
  request.context.now = kNow;
  const std::vector<std::string> words = split_case(cell, " ");
  if (words[0] == "ann") request.who = {false, kAnn, "ann"};
  if (words[0] == "bob") request.who = {false, kBobId, "bob"};
  request.action = "s3:" + words.at(1);
  for (size_t i = 2; i < words.size(); ++i) {
    if (words[i] == "?")
      request.looked = false;
    else if (words[i] == "upload")
      request.context.of_upload = true;
    else if (words[i].find('=') != std::string::npos)
      say(request, words[i]);
    else
      request.resource += "/" + words[i];
  }
  return request;
}

std::string answer_to(const Policy& policy, const CaseRequest& request) {
  const PolicyQuestion question{request.who,
                                request.action,
                                request.resource,
                                kAnn,
                                request.version,
                                request.context,
                                request.looked ? &request.tags : nullptr};
  const Policy::Ruling ruling = policy.ask(question);
  if (ruling.answer == Policy::Ruling::Answer::kDeny)
    return fmt::format("deny {}", ruling.by ? ruling.by->number : 0);
  if (ruling.wants_tags) return "tags";
  if (ruling.answer == Policy::Ruling::Answer::kNothing) return "nothing";
  return fmt::format("allow {}", ruling.by->number);
}

std::string outcome_of(const std::string& document, const std::string& request, std::string& why) {
  auto policy = Policy::read(document);
  Status good = policy ? Status() : Status(std::unexpected<Error>(policy.error()));
  if (good && request == "put") good = check_bucket_policy(*policy, "b");
  if (good && request == "put user") good = check_user_policy(*policy);
  if (!good) {
    why = good.error().message;
    return "refused";
  }
  if (request.starts_with("put")) return "ok";
  if (request == "status") return policy->is_public() ? "public" : "not public";
  return answer_to(*policy, request_of(request));
}

}  // namespace

TEST_CASE("every case of the table") {
  size_t cases = 0;
  for (const std::string& line : split_case(kPolicyCases, "\n")) {
    if (line.empty() || line.starts_with('#')) continue;
    const std::vector<std::string> cells = split_case(line, " | ");
    DOCTEST_REQUIRE_MESSAGE(cells.size() == 4, line);
    std::string why = cells[3];
    const std::string outcome = outcome_of(document_of(cells[0]), cells[1], why);
    DOCTEST_CHECK_MESSAGE(outcome == cells[2], line);
    DOCTEST_CHECK_MESSAGE(why == cells[3], line);
    ++cases;
  }
  EXPECT(cases >= 300);
}
