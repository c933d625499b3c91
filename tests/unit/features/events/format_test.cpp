// What the tests against a cluster cannot cause: bytes that are no text, batches, rare names.
#include "features/events/s3/format.h"

#include <nlohmann/json.hpp>

#include "features/events/core/rules.h"
#include "features/events/s3/event_names.h"
#include "features/events/s3/target_arn.h"
#include "tests/unit/test.h"

namespace covey {
namespace {

using Change = rows::ChangeRow;
constexpr auto kAws = rows::TargetRow::AWS, kMinio = rows::TargetRow::MINIO;

nlohmann::json parsed(const std::string& text) {
  nlohmann::json json = nlohmann::json::parse(text, nullptr, false);
  INFO(text);
  REQUIRE(!json.is_discarded());
  return json;
}

rows::Event event_of(Change::Name name, const std::string& text) {
  rows::Event event;
  event.set_bucket("b");
  event.set_key(text);
  event.set_rule(text);
  Change& change = *event.mutable_change();
  change.set_name(name);
  change.set_sequencer(std::string(32, '\xab'));
  change.set_content_type(text);
  change.mutable_origin()->set_agent(text);
  change.mutable_origin()->set_user(text);
  Change::Metadata& one = *change.add_metadata();
  one.set_name(text);
  one.set_value(text);
  return event;
}

TEST_CASE("a batch of every kind of change is JSON, whatever bytes it holds") {
  std::string bytes;
  for (int byte = 0; byte < 256; ++byte) bytes.push_back(static_cast<char>(byte));
  std::vector<rows::Event> events;
  for (int name = Change::PUT; name < Change::TEST; ++name)
    events.push_back(event_of(static_cast<Change::Name>(name), bytes));
  for (auto format : {kAws, kMinio}) {
    nlohmann::json records = parsed(event_message(events, format, "r"))["Records"];
    REQUIRE(records.size() == events.size());
    for (size_t at = 0; at < events.size(); ++at) {
      const Change::Name name = events[at].change().name();
      const std::string told =
          (format == kAws ? "s3:" : "") + records[at]["eventName"].get<std::string>();
      EXPECT(told == event_name(name, format));
      EXPECT((changes_named(told, format).value_or(0) & bit_of(name)) != 0);
    }
  }
}

TEST_CASE("the test event has no record in MinIO's format") {
  const rows::Event event = test_event("b", "ID", {0});
  EXPECT(event_message({&event, 1}, kMinio, "r") ==
         R"({"EventName":"s3:TestEvent","Key":"b","Records":[]})");
}

TEST_CASE("an event's id depends on the change, not on the rule that wants it") {
  const rows::Event event = event_of(Change::PUT, "k");
  rows::Event other = event;
  other.set_rule("another");
  EXPECT(event_id(event).size() == 32);
  EXPECT(event_id(other) == event_id(event));
  other.mutable_change()->set_sequencer(std::string(32, 'x'));
  EXPECT(event_id(other) != event_id(event));
  EXPECT(event_id(event_of(Change::TAGS_PUT, "k")) != event_id(event));
  EXPECT(event_id(test_event("b", "1", {0})) != event_id(test_event("b", "2", {0})));
}

TEST_CASE("what names ask for") {
  const uint32_t created =
      bit_of(Change::PUT) | bit_of(Change::POST) | bit_of(Change::COPY) | bit_of(Change::COMPLETE);
  for (auto format : {kAws, kMinio}) {
    EXPECT(changes_named("s3:ObjectCreated:*", format) == created);
    EXPECT(changes_named("s3:ObjectCreated:PutTagging", format) == bit_of(Change::TAGS_PUT));
    EXPECT(changes_named("s3:ObjectTransition:*", format) == bit_of(Change::TRANSITION));
    EXPECT(changes_named("s3:ObjectAccessed:*", format) == 0u);
    for (const char* unknown : {"", "*", "s3:*", "s3:Object*", "ObjectCreated:Put", "s3:TestEvent"})
      EXPECT(!changes_named(unknown, format));
  }
  EXPECT(changes_named("s3:ObjectRemoved:Delete", kAws) == bit_of(Change::DELETE));
  EXPECT(changes_named("s3:ObjectRemoved:Delete", kMinio) ==
         (bit_of(Change::DELETE) | bit_of(Change::EXPIRE)));
}

TEST_CASE("ARNs") {
  EXPECT(parse_target_arn("arn:minio:sqs:eu-1:_:kafka")->name == "_");
  EXPECT(parse_target_arn("arn:covey:sqs::a:kafka")->kind == "kafka");
  EXPECT(parse_target_arn("arn:aws-cn:sns:r:1:a")->name == "a");
  for (const char* wrong : {"", "arn:::::", "arn:covey:sqs::a:", "arn:aws:sqs:r:1:a:b",
                            "arn:aws:lambda:r:1:a", "arn:aws:sqs:r:1:a b"})
    EXPECT(!parse_target_arn(wrong));
}

}  // namespace
}  // namespace covey
