#include "features/replication/admin/link_request.h"
#include "features/replication/core/link_table.h"
#include "tests/unit/test.h"

using namespace covey;

namespace {

Result<rows::LinkRow> link_to(const std::string& address, api::RemoteChange remote = {}) {
  rows::LinkRow link;
  link.set_name("core");
  remote.key = "CVAAA";
  remote.secrets = {address, "s3cr3t"};
  return changed_link(link, {.remote = remote});
}

std::string rules_text(const rows::LinkRules& all) {
  std::string text;
  for (const auto& rule : all.rules())
    text += rule.id() + ":" + std::to_string(rule.priority()) + ":" + rule.prefix() +
            (rule.removals() ? ":mirror " : " ");
  return text;
}

}  // namespace

TEST_CASE("a link's address is a scheme and a server, and no error repeats it") {
  EXPECT(link_to("https://core.example:3900/")->address() == "https://core.example:3900");
  EXPECT(link_to("http://[fd00::7]")->address() == "http://[fd00::7]");
  for (const char* wrong : {"s3cr3t:3900", "https://", "https://u:s3cr3t@core", "http://a/s3cr3t",
                            "http://a:0", "http://a:s3cr3t", "http://a\r\ns3cr3t", ""}) {
    const auto link = link_to(wrong);
    EXPECT(link.is(ErrorCode::kInvalid));
    if (!link) EXPECT(link.error().message.find("s3cr3t") == std::string::npos);
  }
}

TEST_CASE("a change of a link keeps what it does not give") {
  const rows::LinkRow before = *link_to("https://core", {.bytes_per_second = 100000});
  const rows::LinkRow after = *changed_link(before, {.remote = {.from_minute = 60u}});
  EXPECT(after.bytes_per_second() == 100000);
  EXPECT(after.from_minute() == 60);
  EXPECT(same_way(before, after));
  EXPECT_FALSE(same_way(before, *changed_link(before, {.remote = {.region = "eu-1"}})));
  EXPECT(changed_link(before, {.remote = {.key = "CVBBB"}})
             .is(ErrorCode::kInvalid));  // without its secret
  EXPECT(changed_link(before, {.plain = true}).is(ErrorCode::kInvalid));
  EXPECT(changed_link(before, {.remote = {.ca = "no certificate"}}).is(ErrorCode::kInvalid));
}

TEST_CASE("the rules of a link leave those of other links alone") {
  const rows::LinkRules cloud = rules_with({}, "cloud", "there", {});
  const api::LinkRuleChange two{.prefixes = {"a/", "b/"}};
  const rows::LinkRules both = rules_with(cloud, "core", "there", two);
  EXPECT(rules_text(both) == "cloud-1:1: core-2:2:a/ core-3:3:b/ ");
  EXPECT(rules_with(both, "core", "there", two).SerializeAsString() == both.SerializeAsString());
  EXPECT(rules_with(both, "core", "there", {}).SerializeAsString() == both.SerializeAsString());

  const rows::LinkRules mirror = rules_with(both, "core", "there", {.mirror = true});
  EXPECT(rules_text(mirror) == "cloud-1:1: core-2:2:a/:mirror core-3:3:b/:mirror ");
  EXPECT(rules_text(rules_with(mirror, "core", "there", {.prefixes = {"b/", "c/"}})) ==
         "cloud-1:1: core-3:3:b/:mirror core-2:2:c/:mirror ");
  EXPECT(rules_without(mirror, "core").SerializeAsString() == cloud.SerializeAsString());
}

TEST_CASE("a bucket is named once, with or without its name there") {
  EXPECT(bucket_pairs({"photos=Old_Photos", "logs"})->at(0).there == "Old_Photos");
  for (const char* wrong : {"photos=", "=photos", "photos/2026", "photos=a/b", "logs"})
    EXPECT(bucket_pairs({"logs", wrong}).is(ErrorCode::kInvalid));
}
