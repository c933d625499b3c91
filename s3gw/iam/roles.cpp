// Roles: rights that somebody takes for a while. The trust policy says who may.
#include "s3gw/iam/actions.h"
#include "s3gw/iam/entity.h"
#include "s3gw/ops/text.h"

namespace covey {
namespace {

constexpr size_t kTrustBytesMax = 4096, kDescriptionBytesMax = 1000;
constexpr uint64_t kSessionMin = 3600, kSessionMost = 43'200;

Result<std::string> read_trust(const IamCall& call, std::string_view parameter) {
  TRY(std::string document, call.needed(parameter, kTrustBytesMax));
  const auto trust = Policy::read_trust(document);
  if (!trust) return s3_error(S3Code::kMalformedPolicyDocument, trust.error().message);
  return document;
}

Status read_description(const IamCall& call, rows::IamRow& row) {
  const std::string text = call.text("Description");
  if (text.size() > kDescriptionBytesMax)
    return s3_error(S3Code::kValidationError, "The description must not exceed 1000 characters.");
  row.set_description(text);
  return {};
}

std::string role_members(const rows::IamRow& row) {
  XmlWriter xml;
  xml.text().clear();
  write_common(xml, IamKind::kRole, row);
  xml.element("AssumeRolePolicyDocument", aws_uri_encode(row.document(), false));
  if (!row.description().empty()) xml.element("Description", row.description());
  xml.element("MaxSessionDuration", uint64_t{row.session_max_s()});
  return xml.take();
}

void write_role(IamCall& call, const rows::IamRow& row) {
  call.xml.open("Role");
  call.xml.raw(role_members(row));
  if (row.tags_size() > 0) write_tags(call.xml, row);
  call.xml.close("Role");
}

}  // namespace

Task<Status> create_role(IamCall& call) {
  CO_TRY(std::string name, read_new_name(call, IamKind::kRole));
  CO_TRY(std::string path, read_path(call));
  CO_TRY(std::string trust, read_trust(call, "AssumeRolePolicyDocument"));
  CO_TRY(uint64_t seconds,
         call.number("MaxSessionDuration", kSessionMin, kSessionMost, kSessionMin));
  CO_TRY_STATUS(refuse_boundary(call));
  rows::IamRow row = new_row(call, IamKind::kRole, std::move(name), std::move(path));
  row.set_document(std::move(trust));
  row.set_session_max_s(static_cast<uint32_t>(seconds));
  CO_TRY_STATUS(read_description(call, row));
  CO_TRY_STATUS(add_tags(call, row));
  CO_TRY_STATUS(co_await keep_new(call, IamKind::kRole, row));
  write_role(call, row);
  co_return Status();
}

Task<Status> get_role(IamCall& call) {
  CO_TRY(const rows::IamRow row, find_named(call, IamKind::kRole));
  write_role(call, row);
  co_return Status();
}

Task<Status> list_roles(IamCall& call) {
  const std::string prefix = call.text("PathPrefix");
  std::vector<IamEntry> entries;
  for (const IamRef& row : call.deps.iam.list(IamKind::kRole))
    if (row->path().starts_with(prefix)) entries.push_back({row->name(), role_members(*row)});
  co_return write_page(call, "Roles", std::move(entries));
}

Task<Status> update_role(IamCall& call) {
  CO_TRY(rows::IamRow row, find_named(call, IamKind::kRole));
  CO_TRY(uint64_t seconds,
         call.number("MaxSessionDuration", kSessionMin, kSessionMost, row.session_max_s()));
  row.set_session_max_s(static_cast<uint32_t>(seconds));
  if (call.has("Description")) {
    CO_TRY_STATUS(read_description(call, row));
  }
  co_return co_await keep(call, IamKind::kRole, std::move(row));
}

Task<Status> update_role_description(IamCall& call) {
  CO_TRY(rows::IamRow row, find_named(call, IamKind::kRole));
  CO_TRY_STATUS(read_description(call, row));
  CO_TRY_STATUS(co_await keep(call, IamKind::kRole, row));
  write_role(call, row);
  co_return Status();
}

Task<Status> update_assume_role_policy(IamCall& call) {
  CO_TRY(rows::IamRow row, find_named(call, IamKind::kRole));
  CO_TRY(std::string trust, read_trust(call, "PolicyDocument"));
  row.set_document(std::move(trust));
  co_return co_await keep(call, IamKind::kRole, std::move(row));
}

Task<Status> delete_role(IamCall& call) {
  CO_TRY(const rows::IamRow row, find_named(call, IamKind::kRole));
  co_return co_await delete_entity(call, IamKind::kRole, row);
}

}  // namespace covey
