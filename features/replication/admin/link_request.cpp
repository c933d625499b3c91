#include "features/replication/admin/link_request.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/os/address.h"
#include "remote/trust.h"
#include "s3gw/http/header_text.h"
#include "s3gw/ops/names.h"
#include "store/crypt/sealed_rows.h"

namespace covey {
namespace {

using LinkRule = rows::LinkRules::Rule;

constexpr size_t kLinkWordBytesMax = 256;  // an address, a key, a region, the other bucket's name
constexpr size_t kLinkPrefixesMax = 64;
constexpr size_t kLinkPrefixBytesMax = 1024;  // as a key
constexpr size_t kLinkCaBytesMax = 16 << 10;
constexpr size_t kSessionTokenBytesMax = 16 << 10;
constexpr uint64_t kLinkBytesPerSecondMin = 8000;
constexpr const char* kLinkRegionDefault = "us-east-1";

// How a link differs from an import in its messages.
struct WayWords {
  const char *example, *bucket_option, *pause;
  bool takes_password = false;  // the root of a MinIO may have one with spaces and umlauts
};
constexpr WayWords kLinkWords{"https://core.example.net:3900",
                              "use --bucket HERE=THERE to specify the destination bucket",
                              "to stop a link, use `covey link pause`"};
constexpr WayWords kImportWords{"http://old.example.net:9000", "use --bucket to specify a bucket",
                                "to stop an import, use `covey import pause`", true};

std::unexpected<Error> bad_link(std::string why) {
  return fail(ErrorCode::kInvalid, std::move(why));
}

// It goes into a header or a path as it is.
bool is_link_word(std::string_view text, size_t bytes_max = kLinkWordBytesMax) {
  return !text.empty() && text.size() <= bytes_max &&
         std::ranges::all_of(text, [](unsigned char c) { return c > ' ' && c <= '~'; });
}

// No message repeats the address: it may hold a password.
Result<std::string> link_address(std::string text, const WayWords& words) {
  auto wrong = [&words](std::string_view why) {
    return bad_link(fmt::format("{}. Example: {}", why, words.example));
  };
  if (!text.starts_with("http://") && !text.starts_with("https://"))
    return wrong("the address must begin with https:// or http://");
  const size_t host_at = text.find("//") + 2;
  if (text.size() > host_at && text.ends_with('/')) text.pop_back();
  const std::string_view server = std::string_view(text).substr(host_at);
  if (server.find('@') != std::string_view::npos)
    return bad_link(
        "the address must not contain a user name or password; pass the access key with --key, and "
        "the command will prompt for the secret key");
  if (server.find_first_of("/?#") != std::string_view::npos)
    return wrong(fmt::format("the address must not contain a path; {}", words.bucket_option));
  const auto parsed = parse_address(server, 1);
  if (!is_link_word(server) || !parsed || parsed->port == 0)
    return wrong("the address has an invalid host or port");
  return text;
}

Status change_way(rows::LinkRow& link, const api::RemoteChange& request, const WayWords& words) {
  const api::RemoteSecrets& secrets = request.secrets;
  TRY(*link.mutable_address(), link_address(secrets.address.value_or(link.address()), words));
  if (request.key.value_or(link.access_key()) != link.access_key()) link.clear_secret_key();
  link.set_access_key(request.key.value_or(link.access_key()));
  link.set_secret_key(secrets.secret_key.value_or(link.secret_key()));
  link.set_region(request.region.value_or(link.region()));
  if (link.region().empty()) link.set_region(kLinkRegionDefault);
  link.set_virtual_hosts(request.virtual_hosts.value_or(link.virtual_hosts()));
  auto fits_scope = [](const std::string& text) {
    return is_link_word(text) && text.find_first_of("/,") == std::string::npos;
  };
  if (!fits_scope(link.access_key()))
    return bad_link("invalid value for --key: expected an access key issued by the remote store");
  const std::string& secret = link.secret_key();
  const bool is_password = words.takes_password && !secret.empty() &&
                           secret.size() <= kLinkWordBytesMax &&
                           std::ranges::none_of(secret, is_control);
  if (!is_link_word(secret) && !is_password)
    return bad_link(secret.empty() ? "the secret key is missing"
                                   : "the secret key is too long or contains a space or another "
                                     "invalid character; enter only the secret key");
  if (!fits_scope(link.region()))
    return bad_link("invalid value for --region: expected a name such as eu-central-1");

  link.set_ca(request.ca.value_or(link.ca()));
  if (link.ca().empty()) return {};
  if (!link.address().starts_with("https://"))
    return bad_link(
        "--ca requires an https:// address; use `--ca system` to remove the link's custom CA");
  if (link.ca().size() > kLinkCaBytesMax || !holds_certificates(link.ca()))
    return bad_link(fmt::format("--ca requires a PEM certificate file of at most {} KiB",
                                kLinkCaBytesMax >> 10));
  return {};
}

Status change_pace(rows::LinkRow& link, const api::RemoteChange& request, const WayWords& words) {
  link.set_bytes_per_second(request.bytes_per_second.value_or(link.bytes_per_second()));
  if (link.bytes_per_second() > 0 && link.bytes_per_second() < kLinkBytesPerSecondMin)
    return bad_link(fmt::format("--bandwidth must be at least 64kbit; {}", words.pause));
  const uint64_t from = request.from_minute.value_or(link.from_minute());
  const uint64_t until = request.until_minute.value_or(link.until_minute());
  if (from >= kMinutesOfDay || until >= kMinutesOfDay)
    return bad_link("invalid value for --hours: expected a time range such as 22:00-06:00");
  link.set_from_minute(static_cast<uint32_t>(from));
  link.set_until_minute(static_cast<uint32_t>(until));
  if (!request.priority) return {};
  TRY(const auto first, link_prefixes(request.priority->first, "--first"));
  link.clear_first();
  for (const std::string& prefix : first)
    if (!prefix.empty()) link.add_first(prefix);
  return {};
}

// Clients send all rules back when they add one, so ids and priorities differ within a bucket.
void name_new_rule(LinkRule& rule, const rows::LinkRules& all) {
  for (int64_t number = 1;; ++number) {
    const std::string id = fmt::format("{}-{}", rule.link(), number);
    if (std::ranges::any_of(all.rules(), [&](const LinkRule& other) {
          return other.id() == id || other.priority() == number;
        }))
      continue;
    rule.set_id(id), rule.set_priority(number);
    return;
  }
}

}  // namespace

Result<rows::LinkRow> changed_link(rows::LinkRow link, const api::LinkChange& request) {
  if (!is_row_name(link.name()))
    return bad_link("a link name must consist of 1 to 64 letters, digits, '-' or '_'");
  const bool is_new = link.address().empty(), plain = request.plain.value_or(link.plain());
  if (!is_new && plain != link.plain())
    return bad_link("--plain cannot be changed; remove the link and add it again");
  link.set_plain(plain);
  link.set_users(request.users.value_or(link.users()));
  if (link.plain() && link.users())
    return bad_link(
        "--users requires a Covey cluster as the destination and cannot be used with --plain");
  TRY_STATUS(change_way(link, request.remote, kLinkWords));
  TRY_STATUS(change_pace(link, request.remote, kLinkWords));
  return link;
}

Result<rows::LinkRow> changed_old_store(rows::LinkRow old, const api::RemoteChange& request) {
  if (request.key.value_or(old.access_key()) != old.access_key()) old.clear_session_token();
  old.set_session_token(request.secrets.session_token.value_or(old.session_token()));
  if (!old.session_token().empty() && !is_link_word(old.session_token(), kSessionTokenBytesMax))
    return bad_link(fmt::format(
        "a session token must be at most {} KiB and contain no spaces; enter only the token",
        kSessionTokenBytesMax >> 10));
  TRY_STATUS(change_way(old, request, kImportWords));
  TRY_STATUS(change_pace(old, request, kImportWords));
  return old;
}

Result<rows::LinkRow> import_pace(const api::RemoteChange& request) {
  rows::LinkRow pace;
  TRY_STATUS(change_pace(pace, request, kImportWords));
  return pace;
}

api::RemotePace pace_of(const rows::LinkRow& link) {
  return {link.bytes_per_second(), link.from_minute(), link.until_minute()};
}

Result<std::vector<NamedBucket>> bucket_pairs(const std::vector<std::string>& given) {
  std::vector<NamedBucket> all;
  for (const std::string& text : given) {
    const size_t sign = text.find('=');
    const bool both = sign != std::string::npos;
    NamedBucket pair{text.substr(0, sign), both ? text.substr(sign + 1) : ""};
    // Other stores have older rules for names, with capitals and '_'.
    const bool fits = !both || (is_link_word(pair.there) &&
                                pair.there.find_first_of("/?#%=:@") == std::string::npos);
    if (!valid_bucket_name(pair.here) || !fits)
      return bad_link("--bucket " + text +
                      ": a bucket name must consist of 3 to 63 lowercase letters, digits, '.' or "
                      "'-', without a path");
    if (std::ranges::find(all, pair.here, &NamedBucket::here) != all.end())
      return bad_link("--bucket " + pair.here + " is specified more than once");
    all.push_back(std::move(pair));
    if (all.size() > kLinkBucketsMax)
      return bad_link(fmt::format(
          "at most {} buckets can be specified at a time; run the command again for the rest",
          kLinkBucketsMax));
  }
  return all;
}

Result<std::vector<std::string>> link_prefixes(const std::vector<std::string>& given,
                                               const char* option) {
  std::vector<std::string> all;
  for (const std::string& one : given) {
    if (one.size() > kLinkPrefixBytesMax)
      return bad_link(fmt::format("the value of {} must be at most {} bytes long", option,
                                  kLinkPrefixBytesMax));
    if (std::ranges::find(all, one) == all.end()) all.push_back(one);
    if (all.size() > kLinkPrefixesMax)
      return bad_link(
          fmt::format("{} can be specified at most {} times", option, kLinkPrefixesMax));
  }
  return all;
}

std::vector<LinkRule> rules_for(const rows::LinkRules& all, std::string_view link) {
  std::vector<LinkRule> found;
  for (const LinkRule& rule : all.rules())
    if (rule.link() == link) found.push_back(rule);
  return found;
}

rows::LinkRules rules_without(rows::LinkRules all, std::string_view link) {
  auto& rules = *all.mutable_rules();
  rules.erase(std::remove_if(rules.begin(), rules.end(),
                             [link](const LinkRule& rule) { return rule.link() == link; }),
              rules.end());
  return all;
}

rows::LinkRules rules_with(const rows::LinkRules& all, const std::string& link,
                           const std::string& there, const api::LinkRuleChange& request) {
  const std::vector<LinkRule> before = rules_for(all, link);
  LinkRule model;
  model.set_link(link), model.set_markers(true), model.set_replicas(true);
  model.set_existing(before.empty() || before.front().existing());
  model.set_removals(!before.empty() && before.front().removals());

  rows::LinkRules next = all;
  std::vector<std::string> missing = request.prefixes;
  if (missing.empty() && before.empty()) missing.emplace_back();
  if (!missing.empty()) {
    next.clear_rules();
    for (const LinkRule& rule : all.rules()) {
      const bool ours = rule.link() == link;
      if (!ours || (rule.tags().empty() && !rule.disabled() && std::erase(missing, rule.prefix())))
        *next.add_rules() = rule;
    }
  }
  for (const std::string& prefix : missing) {
    LinkRule rule = model;
    rule.set_prefix(prefix);
    name_new_rule(rule, next);
    *next.add_rules() = std::move(rule);
  }
  for (LinkRule& rule : *next.mutable_rules()) {
    if (rule.link() != link) continue;
    rule.set_bucket(there);
    if (request.existing) rule.set_existing(*request.existing);
    // A removal or a marker has no tags by which a rule could choose it.
    if (request.mirror && rule.tags().empty()) rule.set_removals(*request.mirror);
    if (request.mirror && rule.removals()) rule.set_markers(true);
  }
  return next;
}

}  // namespace covey
