// Policies: those of one user, group or role alone, and managed ones, which many may have.
#include <algorithm>
#include <charconv>

#include "s3gw/iam/actions.h"
#include "s3gw/iam/entity.h"
#include "s3gw/ops/text.h"

namespace covey {
namespace {

constexpr size_t kManagedCharactersMax = 6144, kFormDocumentMax = 128 * 1024;
constexpr size_t kAttachedMax = 10, kPolicyArnBytesMax = 2048;

// The user, group or role that the request names.
Result<rows::IamRow> find_holder(const IamCall& call, IamKind kind) {
  TRY_STATUS(call.needed(std::string(word_of(kind)) + "Name", 128));
  return find_named(call, kind);
}

std::unexpected<Error> no_such_policy(const std::string& name) {
  return s3_error(S3Code::kNoSuchEntity,
                  "Policy " + name + " does not exist or is not attachable.");
}

std::string version_name(uint32_t number) { return "v" + std::to_string(number); }

// One of AWS's, as a row would have it.
rows::IamRow ready_made_row(const std::string& arn, const std::string& document) {
  rows::IamRow row;
  row.set_name(arn.substr(kAwsPolicy.size()));
  row.set_id("ANPA" + row.name());
  row.set_path("/");
  row.set_account("aws");
  row.set_version(1);
  auto* version = row.add_versions();
  version->set_number(1);
  version->set_document(document);
  return row;
}

Result<rows::IamRow> find_managed(const IamCall& call) {
  TRY(const std::string arn, call.needed("PolicyArn", kPolicyArnBytesMax));
  if (arn.starts_with(kAwsPolicy)) {
    const std::string document = call.deps.iam.document(arn);
    if (document.empty()) return no_such_policy(arn);
    return ready_made_row(arn, document);
  }
  const IamRef found = find_by_arn(call.deps.iam, IamKind::kPolicy, arn);
  if (!found) return no_such_policy(arn);
  return *found;
}

// One that can be changed.
Result<rows::IamRow> find_own_managed(const IamCall& call) {
  TRY(rows::IamRow row, find_managed(call));
  if (row.account() == "aws")
    return s3_error(S3Code::kAccessDenied, "Built-in policies cannot be changed.");
  return row;
}

Result<std::string> read_managed_document(const IamCall& call) {
  TRY(std::string document, call.needed("PolicyDocument", kFormDocumentMax));
  const auto spaces = std::count_if(document.begin(), document.end(), [](char c) {
    return c == ' ' || c == '\n' || c == '\t' || c == '\r';
  });
  if (document.size() - static_cast<size_t>(spaces) > kManagedCharactersMax)
    return s3_error(S3Code::kLimitExceeded, "Cannot exceed quota for PolicySize: 6144");
  TRY_STATUS(check_document(document));
  return document;
}

std::string policy_members(const IamCall& call, const rows::IamRow& row) {
  XmlWriter xml;
  xml.text().clear();
  write_common(xml, IamKind::kPolicy, row);
  const auto holders =
      call.deps.iam.linked(Iam::Link::kPolicy, iam_arn(IamKind::kPolicy, row)).size();
  xml.element("DefaultVersionId", version_name(row.version()));
  xml.element("AttachmentCount", uint64_t{holders});
  xml.element("PermissionsBoundaryUsageCount", uint64_t{0});
  xml.flag("IsAttachable", true);
  xml.raw_element("UpdateDate", iso8601({std::max(row.updated_ms(), row.created_ms())}));
  if (!row.description().empty()) xml.element("Description", row.description());
  return xml.take();
}

void write_version(XmlWriter& xml, const rows::IamRow& row, const rows::IamRow::Version& version,
                   bool with_document) {
  if (with_document) xml.element("Document", aws_uri_encode(version.document(), false));
  xml.element("VersionId", version_name(version.number()));
  xml.flag("IsDefaultVersion", version.number() == row.version());
  xml.raw_element("CreateDate", iso8601({version.created_ms()}));
}

// Where in `row` the version is that the request names ("v3").
Result<int> find_version(const IamCall& call, const rows::IamRow& row) {
  TRY(const std::string name, call.needed("VersionId", 64));
  for (int i = 0; i < row.versions_size(); ++i)
    if (version_name(row.versions(i).number()) == name) return i;
  return s3_error(S3Code::kNoSuchEntity,
                  "Policy " + row.name() + " version " + name + " does not exist.");
}

}  // namespace

// ---- of one user, group or role alone

template <IamKind K>
Task<Status> put_own_policy(IamCall& call) {
  CO_TRY(const rows::IamRow holder, find_holder(call, K));
  CO_TRY(std::string name, call.needed("PolicyName", 128));
  CO_TRY_STATUS(check_name("PolicyName", name));
  CO_TRY(std::string document, call.needed("PolicyDocument", kFormDocumentMax));
  CO_TRY_STATUS(check_document(document));
  Status put = co_await call.deps.accounts.put_policy(holder.id(), std::move(name),
                                                      std::move(document), call.soon());
  if (put.is(ErrorCode::kInvalid)) co_return s3_error(S3Code::kLimitExceeded, put.error().message);
  co_return put;
}

template <IamKind K>
Task<Status> get_own_policy(IamCall& call) {
  CO_TRY(const rows::IamRow holder, find_holder(call, K));
  CO_TRY(const std::string name, call.needed("PolicyName", 128));
  const auto document = call.deps.policies.document(holder.id(), name);
  if (!document)
    co_return s3_error(S3Code::kNoSuchEntity, "The policy with name " + name + " cannot be found.");
  call.xml.element(std::string(word_of(K)) + "Name", holder.name());
  call.xml.element("PolicyName", name);
  call.xml.element("PolicyDocument", aws_uri_encode(*document, false));
  co_return Status();
}

template <IamKind K>
Task<Status> list_own_policies(IamCall& call) {
  CO_TRY(const rows::IamRow holder, find_holder(call, K));
  std::vector<std::string> names;
  if (const auto own = call.deps.policies.own(holder.id()))
    for (const auto& [name, policy] : *own) names.push_back(name);
  co_return write_names(call, "PolicyNames", names);
}

template <IamKind K>
Task<Status> delete_own_policy(IamCall& call) {
  CO_TRY(const rows::IamRow holder, find_holder(call, K));
  CO_TRY(std::string name, call.needed("PolicyName", 128));
  Status gone = co_await call.deps.accounts.remove_policy(holder.id(), name, call.soon());
  if (gone.is(ErrorCode::kNotFound))
    co_return s3_error(S3Code::kNoSuchEntity, "The policy with name " + name + " cannot be found.");
  co_return gone;
}

// ---- who has which managed policy

template <IamKind K>
Task<Status> attach_policy(IamCall& call) {
  CO_TRY(const rows::IamRow holder, find_holder(call, K));
  CO_TRY(const rows::IamRow policy, find_managed(call));
  const std::string arn = iam_arn(IamKind::kPolicy, policy);
  const std::vector<std::string> has = call.deps.iam.links(Iam::Link::kPolicy, holder.id());
  if (std::find(has.begin(), has.end(), arn) != has.end()) co_return Status();
  if (has.size() >= kAttachedMax)
    co_return s3_error(S3Code::kLimitExceeded, "Cannot exceed quota for PoliciesPerPrincipal: 10");
  co_return co_await call.deps.accounts.link(Iam::Link::kPolicy, holder.id(), arn, call.soon());
}

template <IamKind K>
Task<Status> detach_policy(IamCall& call) {
  CO_TRY(const rows::IamRow holder, find_holder(call, K));
  CO_TRY(const std::string arn, call.needed("PolicyArn", kPolicyArnBytesMax));
  const std::vector<std::string> has = call.deps.iam.links(Iam::Link::kPolicy, holder.id());
  if (std::find(has.begin(), has.end(), arn) == has.end())
    co_return s3_error(S3Code::kNoSuchEntity, "Policy " + arn + " was not found.");
  co_return co_await call.deps.accounts.unlink(Iam::Link::kPolicy, holder.id(), arn, call.soon());
}

template <IamKind K>
Task<Status> list_attached_policies(IamCall& call) {
  CO_TRY(const rows::IamRow holder, find_holder(call, K));
  std::vector<IamEntry> entries;
  for (const std::string& arn : call.deps.iam.links(Iam::Link::kPolicy, holder.id())) {
    XmlWriter xml;
    xml.text().clear();
    xml.element("PolicyName", arn.substr(arn.rfind('/') + 1));
    xml.element("PolicyArn", arn);
    entries.push_back({arn, xml.take()});
  }
  co_return write_page(call, "AttachedPolicies", std::move(entries));
}

#define COVEY_FOR_HOLDERS(handler)                                \
  template Task<Status> handler<IamKind::kUser>(IamCall & call);  \
  template Task<Status> handler<IamKind::kGroup>(IamCall & call); \
  template Task<Status> handler<IamKind::kRole>(IamCall & call)
COVEY_FOR_HOLDERS(put_own_policy);
COVEY_FOR_HOLDERS(get_own_policy);
COVEY_FOR_HOLDERS(list_own_policies);
COVEY_FOR_HOLDERS(delete_own_policy);
COVEY_FOR_HOLDERS(attach_policy);
COVEY_FOR_HOLDERS(detach_policy);
COVEY_FOR_HOLDERS(list_attached_policies);
#undef COVEY_FOR_HOLDERS

// ---- managed policies themselves

Task<Status> create_policy(IamCall& call) {
  CO_TRY(std::string name, read_new_name(call, IamKind::kPolicy));
  CO_TRY(std::string path, read_path(call));
  CO_TRY(std::string document, read_managed_document(call));
  rows::IamRow row = new_row(call, IamKind::kPolicy, std::move(name), std::move(path));
  row.set_description(call.text("Description").substr(0, 1000));
  add_policy_version(row, std::move(document), call.now(), true);
  CO_TRY_STATUS(add_tags(call, row));
  CO_TRY_STATUS(co_await keep_new(call, IamKind::kPolicy, row));
  call.xml.open("Policy");
  call.xml.raw(policy_members(call, row));
  write_tags(call.xml, row);
  call.xml.close("Policy");
  co_return Status();
}

Task<Status> get_policy(IamCall& call) {
  CO_TRY(const rows::IamRow row, find_managed(call));
  call.xml.open("Policy");
  call.xml.raw(policy_members(call, row));
  write_tags(call.xml, row);
  call.xml.close("Policy");
  co_return Status();
}

Task<Status> list_policies(IamCall& call) {
  const std::string prefix = call.text("PathPrefix"), scope = call.text("Scope");
  std::vector<rows::IamRow> all;
  if (scope != "AWS")
    for (const IamRef& row : call.deps.iam.list(IamKind::kPolicy)) all.push_back(*row);
  if (scope != "Local")
    for (const std::string_view name : ready_made_policies())
      all.push_back(ready_made_row(std::string(kAwsPolicy) + std::string(name),
                                   std::string(ready_made_policy(name))));
  std::vector<IamEntry> entries;
  for (const rows::IamRow& row : all) {
    const std::string arn = iam_arn(IamKind::kPolicy, row);
    const bool wanted =
        row.path().starts_with(prefix) && (call.text("OnlyAttached") != "true" ||
                                           !call.deps.iam.linked(Iam::Link::kPolicy, arn).empty());
    if (wanted) entries.push_back({arn, policy_members(call, row)});
  }
  co_return write_page(call, "Policies", std::move(entries));
}

Task<Status> delete_policy(IamCall& call) {
  CO_TRY(const rows::IamRow row, find_own_managed(call));
  if (row.versions_size() > 1)
    co_return s3_error(S3Code::kDeleteConflict,
                       "This policy has more than one version. Before you delete a policy, you "
                       "must delete the policy's versions.");
  co_return co_await delete_entity(call, IamKind::kPolicy, row);
}

Task<Status> create_policy_version(IamCall& call) {
  CO_TRY(rows::IamRow row, find_own_managed(call));
  CO_TRY(std::string document, read_managed_document(call));
  if (row.versions_size() >= kPolicyVersionsMax)
    co_return s3_error(S3Code::kLimitExceeded,
                       "A managed policy can have up to 5 versions. Before you create a new "
                       "version, you must delete an existing version.");
  add_policy_version(row, std::move(document), call.now(), call.text("SetAsDefault") == "true");
  CO_TRY_STATUS(co_await keep(call, IamKind::kPolicy, row));
  call.xml.open("PolicyVersion");
  write_version(call.xml, row, row.versions(row.versions_size() - 1), false);
  call.xml.close("PolicyVersion");
  co_return Status();
}

Task<Status> get_policy_version(IamCall& call) {
  CO_TRY(const rows::IamRow row, find_managed(call));
  CO_TRY(const int at, find_version(call, row));
  call.xml.open("PolicyVersion");
  write_version(call.xml, row, row.versions(at), true);
  call.xml.close("PolicyVersion");
  co_return Status();
}

Task<Status> list_policy_versions(IamCall& call) {
  CO_TRY(const rows::IamRow row, find_managed(call));
  std::vector<IamEntry> entries;
  for (const auto& version : row.versions()) {
    XmlWriter xml;
    xml.text().clear();
    write_version(xml, row, version, false);
    entries.push_back({version_name(version.number()), xml.take()});
  }
  co_return write_page(call, "Versions", std::move(entries));
}

Task<Status> set_default_policy_version(IamCall& call) {
  CO_TRY(rows::IamRow row, find_own_managed(call));
  CO_TRY(const int at, find_version(call, row));
  row.set_version(row.versions(at).number());
  co_return co_await keep(call, IamKind::kPolicy, std::move(row));
}

Task<Status> delete_policy_version(IamCall& call) {
  CO_TRY(rows::IamRow row, find_own_managed(call));
  CO_TRY(const int at, find_version(call, row));
  if (row.versions(at).number() == row.version())
    co_return s3_error(S3Code::kDeleteConflict, "Cannot delete the default version of a policy.");
  row.mutable_versions()->DeleteSubrange(at, 1);
  co_return co_await keep(call, IamKind::kPolicy, std::move(row));
}

static void list_holders(IamCall& call, IamKind kind, const std::vector<std::string>& ids,
                         const std::vector<rows::IamRow>& all) {
  const std::string word(word_of(kind));
  call.xml.open("Policy" + word + "s");
  for (const rows::IamRow& row : all) {
    if (std::find(ids.begin(), ids.end(), row.id()) == ids.end()) continue;
    call.xml.open("member");
    call.xml.element(word + "Name", row.name());
    call.xml.element(word + "Id", row.id());
    call.xml.close("member");
  }
  call.xml.close("Policy" + word + "s");
}

Task<Status> list_entities_for_policy(IamCall& call) {
  CO_TRY(const rows::IamRow row, find_managed(call));
  const std::vector<std::string> ids =
      call.deps.iam.linked(Iam::Link::kPolicy, iam_arn(IamKind::kPolicy, row));
  const std::string filter = call.text("EntityFilter");
  for (const IamKind kind : {IamKind::kGroup, IamKind::kUser, IamKind::kRole}) {
    std::vector<rows::IamRow> all;
    if (filter.empty() || filter == word_of(kind)) {
      if (kind == IamKind::kUser)
        all = call.deps.accounts.all_users();
      else
        for (const IamRef& one : call.deps.iam.list(kind)) all.push_back(*one);
    }
    list_holders(call, kind, ids, all);
  }
  call.xml.flag("IsTruncated", false);
  co_return Status();
}

}  // namespace covey
