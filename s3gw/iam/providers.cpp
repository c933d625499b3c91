// Providers of identities by OpenID Connect: whose tokens AssumeRoleWithWebIdentity believes.
#include <algorithm>

#include "s3gw/iam/actions.h"
#include "s3gw/iam/entity.h"
#include "s3gw/iam/oidc.h"
#include "s3gw/ops/text.h"

namespace covey {
namespace {

constexpr size_t kAudiencesMax = 100, kAudienceBytesMax = 255, kThumbprintsMax = 5;
constexpr size_t kProviderArnBytesMax = 2048;
constexpr std::string_view kArn = "OpenIDConnectProviderArn";

Result<rows::IamRow> find_provider(const IamCall& call) {
  TRY(const std::string arn, call.needed(kArn, kProviderArnBytesMax));
  if (const IamRef found = find_by_arn(call.deps.iam, IamKind::kProvider, arn)) return *found;
  return s3_error(S3Code::kNoSuchEntity, "OpenIDConnect Provider not found for arn " + arn);
}

Status add_audience(rows::IamRow& row, const std::string& audience) {
  if (audience.empty() || audience.size() > kAudienceBytesMax)
    return s3_error(S3Code::kValidationError, "A client ID must have 1 to 255 characters.");
  const auto& known = row.audiences();
  if (std::find(known.begin(), known.end(), audience) != known.end()) return {};
  if (static_cast<size_t>(known.size()) >= kAudiencesMax)
    return s3_error(S3Code::kLimitExceeded, "A provider can have at most 100 client IDs.");
  row.add_audiences(audience);
  return {};
}

// They are kept, and not looked at: the system's certificates say who an issuer is.
Status set_thumbprints(const IamCall& call, rows::IamRow& row) {
  const std::vector<std::string> given = call.members("ThumbprintList");
  if (given.size() > kThumbprintsMax)
    return s3_error(S3Code::kLimitExceeded, "A provider can have at most 5 thumbprints.");
  row.clear_thumbprints();
  for (const std::string& one : given) {
    if (one.size() != 40 || one.find_first_not_of("0123456789abcdefABCDEF") != one.npos)
      return s3_error(S3Code::kValidationError, "A thumbprint must have 40 hexadecimal digits.");
    row.add_thumbprints(one);
  }
  return {};
}

}  // namespace

Task<Status> create_provider(IamCall& call) {
  CO_TRY(std::string url, call.needed("Url", 255));
  if (Status good = check_issuer_url(url); !good)
    co_return s3_error(S3Code::kValidationError, good.error().message + ".");
  std::string name = url.substr(url.find("://") + 3);
  rows::IamRow row = new_row(call, IamKind::kProvider, std::move(name), "/");
  row.set_url(url);
  for (const std::string& audience : call.members("ClientIDList")) {
    CO_TRY_STATUS(add_audience(row, audience));
  }
  CO_TRY_STATUS(set_thumbprints(call, row));
  CO_TRY_STATUS(add_tags(call, row));
  CO_TRY_STATUS(co_await keep_new(call, IamKind::kProvider, row));
  call.xml.element(kArn, iam_arn(IamKind::kProvider, row));
  write_tags(call.xml, row);
  co_return Status();
}

Task<Status> get_provider(IamCall& call) {
  CO_TRY(const rows::IamRow row, find_provider(call));
  call.xml.element("Url", row.name());
  call.xml.open("ClientIDList");
  for (const std::string& audience : row.audiences()) call.xml.element("member", audience);
  call.xml.close("ClientIDList");
  call.xml.open("ThumbprintList");
  for (const std::string& one : row.thumbprints()) call.xml.element("member", one);
  call.xml.close("ThumbprintList");
  call.xml.raw_element("CreateDate", iso8601({row.created_ms()}));
  write_tags(call.xml, row);
  co_return Status();
}

Task<Status> list_providers(IamCall& call) {
  call.xml.open("OpenIDConnectProviderList");
  for (const IamRef& row : call.deps.iam.list(IamKind::kProvider)) {
    call.xml.open("member");
    call.xml.element("Arn", iam_arn(IamKind::kProvider, *row));
    call.xml.close("member");
  }
  call.xml.close("OpenIDConnectProviderList");
  co_return Status();
}

Task<Status> delete_provider(IamCall& call) {
  CO_TRY(const rows::IamRow row, find_provider(call));
  co_return co_await delete_entity(call, IamKind::kProvider, row);
}

Task<Status> add_client_id(IamCall& call) {
  CO_TRY(rows::IamRow row, find_provider(call));
  CO_TRY_STATUS(add_audience(row, call.text("ClientID")));
  co_return co_await keep(call, IamKind::kProvider, std::move(row));
}

Task<Status> remove_client_id(IamCall& call) {
  CO_TRY(rows::IamRow row, find_provider(call));
  auto& known = *row.mutable_audiences();
  known.erase(std::remove(known.begin(), known.end(), call.text("ClientID")), known.end());
  co_return co_await keep(call, IamKind::kProvider, std::move(row));
}

Task<Status> update_thumbprints(IamCall& call) {
  CO_TRY(rows::IamRow row, find_provider(call));
  CO_TRY_STATUS(set_thumbprints(call, row));
  co_return co_await keep(call, IamKind::kProvider, std::move(row));
}

}  // namespace covey
