#include "store/iam/principal_tags.h"

#include "store/policy/pattern.h"

namespace covey {

std::map<std::string, std::string> principal_tags(const Iam& iam, const std::string& user_id,
                                                  const Session* session) {
  const bool role = session && !session->role.empty();
  const IamRef row =
      role ? iam.find(IamKind::kRole, session->role.substr(session->role.rfind('/') + 1))
           : iam.find(IamKind::kUser, user_id);
  std::map<std::string, std::string> tags;
  if (row && row->id() == user_id)
    for (const auto& tag : row->tags()) tags[lower(tag.key())] = tag.value();
  if (session)
    for (const SessionTag& tag : session->tags) tags[lower(tag.key)] = tag.value;
  return tags;
}

}  // namespace covey
