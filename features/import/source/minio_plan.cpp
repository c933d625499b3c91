#include "features/import/source/minio_plan.h"

#include <fmt/format.h>

#include "base/core/ids.h"
#include "features/import/source/minio_json.h"
#include "features/import/source/minio_policy.h"
#include "store/iam/iam.h"
#include "store/objects/model/digest.h"
#include "store/objects/users/key_terms.h"
#include "store/objects/users/key_users.h"

namespace covey {
namespace {

constexpr size_t kMinioSentencesMax = 100, kMinioNamesShownMax = 10;
constexpr size_t kMinioRowsMax = 40'000;
constexpr std::string_view kRootPolicy =
    R"({"Statement":[{"Effect":"Allow","Action":["s3:*","admin:ServerInfo"],"Resource":"*"}]})";

// The same in every run, so that a second run finds what the first has made.
std::string derived_id(std::string_view from, std::string_view kind, std::string_view name) {
  return hex_encode(digest(DigestKind::kSha256, fmt::format("MinIO {} {} {}", from, kind, name)));
}

// A name that IAM takes, and that nobody else has.
std::string other_name(std::string_view name, std::string_view id) {
  std::string other(name.substr(0, 48));
  std::ranges::replace_if(other, [](char c) { return !is_iam_name({&c, 1}); }, '_');
  return other + "-minio-" + std::string(id.substr(0, 6));
}

std::string some_names(const std::vector<std::string>& names) {
  std::string text;
  for (size_t i = 0; i < std::min(names.size(), kMinioNamesShownMax); ++i)
    text += (i == 0 ? "" : ", ") + foreign_name(names[i]);
  if (names.size() > kMinioNamesShownMax)
    text += fmt::format(" and {} more", names.size() - kMinioNamesShownMax);
  return text;
}

void shorten_list(std::vector<std::string>& sentences) {
  if (sentences.size() <= kMinioSentencesMax) return;
  const size_t more = sentences.size() - kMinioSentencesMax;
  sentences.resize(kMinioSentencesMax);
  sentences.push_back(fmt::format("And {} more.", more));
}

class MinioPlanner {
 public:
  MinioPlanner(const MinioExport& minio, const rows::ImportRow& import, const UsersHere& here,
               WallTime now)
      : minio_(minio), import_(import), here_(here), now_(now) {
    for (const auto& [key, row] : here.rows) {
      const auto subject = subject_of(key, row.value);
      if (!subject || !subject->is_user()) continue;
      ids_by_name_[subject->name].insert(subject->id);
      if (!here.brought.contains(user_row(subject->id))) users_before_.insert(subject->id);
    }
  }

  Result<MinioPlan> run() {
    TRY_STATUS(plan_root());
    for (const auto& [name, document] : minio_.policies) plan_policy(name, document);
    for (const auto& [name, user] : minio_.users) plan_user(name, user);
    for (const auto& [name, group] : minio_.groups) plan_group(name, group);
    for (const auto& [name, account] : minio_.service_accounts) plan_account(name, account);
    for (const std::string& name : minio_.outsiders)
      list("LDAP and OpenID users and groups are not imported", name);
    // Each row has a mark beside it, and the cluster needs room for its own users, too.
    if (plan_.wanted.size() > kMinioRowsMax)
      return fail(
          ErrorCode::kInvalid,
          fmt::format("MinIO's users, keys and permissions require {} records, but at most {} can "
                      "be imported. Remove unused ones from MinIO, or import with --no-users",
                      plan_.wanted.size(), kMinioRowsMax));
    std::vector<std::string>& notes = plan_.survey.notes;
    for (const auto& [what, names] : lists_)
      notes.insert(notes.begin(), what + ": " + some_names(names) + ".");
    shorten_list(notes);
    shorten_list(plan_.survey.clashes);
    notes.push_back("Temporary credentials (STS) and LDAP or OpenID logins are not imported.");
    return std::move(plan_);
  }

 private:
  static SyncedKey user_row(const std::string& id) { return {kSyncedIam, "user " + id}; }
  void want(SyncedKey key, std::string value) {
    plan_.wanted[std::move(key)].value = std::move(value);
  }
  void list(const std::string& what, const std::string& name) { lists_[what].push_back(name); }
  void clash(std::string sentence) { plan_.survey.clashes.push_back(std::move(sentence)); }
  void remark(std::string_view kind, std::string_view name, const PolicyRemarks& remarks) {
    for (const std::string& one : remarks)
      plan_.survey.notes.push_back(fmt::format("{} {}: {}.", kind, foreign_name(name), one));
  }
  bool was_here(const SyncedKey& key) const {
    return here_.rows.contains(key) && !here_.brought.contains(key);
  }

  std::optional<AccessKey> key_here(const std::string& access_key) const {
    const auto row = here_.rows.find({kSyncedKeys, access_key});
    return row == here_.rows.end() ? std::nullopt : access_key_of(access_key, row->second.value);
  }
  // Also a key that an operator has made in the place of one that was brought.
  bool key_was_here(const std::string& access_key) const {
    const auto key = key_here(access_key);
    return was_here({kSyncedKeys, access_key}) || (key && !is_from_minio(key->terms));
  }
  // An earlier import has brought this very key.
  bool came_earlier(const std::string& access_key, const std::string& secret) const {
    const auto key = key_here(access_key);
    return key && key->secret_key == secret && key->terms && key->terms->minio_root == plan_.root;
  }
  bool is_anothers_name(const std::string& name, const std::string& id) const {
    const auto ids = ids_by_name_.find(name);
    return ids != ids_by_name_.end() && !ids->second.contains(id);
  }
  rows::IamRow iam_row_here(const SyncedKey& key) const {
    rows::IamRow row;
    const auto found = here_.rows.find(key);
    if (found == here_.rows.end() || !row.ParseFromString(found->second.value)) row.Clear();
    return row;
  }

  // An operator's tags on the row stay.
  rows::IamRow iam_row(const SyncedKey& key, const std::string& id, const std::string& name,
                       const std::string& account_id) const {
    rows::IamRow row = iam_row_here(key);
    if (row.id() != id) row.Clear(), row.set_created_ms(now_.ms);
    row.set_id(id);
    row.set_name(name);
    row.set_path("/");
    row.set_account(account_of(account_id));
    return row;
  }

  void want_user(const std::string& id, const std::string& name) {
    rows::IamRow row = iam_row(user_row(id), id, name, id);
    row.set_minio_root(plan_.root);
    want(user_row(id), row.SerializeAsString());
  }
  void want_key(AccessKey key, KeyTerms terms) {
    const auto known = key_here(key.access_key);
    key.created = known ? known->created : now_;
    terms.minio_root = plan_.root;
    key.terms = std::make_shared<const KeyTerms>(std::move(terms));
    want({kSyncedKeys, key.access_key}, value_of_key(key));
  }
  void attach(const std::string& id, const std::vector<std::string>& policies) {
    for (const std::string& name : policies)
      if (const auto arn = arns_.find(name); arn != arns_.end())
        want({kSyncedIam, fmt::format("has {} {}", arn->second, id)}, "1");
  }

  // ---- the root

  struct Holder {
    std::string id, name;
  };

  Holder want_root_user(const std::string& id, std::string name) {
    if (is_anothers_name(name, id)) {
      const std::string taken = std::exchange(name, other_name(name, id));
      clash(
          fmt::format("A user named {} already exists in this cluster. MinIO's root user keeps its "
                      "access key and is imported as {}.",
                      foreign_name(taken), name));
    }
    want_user(id, name);
    want({kSyncedPolicies, id + "/minio-root"},
         carry_minio_policy(kRootPolicy, account_of(plan_.root)).document);
    return {id, name};
  }

  Status plan_root() {
    const std::string &access_key = import_.old().access_key(),
                      &secret = import_.old().secret_key();
    if (minio_.users.contains(access_key) || minio_.service_accounts.contains(access_key))
      return fail(ErrorCode::kDenied,
                  "this access key does not belong to MinIO's root user, whose secret is not "
                  "included in the export. Use the MINIO_ROOT_USER key, or import with --no-users");
    const auto known = key_here(access_key);
    const bool before = key_was_here(access_key);
    if (before && (!known || known->secret_key != secret))
      return fail(
          ErrorCode::kConflict,
          fmt::format("the MinIO root key {0} already exists in this cluster with a different "
                      "secret. Delete it with `covey key delete {0}`, or import with --no-users",
                      foreign_name(access_key)));
    if (Status good = check_access_key(access_key, secret); !good)
      return fail(ErrorCode::kInvalid, "cannot import the MinIO root key: " + good.error().message +
                                           ". Import with --no-users");
    plan_.root = !import_.owner().empty() ? import_.owner()
                 : known                  ? known->user_id
                                          : derived_id("", "root", access_key);
    // The root of another MinIO may have had that name. Its buckets are not for these users.
    if (import_.owner().empty() && !known && users_before_.contains(plan_.root))
      plan_.root = derived_id(import_.id(), "root", access_key);
    if (!before && !users_before_.contains(plan_.root)) {
      root_ = want_root_user(plan_.root, access_key);
      want_key({access_key, secret, root_->id, root_->name}, {});
    } else if (!came_earlier(access_key, secret)) {
      clash(before ? fmt::format("The MinIO root key already exists in this cluster and belongs to "
                                 "user {}. That user is left unchanged and will own the buckets.",
                                 foreign_name(known->display_name))
                   : "The MinIO root key is not imported, because its user already exists from an "
                     "earlier import and is left unchanged.");
    }
    return {};
  }

  // The user of the root's service accounts. They must not get the rights of a user who was here.
  Holder root_of_accounts() {
    if (!root_) {
      const std::string id = derived_id(plan_.root, "accounts of root", import_.id());
      root_ = want_root_user(id, other_name(import_.old().access_key(), id));
    }
    return *root_;
  }

  // ---- policies and groups

  // If the name is taken, it comes under another name: to leave it out could lose a Deny.
  std::string free_name(std::string_view kind, const std::string& name, const std::string& id) {
    const SyncedKey key(kSyncedIam, fmt::format("{} {}", kind, lower(name)));
    const std::string holder = iam_row_here(key).id();
    const bool taken = plan_.wanted.contains(key) || (here_.rows.contains(key) && holder != id);
    const std::string other = other_name(name, id);
    const bool renamed =
        here_.rows.contains({kSyncedIam, fmt::format("{} {}", kind, lower(other))});
    if (is_iam_name(name) && !taken && !renamed) return name;
    clash(fmt::format("The {} name {} is {} in this cluster, so it is imported as {}.", kind,
                      foreign_name(name), is_iam_name(name) ? "already in use" : "not valid",
                      other));
    return other;
  }

  void plan_policy(const std::string& name, const std::string& document) {
    const CarriedPolicy carried = carry_minio_policy(document, account_of(plan_.root));
    remark("Policy", name, carried.remarks);
    if (carried.administers_minio && is_attached(name))
      list(
          "These policies contain admin: or kms: actions that are not imported (only "
          "admin:ServerInfo is supported)",
          name);
    if (carried.document.empty()) return;
    // A policy from an earlier import may have been changed since. Then it is another one.
    std::string id = derived_id(plan_.root, "policy", name);
    if (const SyncedKey plain(kSyncedIam, "policy " + lower(name)); was_here(plain)) {
      const rows::IamRow row = iam_row_here(plain);
      if (row.id() == id && row.versions_size() == 1 &&
          row.versions(0).document() == carried.document) {
        arns_[name] = iam_arn(IamKind::kPolicy, row);
        return;
      }
      id = derived_id(id, "import", import_.id());
    }
    const std::string ours = free_name("policy", name, id);
    const SyncedKey key(kSyncedIam, "policy " + lower(ours));
    rows::IamRow row = iam_row(key, id, ours, plan_.root);
    row.set_description("From MinIO");
    row.clear_versions();
    auto* version = row.add_versions();
    version->set_number(1);
    version->set_document(carried.document);
    version->set_created_ms(row.created_ms());
    row.set_version(1);
    row.set_last_version(1);
    arns_[name] = iam_arn(IamKind::kPolicy, row);
    want(key, row.SerializeAsString());
    ++plan_.survey.policies;
  }

  bool is_attached(const std::string& policy) const {
    auto has = [&policy](const auto& named) {
      return std::ranges::count(named.second.policies, policy) > 0;
    };
    return std::ranges::any_of(minio_.users, has) || std::ranges::any_of(minio_.groups, has);
  }

  void plan_group(const std::string& name, const MinioExport::Group& group) {
    std::vector<std::string> members;
    for (const std::string& member : group.members)
      if (const auto id = user_ids_.find(member); id != user_ids_.end())
        members.push_back(id->second);
    std::string id = derived_id(plan_.root, "group", name);
    if (const SyncedKey plain(kSyncedIam, "group " + lower(name)); was_here(plain)) {
      if (members.empty() && iam_row_here(plain).id() == id)
        return;  // an earlier import has brought it
      id = derived_id(id, "import", import_.id());
    }
    const std::string ours = free_name("group", name, id);
    const SyncedKey key(kSyncedIam, "group " + lower(ours));
    want(key, iam_row(key, id, ours, plan_.root).SerializeAsString());
    attach(id, group.policies);
    for (const std::string& member : members)
      want({kSyncedIam, fmt::format("in {} {}", lower(ours), member)}, "1");
    ++plan_.survey.groups;
    if (group.enabled) return;
    want({kSyncedPolicies, id + "/disabled-in-minio"}, std::string(kDenyAllOfS3));
    list("Members of disabled groups are denied all access, as in MinIO since 2024-03", name);
  }

  // ---- users and their keys

  // False: the key stays behind.
  bool is_free_key(std::string_view kind, const std::string& name, const std::string& secret) {
    if (key_was_here(name)) {
      if (came_earlier(name, secret))
        list(
            "These access keys already exist from an earlier import and keep their current "
            "permissions",
            name);
      else
        clash(fmt::format(
            "The {} {} is not imported because its access key already exists in this cluster.",
            kind, foreign_name(name)));
      return false;
    }
    const Status good = check_access_key(name, secret);
    if (!good) list("These access keys are not imported (" + good.error().message + ")", name);
    return good.has_value();
  }

  void plan_user(const std::string& name, const MinioExport::User& user) {
    if (!is_free_key("user", name, user.secret)) return;
    const std::string id = derived_id(plan_.root, "user", name);
    if (users_before_.contains(id) && !user.enabled) return;
    // Under another name, ${aws:username} would stand for other objects.
    if (users_before_.contains(id) || is_anothers_name(name, id))
      return clash(fmt::format(
          "User {} is not imported because a user with that name already exists in this cluster.",
          foreign_name(name)));
    user_ids_[name] = id;
    want_user(id, name);
    attach(id, user.policies);
    ++plan_.survey.users;
    if (!user.enabled)
      return list("Disabled users are imported without their access keys and service accounts",
                  name);
    want_key({name, user.secret, id, name}, {});
  }

  // The key here would lack the Deny statements of such a group.
  bool has_other_groups(const MinioExport::ServiceAccount& account) const {
    return std::ranges::any_of(account.groups, [&](const std::string& name) {
      const auto group = minio_.groups.find(name);
      return group == minio_.groups.end() ||
             std::ranges::count(group->second.members, account.parent) == 0;
    });
  }

  void plan_account(const std::string& name, const MinioExport::ServiceAccount& account) {
    const bool of_root = account.parent == import_.old().access_key();
    const auto parent = minio_.users.find(account.parent);
    if (!of_root && parent == minio_.users.end())
      return list("Service accounts of LDAP or OpenID users are not imported", name);
    if (!of_root && !parent->second.enabled) return;
    if (!account.refusal.empty()) return list(account.refusal, name);
    if (!account.enabled || (account.ends && account.ends->ms != 0 && account.ends->ms <= now_.ms))
      return list("Disabled and expired service accounts are not imported", name);
    if (!account.ends && !account.lacks_expiry)
      return list("Service accounts with an unreadable expiration time are not imported", name);
    if (!of_root && has_other_groups(account))
      return list(
          "Service accounts are not imported if they belong to a group that their parent user is "
          "not a member of",
          name);
    if (!is_free_key("service account", name, account.secret)) return;
    if (!of_root && !user_ids_.contains(account.parent))
      return clash(fmt::format(
          "Service account {} is not imported because its parent user {} is not imported.",
          foreign_name(name), foreign_name(account.parent)));
    ++plan_.survey.service_accounts;
    KeyTerms terms;
    if (account.policy) {
      const CarriedPolicy carried = carry_minio_policy(*account.policy, {});
      remark("Policy of service account", name, carried.remarks);
      terms.policy = carried.document.empty() ? std::string(kDenyAllOfS3) : carried.document;
    }
    if (account.lacks_expiry)
      return list(
          "These service accounts are imported at the switch, once MinIO has reported their "
          "expiration times",
          name);
    terms.ends = *account.ends;
    const Holder holder =
        of_root ? root_of_accounts() : Holder{user_ids_[account.parent], account.parent};
    want_key({name, account.secret, holder.id, holder.name}, std::move(terms));
  }

  const MinioExport& minio_;
  const rows::ImportRow& import_;
  const UsersHere& here_;
  const WallTime now_;
  std::map<std::string, std::set<std::string>> ids_by_name_;  // of the users here
  std::set<std::string> users_before_;                        // ids of those not from this import

  MinioPlan plan_;
  std::optional<Holder> root_;
  // By the names in MinIO, of what comes.
  std::map<std::string, std::string> arns_, user_ids_;
  std::map<std::string, std::vector<std::string>> lists_;  // a sentence, and whom it concerns
};

}  // namespace

Result<MinioPlan> plan_minio_users(const MinioExport& minio, const rows::ImportRow& import,
                                   const UsersHere& here, WallTime now) {
  return MinioPlanner(minio, import, here, now).run();
}

}  // namespace covey
