#include "store/iam/iam.h"

#include <algorithm>

#include "base/core/log.h"
#include "store/iam/ready_made.h"
#include "store/policy/context.h"

namespace covey {
namespace {

// A row's key begins with one of these words and a space. Only what stands last may have spaces.
constexpr std::string_view kKinds[] = {"user", "group", "role", "policy", "provider"};
constexpr std::string_view kLinks[] = {"has", "in"};  // "has ARN ID", "in GROUP ID"

std::string_view word(IamKind kind) { return kKinds[static_cast<size_t>(kind)]; }
std::string_view word(Iam::Link link) { return kLinks[static_cast<size_t>(link)]; }

std::string target_of(Iam::Link link, std::string_view to) {
  return link == Iam::Link::kGroup ? lower(to) : std::string(to);
}

std::string_view last_part(std::string_view arn) {
  const size_t slash = arn.rfind('/');
  return slash == std::string_view::npos ? std::string_view() : arn.substr(slash + 1);
}

}  // namespace

// AWS keeps the way a name was written, and lets no two differ in nothing else.
std::string iam_key(IamKind kind, std::string_view name) {
  const std::string shown = kind == IamKind::kUser ? std::string(name) : lower(name);
  return std::string(word(kind)) + " " + shown;
}

std::string iam_key(Iam::Link link, std::string_view id, std::string_view to) {
  return std::string(word(link)) + " " + target_of(link, to) + " " + std::string(id);
}

std::string_view iam_noun(IamKind kind) { return word(kind); }

void add_policy_version(rows::IamRow& policy, std::string document, WallTime now, bool in_force) {
  policy.set_last_version(policy.last_version() + 1);
  rows::IamRow::Version& version = *policy.add_versions();
  version.set_number(policy.last_version());
  version.set_document(std::move(document));
  version.set_created_ms(now.ms);
  if (in_force) policy.set_version(version.number());
  policy.set_updated_ms(now.ms);
}

std::string iam_arn(IamKind kind, const rows::IamRow& row) {
  if (kind == IamKind::kProvider)
    return "arn:aws:iam::" + row.account() + ":oidc-provider/" + row.name();
  return "arn:aws:iam::" + row.account() + ":" + std::string(word(kind)) + row.path() + row.name();
}

std::string policy_arn(const Iam& iam, std::string_view name) {
  if (name.starts_with("arn:")) return iam.document(name).empty() ? "" : std::string(name);
  const IamRef managed = iam.find(IamKind::kPolicy, name);
  if (managed && managed->name() == name) return iam_arn(IamKind::kPolicy, *managed);
  return ready_made_policy(name).empty() ? "" : std::string(kAwsPolicy).append(name);
}

std::string policy_label(const Iam& iam, const std::string& arn) {
  return policy_arn(iam, last_part(arn)) == arn ? std::string(last_part(arn)) : arn;
}

Iam::Iam(ControlTables& tables) : tables_(tables) {
  tables_.on_change(kIamTable, [this](std::string_view key) {
    reload(key);
    for (const auto& watcher : watchers_) watcher();
  });
  for (const auto& [key, row] : tables_.list(kIamTable)) reload(key);
}

void Iam::reload(std::string_view key) {
  const auto kept = tables_.get(kIamTable, key);
  const std::string_view kind = key.substr(0, key.find(' '));
  if (std::find(std::begin(kLinks), std::end(kLinks), kind) != std::end(kLinks)) {
    if (kept)
      links_.emplace(key);
    else
      links_.erase(std::string(key));
    return;
  }
  rows_.erase(std::string(key));
  if (!kept) return;
  auto row = std::make_shared<rows::IamRow>();
  if (row->ParseFromString(*kept))
    rows_[std::string(key)] = std::move(row);
  else
    log_error("cannot read IAM record \"{}\"", key);
}

IamRef Iam::find(IamKind kind, std::string_view name) const {
  const auto it = rows_.find(iam_key(kind, name));
  return it == rows_.end() ? nullptr : it->second;
}

std::vector<IamRef> Iam::list(IamKind kind) const {
  std::vector<IamRef> all;
  const std::string begin = iam_key(kind, "");
  for (auto it = rows_.lower_bound(begin); it != rows_.end() && it->first.starts_with(begin); ++it)
    all.push_back(it->second);
  return all;
}

std::optional<std::string> Iam::name_of(std::string_view id) const {
  if (const IamRef user = find(IamKind::kUser, id)) return user->name();
  for (const IamRef& role : list(IamKind::kRole))
    if (role->id() == id) return role->name();
  return std::nullopt;
}

std::string Iam::document(std::string_view arn) const {
  if (arn.starts_with(kAwsPolicy)) return std::string(ready_made_policy(last_part(arn)));
  const IamRef policy = find(IamKind::kPolicy, last_part(arn));
  if (!policy || iam_arn(IamKind::kPolicy, *policy) != arn) return {};
  for (const auto& version : policy->versions())
    if (version.number() == policy->version()) return version.document();
  return {};
}

std::vector<std::string> Iam::links(Link link, std::string_view id) const {
  std::vector<std::string> found;
  const std::string begin = std::string(word(link)) + " ", end = " " + std::string(id);
  for (auto it = links_.lower_bound(begin); it != links_.end() && it->starts_with(begin); ++it) {
    const size_t space = it->find(' ', begin.size());
    if (space != std::string::npos && std::string_view(*it).substr(space) == end)
      found.push_back(it->substr(begin.size(), space - begin.size()));
  }
  return found;
}

std::vector<std::string> Iam::linked(Link link, std::string_view to) const {
  std::vector<std::string> found;
  const std::string begin = iam_key(link, "", to);
  for (auto it = links_.lower_bound(begin); it != links_.end() && it->starts_with(begin); ++it)
    found.push_back(it->substr(begin.size()));
  return found;
}

}  // namespace covey
