#include "features/mc_admin/s3/mc_call.h"

#include <fmt/format.h>

#include <algorithm>

#include "features/import/source/minio_json.h"
#include "store/policy/context.h"

namespace covey {
namespace {

struct McKind {
  std::string_view word, missing;
};
McKind mc_kind(IamKind kind) {
  if (kind == IamKind::kUser) return {"user", "XMinioAdminNoSuchUser"};
  if (kind == IamKind::kGroup) return {"group", "XMinioAdminNoSuchGroup"};
  return {"policy", "XMinioAdminNoSuchPolicy"};
}

std::string suffix_of_root(std::string_view root) {
  return "-minio-" + account_of(root).substr(0, 6);
}

}  // namespace

std::unexpected<Error> mc_error(ErrorCode code, std::string_view name, std::string message) {
  return fail(code, std::move(message), std::string(name));
}

std::unexpected<Error> mc_invalid(std::string message) {
  return mc_error(ErrorCode::kInvalid, "XMinioAdminInvalidArgument", std::move(message));
}

std::vector<std::string> McCall::params(std::string_view name) const {
  std::vector<std::string> values;
  for (const auto& [key, value] : call.query)
    if (key == name) values.push_back(value);
  return values;
}

std::vector<IamRef> McCall::all(IamKind kind) const {
  std::vector<IamRef> rows = accounts.iam().list(kind);
  const std::string account = account_of(root);
  std::erase_if(rows, [&](const IamRef& row) {
    if (kind != IamKind::kUser) return row->account() != account;
    return row->minio_root() != root || row->id() == root;
  });
  return rows;
}

std::string McCall::name_of(const rows::IamRow& row) const {
  const std::string suffix = suffix_of_root(root);
  const std::string& name = row.name();
  const bool renamed = row.minio_root().empty() && name.ends_with(suffix);
  return renamed ? name.substr(0, name.size() - suffix.size()) : name;
}

IamRef McCall::find(IamKind kind, std::string_view name) const {
  for (const IamRef& row : all(kind))
    if (name_of(*row) == name) return row;
  return nullptr;
}

Result<IamRef> McCall::get(IamKind kind, std::string_view name) const {
  if (IamRef row = find(kind, name)) return row;
  // Terraform's MinIO provider looks for "group does not exist".
  return mc_error(ErrorCode::kNotFound, mc_kind(kind).missing,
                  fmt::format("The {} does not exist: {}", mc_kind(kind).word, foreign_name(name)));
}

Result<rows::IamRow> McCall::make(IamKind kind, const std::string& name) const {
  rows::IamRow row = accounts.new_entity(kind, name, account_of(root));
  if (kind == IamKind::kUser) {
    row.set_minio_root(root);
    return row;
  }
  const Iam& iam = accounts.iam();
  if (iam.find(kind, name)) row.set_name(name + suffix_of_root(root));
  if (!is_iam_name(row.name()) || name.ends_with(suffix_of_root(root)))
    return mc_invalid(fmt::format("A {} name must consist of 1 to 115 letters, digits or +=,.@_-",
                                  mc_kind(kind).word));
  if (iam.find(kind, row.name()))
    return mc_invalid(fmt::format(
        "The name differs only in case from that of another {}. Choose a different name.",
        mc_kind(kind).word));
  return row;
}

std::vector<std::string> McCall::policies_of(const rows::IamRow& row) const {
  const Iam& iam = accounts.iam();
  std::vector<std::string> names;
  for (const std::string& arn : iam.links(Iam::Link::kPolicy, row.id())) {
    const IamRef policy = iam.find(IamKind::kPolicy, arn.substr(arn.rfind('/') + 1));
    names.push_back(policy && iam_arn(IamKind::kPolicy, *policy) == arn ? name_of(*policy) : arn);
  }
  std::ranges::sort(names);
  return names;
}

std::vector<std::string> McCall::groups_of(const rows::IamRow& user) const {
  std::vector<std::string> names;
  for (const std::string& name : accounts.iam().links(Iam::Link::kGroup, user.id()))
    if (const IamRef group = accounts.iam().find(IamKind::kGroup, name))
      names.push_back(name_of(*group));
  return names;
}

bool McCall::is_disabled(const rows::IamRow& row) const {
  return covey::is_disabled(accounts.policies().own(row.id()).get());
}

Task<Status> McCall::set_status(std::string id, std::string status) {
  if (!has_word("enabled disabled", status))
    co_return mc_invalid("The status must be enabled or disabled.");
  co_return co_await accounts.set_disabled(id, status == "disabled", call.soon());
}

Task<Status> McCall::remove(IamKind kind, IamRef row, std::string code_if_in_use) {
  const Status done = co_await accounts.remove(kind, *row, Belongings::kDelete,
                                               call.store().buckets(), call.long_after());
  if (!done.is(ErrorCode::kPreconditionFailed)) co_return done;
  co_return mc_error(ErrorCode::kInvalid, code_if_in_use, as_sentence(done.error().message));
}

}  // namespace covey
