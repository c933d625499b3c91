// `mc admin group`.
#include <algorithm>

#include "features/import/source/minio_json.h"
#include "features/mc_admin/s3/mc_call.h"

namespace covey {

// Adding members makes the group. Removing none removes the group.
McReply mc_update_group(McCall& mc) {
  const Iam& iam = mc.accounts.iam();
  const std::string name = json_text(mc.body, "group");
  const bool removes = foreign_field(mc.body, "isRemove") == true;
  std::vector<IamRef> members;
  for (const std::string& member : foreign_texts(foreign_field(mc.body, "members"))) {
    CO_TRY(IamRef user, mc.get(IamKind::kUser, member));
    members.push_back(std::move(user));
  }
  if (!removes && !mc.find(IamKind::kGroup, name)) {
    CO_TRY(rows::IamRow row, mc.make(IamKind::kGroup, name));
    CO_TRY_STATUS(co_await mc.accounts.create(IamKind::kGroup, std::move(row), mc.call.soon()));
  }
  CO_TRY(const IamRef group, mc.get(IamKind::kGroup, name));
  const std::vector<std::string> before = iam.linked(Iam::Link::kGroup, group->name());
  if (removes && members.empty()) {
    CO_TRY_STATUS(co_await mc.remove(IamKind::kGroup, group, "XMinioAdminGroupNotEmpty"));
  }
  for (const IamRef& user : members) {
    if (!removes) {
      CO_TRY_STATUS(
          co_await mc.accounts.link(Iam::Link::kGroup, user->id(), group->name(), mc.call.soon()));
    } else if (std::ranges::count(before, user->id()) > 0) {
      CO_TRY_STATUS(co_await mc.accounts.unlink(Iam::Link::kGroup, user->id(), group->name(),
                                                mc.call.soon()));
    }
  }
  co_return McJson();
}

McReply mc_set_group_status(McCall& mc) {
  CO_TRY(const IamRef group, mc.get(IamKind::kGroup, mc.param("group")));
  CO_TRY_STATUS(co_await mc.set_status(group->id(), mc.param("status")));
  co_return McJson();
}

McReply mc_group_info(McCall& mc) {
  CO_TRY(const IamRef group, mc.get(IamKind::kGroup, mc.param("group")));
  std::vector<std::string> members;
  for (const std::string& id : mc.accounts.iam().linked(Iam::Link::kGroup, group->name()))
    members.push_back(mc.accounts.users().display_name(id).value_or(id));
  std::ranges::sort(members);
  McJson info;
  info["name"] = mc.name_of(*group);
  info["status"] = mc.is_disabled(*group) ? "disabled" : "enabled";
  info["members"] = members;
  info["policy"] = joined(mc.policies_of(*group), ",");
  co_return info;
}

McReply mc_list_groups(McCall& mc) {
  McJson names = McJson::array();
  for (const IamRef& group : mc.all(IamKind::kGroup)) names.push_back(mc.name_of(*group));
  co_return names;
}

}  // namespace covey
