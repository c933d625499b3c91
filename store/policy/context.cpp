#include "store/policy/context.h"

#include <fmt/format.h>
#include <xxhash.h>

#include <algorithm>
#include <chrono>

#include "store/policy/names.h"
#include "store/policy/pattern.h"

namespace covey {
namespace {

using Values = std::vector<std::string>;
using Tags = std::map<std::string, std::string>;

constexpr size_t kAccountDigits = 12;
constexpr uint64_t kAccounts = 1'000'000'000'000;

std::string iso_time(WallTime time) {
  using namespace std::chrono;
  const sys_seconds at(seconds(time.ms / 1000));
  const sys_days day = floor<days>(at);
  const year_month_day date(day);
  const hh_mm_ss clock(at - day);
  return fmt::format("{:04}-{:02}-{:02}T{:02}:{:02}:{:02}Z", static_cast<int>(date.year()),
                     static_cast<unsigned>(date.month()), static_cast<unsigned>(date.day()),
                     clock.hours().count(), clock.minutes().count(), clock.seconds().count());
}

// Names of keys are compared without regard to case, and the tag's is a part of the name. Two tags
// may differ in nothing else: the one that is written alike counts.
Values tag_value(const Tags& tags, std::string_view key) {
  if (auto same = tags.find(std::string(key)); same != tags.end()) return {same->second};
  const std::string wanted = lower(key);
  for (const auto& [name, value] : tags)
    if (lower(name) == wanted) return {value};
  return {};
}

Values value_of_user(std::string_view key, const PolicyUser& who) {
  const bool role = !who.role.empty();
  if (key == "aws:userid" && role) return {std::string(who.id) + ":" + std::string(who.session)};
  if (key == "aws:userid") return {who.anonymous ? "anonymous" : std::string(who.id)};
  if (key == "aws:principaltype")
    return {who.anonymous ? "Anonymous" : role ? "AssumedRole" : "User"};
  if (who.anonymous) return {};
  if (key == "aws:username") return role ? Values() : Values{std::string(who.name)};
  if (key == "aws:principalarn")
    return {role ? role_arn(who.id, who.role) : user_arn(who.id, who.name)};
  if (key == "aws:principalaccount") return {account_of(who.id)};
  return {};
}

}  // namespace

std::string account_of(std::string_view user_id) {
  const bool number =
      user_id.size() == kAccountDigits &&
      std::all_of(user_id.begin(), user_id.end(), [](char c) { return c >= '0' && c <= '9'; });
  if (number) return std::string(user_id);
  return fmt::format("{:012}", XXH64(user_id.data(), user_id.size(), 0) % kAccounts);
}

std::string user_arn(std::string_view user_id, std::string_view name) {
  return fmt::format("arn:aws:iam::{}:user/{}", account_of(user_id), name);
}

std::string role_arn(std::string_view role_id, std::string_view role) {
  return fmt::format("arn:aws:iam::{}:role/{}", account_of(role_id), role);
}

// What was said last counts.
const std::string* RequestContext::find(std::string_view key) const {
  for (auto said = said_.rbegin(); said != said_.rend(); ++said)
    if (said->first == key) return &said->second;
  return nullptr;
}

std::vector<std::string> values_of(const PolicyKey& key, std::string_view tag, Reading& reading) {
  const PolicyQuestion& question = reading.question;
  const RequestContext& context = question.context;
  const std::string_view name = key.name;
  if (name == "s3:existingobjecttag/") {
    reading.wants_tags |= !question.tags;
    return question.tags ? tag_value(*question.tags, tag) : Values();
  }
  if (name == "s3:requestobjecttag/") return tag_value(context.tags, tag);
  if (name == "s3:requestobjecttagkeys") {
    Values keys;
    for (const auto& [one, value] : context.tags) keys.push_back(one);
    return keys;
  }
  const std::string named = name == kClaimKey ? std::string() : std::string(name);
  const auto claim = context.claims.find(named + lower(tag));
  if (claim != context.claims.end()) return claim->second;
  if (name == kClaimKey) return {};
  if (name == "s3:versionid" && question.version) return {std::string(*question.version)};
  if (name == "aws:currenttime") return {iso_time(context.now)};
  if (name == "aws:epochtime") return {std::to_string(context.now.ms / 1000)};
  if (name == "aws:resourceaccount" || name == "s3:resourceaccount")
    return {account_of(question.owner)};
  if (name == "aws:viaawsservice" || name == "aws:principalisawsservice") return {"false"};
  if (const std::string* said = context.find(name)) return {*said};
  if (question.as_minio) {
    if (name == "aws:userid") return {std::string(question.who.name)};
    if (name == "aws:referer" || name == "aws:useragent" || name == "s3:versionid") return {""};
  }
  return value_of_user(name, question.who);
}

}  // namespace covey
