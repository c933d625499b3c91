// Tags of users, roles, managed policies and providers. They say something to people and programs,
// and nothing to Covey.
#include "s3gw/iam/actions.h"
#include "s3gw/iam/entity.h"

namespace covey {
namespace {

// Users and roles are named, the others have ARNs.
Result<rows::IamRow> find_tagged(const IamCall& call, IamKind kind) {
  if (kind == IamKind::kUser || kind == IamKind::kRole) return find_named(call, kind);
  TRY(const std::string arn,
      call.needed(kind == IamKind::kPolicy ? "PolicyArn" : "OpenIDConnectProviderArn", 2048));
  if (const IamRef found = find_by_arn(call.deps.iam, kind, arn)) return *found;
  return s3_error(S3Code::kNoSuchEntity, "No entity has the ARN " + arn + ".");
}

}  // namespace

template <IamKind K>
Task<Status> tag(IamCall& call) {
  CO_TRY(rows::IamRow row, find_tagged(call, K));
  CO_TRY_STATUS(add_tags(call, row));
  co_return co_await keep(call, K, std::move(row));
}

template <IamKind K>
Task<Status> untag(IamCall& call) {
  CO_TRY(rows::IamRow row, find_tagged(call, K));
  remove_tags(call, row);
  co_return co_await keep(call, K, std::move(row));
}

template <IamKind K>
Task<Status> list_tags(IamCall& call) {
  CO_TRY(const rows::IamRow row, find_tagged(call, K));
  write_tags(call.xml, row);
  call.xml.flag("IsTruncated", false);
  co_return Status();
}

#define COVEY_FOR_TAGGED(handler)                                  \
  template Task<Status> handler<IamKind::kUser>(IamCall & call);   \
  template Task<Status> handler<IamKind::kRole>(IamCall & call);   \
  template Task<Status> handler<IamKind::kPolicy>(IamCall & call); \
  template Task<Status> handler<IamKind::kProvider>(IamCall & call)
COVEY_FOR_TAGGED(tag);
COVEY_FOR_TAGGED(untag);
COVEY_FOR_TAGGED(list_tags);
#undef COVEY_FOR_TAGGED

}  // namespace covey
