// Groups: what they may do, all who are in them may do.
#include <algorithm>

#include "s3gw/iam/actions.h"
#include "s3gw/iam/entity.h"

namespace covey {
namespace {

void write_group(XmlWriter& xml, const rows::IamRow& row) {
  xml.open("Group");
  write_common(xml, IamKind::kGroup, row);
  xml.close("Group");
}

IamEntry entry_of(IamKind kind, const rows::IamRow& row) {
  XmlWriter xml;
  xml.text().clear();
  write_common(xml, kind, row);
  return {row.name(), xml.take()};
}

}  // namespace

Task<Status> create_group(IamCall& call) {
  CO_TRY(std::string name, read_new_name(call, IamKind::kGroup));
  CO_TRY(std::string path, read_path(call));
  if (call.deps.iam.find(IamKind::kGroup, name))
    co_return s3_error(S3Code::kEntityAlreadyExists,
                       "Group with name " + name + " already exists.");
  const rows::IamRow row = new_row(call, IamKind::kGroup, std::move(name), std::move(path));
  CO_TRY_STATUS(co_await keep(call, IamKind::kGroup, row));
  write_group(call.xml, row);
  co_return Status();
}

// With who is in it.
Task<Status> get_group(IamCall& call) {
  CO_TRY(const rows::IamRow row, find_named(call, IamKind::kGroup));
  write_group(call.xml, row);
  const std::vector<std::string> ids = call.deps.iam.linked(Iam::Link::kGroup, row.name());
  std::vector<IamEntry> entries;
  for (const rows::IamRow& user : all_users(call))
    if (std::find(ids.begin(), ids.end(), user.id()) != ids.end())
      entries.push_back(entry_of(IamKind::kUser, user));
  co_return write_page(call, "Users", std::move(entries));
}

Task<Status> list_groups(IamCall& call) {
  const std::string prefix = call.text("PathPrefix");
  std::vector<IamEntry> entries;
  for (const IamRef& row : call.deps.iam.list(IamKind::kGroup))
    if (row->path().starts_with(prefix)) entries.push_back(entry_of(IamKind::kGroup, *row));
  co_return write_page(call, "Groups", std::move(entries));
}

Task<Status> list_groups_for_user(IamCall& call) {
  CO_TRY(const rows::IamRow user, find_named(call, IamKind::kUser));
  std::vector<IamEntry> entries;
  for (const std::string& name : call.deps.iam.links(Iam::Link::kGroup, user.id()))
    if (const IamRef row = call.deps.iam.find(IamKind::kGroup, name))
      entries.push_back(entry_of(IamKind::kGroup, *row));
  co_return write_page(call, "Groups", std::move(entries));
}

// Who is in it is linked to its name: both are changed, the new one first.
Task<Status> update_group(IamCall& call) {
  CO_TRY(rows::IamRow row, find_named(call, IamKind::kGroup));
  const std::string old_name = row.name(), name = call.text("NewGroupName");
  if (call.has("NewPath")) {
    CO_TRY(std::string path, read_path(call, "NewPath"));
    row.set_path(path);
  }
  const bool renamed = !name.empty() && lower(name) != lower(old_name);
  if (!name.empty()) {
    CO_TRY_STATUS(check_name("NewGroupName", name));
    row.set_name(name);
  }
  if (renamed && call.deps.iam.find(IamKind::kGroup, name))
    co_return s3_error(S3Code::kEntityAlreadyExists,
                       "Group with name " + name + " already exists.");
  CO_TRY_STATUS(co_await keep(call, IamKind::kGroup, std::move(row)));
  if (!renamed) co_return Status();
  for (const std::string& id : call.deps.iam.linked(Iam::Link::kGroup, old_name)) {
    CO_TRY_STATUS(co_await call.deps.iam.add(Iam::Link::kGroup, id, name, call.soon()));
    CO_TRY_STATUS(co_await call.deps.iam.cut(Iam::Link::kGroup, id, old_name, call.soon()));
  }
  co_return co_await call.deps.iam.remove(IamKind::kGroup, old_name, call.soon());
}

Task<Status> delete_group(IamCall& call) {
  CO_TRY(const rows::IamRow row, find_named(call, IamKind::kGroup));
  if (!call.deps.iam.linked(Iam::Link::kGroup, row.name()).empty())
    co_return s3_error(S3Code::kDeleteConflict,
                       "Cannot delete entity, must remove users from group first.");
  CO_TRY_STATUS(check_no_policies(call, row.id()));
  co_return co_await call.deps.iam.remove(IamKind::kGroup, row.name(), call.soon());
}

Task<Status> add_user_to_group(IamCall& call) {
  CO_TRY(const rows::IamRow group, find_named(call, IamKind::kGroup));
  CO_TRY_STATUS(call.needed("UserName", 64));
  CO_TRY(const rows::IamRow user, find_named(call, IamKind::kUser));
  co_return co_await call.deps.iam.add(Iam::Link::kGroup, user.id(), group.name(), call.soon());
}

Task<Status> remove_user_from_group(IamCall& call) {
  CO_TRY(const rows::IamRow group, find_named(call, IamKind::kGroup));
  CO_TRY_STATUS(call.needed("UserName", 64));
  CO_TRY(const rows::IamRow user, find_named(call, IamKind::kUser));
  const std::vector<std::string> groups = call.deps.iam.links(Iam::Link::kGroup, user.id());
  if (std::find(groups.begin(), groups.end(), lower(group.name())) == groups.end())
    co_return s3_error(S3Code::kNoSuchEntity,
                       "The user " + user.name() + " is not in the group " + group.name() + ".");
  co_return co_await call.deps.iam.cut(Iam::Link::kGroup, user.id(), group.name(), call.soon());
}

}  // namespace covey
