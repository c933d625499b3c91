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
  const rows::IamRow row = new_row(call, IamKind::kGroup, std::move(name), std::move(path));
  CO_TRY_STATUS(co_await keep_new(call, IamKind::kGroup, row));
  write_group(call.xml, row);
  co_return Status();
}

// With who is in it.
Task<Status> get_group(IamCall& call) {
  CO_TRY(const rows::IamRow row, find_named(call, IamKind::kGroup));
  write_group(call.xml, row);
  const std::vector<std::string> ids = call.deps.iam.linked(Iam::Link::kGroup, row.name());
  std::vector<IamEntry> entries;
  for (const rows::IamRow& user : call.deps.accounts.all_users())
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

Task<Status> update_group(IamCall& call) { return update_named(call, IamKind::kGroup); }

Task<Status> delete_group(IamCall& call) {
  CO_TRY(const rows::IamRow row, find_named(call, IamKind::kGroup));
  co_return co_await delete_entity(call, IamKind::kGroup, row);
}

Task<Status> add_user_to_group(IamCall& call) {
  CO_TRY(const rows::IamRow group, find_named(call, IamKind::kGroup));
  CO_TRY_STATUS(call.needed("UserName", 64));
  CO_TRY(const rows::IamRow user, find_named(call, IamKind::kUser));
  co_return co_await call.deps.accounts.link(Iam::Link::kGroup, user.id(), group.name(),
                                             call.soon());
}

Task<Status> remove_user_from_group(IamCall& call) {
  CO_TRY(const rows::IamRow group, find_named(call, IamKind::kGroup));
  CO_TRY_STATUS(call.needed("UserName", 64));
  CO_TRY(const rows::IamRow user, find_named(call, IamKind::kUser));
  const std::vector<std::string> groups = call.deps.iam.links(Iam::Link::kGroup, user.id());
  if (std::find(groups.begin(), groups.end(), lower(group.name())) == groups.end())
    co_return s3_error(S3Code::kNoSuchEntity,
                       "The user " + user.name() + " is not in the group " + group.name() + ".");
  co_return co_await call.deps.accounts.unlink(Iam::Link::kGroup, user.id(), group.name(),
                                               call.soon());
}

}  // namespace covey
