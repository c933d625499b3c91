#include "features/import/source/minio_export.h"

#include "features/import/source/minio_json.h"
#include "features/import/source/minio_zip.h"
#include "s3gw/auth/sigv4.h"
#include "s3gw/ops/text.h"

namespace covey {
namespace {

using ExportFiles = std::map<std::string, std::string>;

std::unexpected<Error> unreadable_export(const std::string& why) {
  return fail(ErrorCode::kInvalid,
              "cannot read MinIO's IAM export: " + why +
                  ". Check it with `mc admin cluster iam export`, or import with --no-users");
}

Result<nlohmann::json> export_part(const ExportFiles& files, const std::string& name) {
  const auto file = files.find("iam-assets/" + name);
  if (file == files.end()) return unreadable_export(name + " is missing");
  nlohmann::json part = parse_foreign(file->second);
  if (!part.is_object()) return unreadable_export(name + " is too large or is not a JSON object");
  return part;
}

// "readonly,backup"
std::vector<std::string> mapped_policies(const nlohmann::json& mapping) {
  std::vector<std::string> names;
  const std::string all = json_text(mapping, "policy");
  for (std::string_view rest = all; !rest.empty();) names.emplace_back(trim(take_item(rest, ',')));
  return names;
}

// What the export does not say is never taken as the wider right.
MinioExport::ServiceAccount exported_account(const nlohmann::json& json) {
  MinioExport::ServiceAccount account{json_text(json, "secretKey"), json_text(json, "parent")};
  const nlohmann::json &status = foreign_field(json, "status"),
                       &claims = foreign_field(json, "claims"),
                       &policy = foreign_field(json, "sessionPolicy"),
                       &expiry = foreign_field(json, "expiration");
  // Accounts that were made before MinIO could disable them have an empty status.
  account.enabled = status == "on" || status == "enabled" || status == "";
  account.ends = minio_expiry(expiry), account.lacks_expiry = expiry.is_null();
  account.groups = foreign_texts(foreign_field(json, "groups"));

  const std::string kind = json_text(claims, "sa-policy");
  const bool has_version = !json_text(policy, "Version").empty();
  // MinIO writes a policy without a version and without statements for "no limit".
  const bool blank =
      policy.is_object() && !has_version && foreign_field(policy, "Statement").is_null();
  const bool none = json.contains("sessionPolicy") && policy.is_null() && kind.empty() &&
                    foreign_field(claims, "sessionPolicy").is_null();
  if (kind != "inherited-policy" && !blank && !none) account.policy = policy.dump();

  if (!status.is_string() || (account.policy && !policy.is_object())) {
    account.refusal =
        "Service accounts whose status or policy is missing from the export are not imported";
  } else if (!foreign_field(claims, "roleArn").is_null()) {
    account.refusal = "Service accounts that get their permissions from a role are not imported";
  } else if (account.policy && !has_version && account.lacks_expiry) {
    account.refusal =
        "Service accounts whose policy has no Version field are not imported, because MinIO "
        "releases before 2024-02 deny them all access";
  }
  return account;
}

Status check_mappings(const nlohmann::json& mappings) {
  constexpr ptrdiff_t kMappedMax = 100'000;
  ptrdiff_t mapped = 0;
  for (const nlohmann::json& mapping : mappings) {
    const std::string names = json_text(mapping, "policy");
    mapped += 1 + std::count(names.begin(), names.end(), ',');
  }
  if (mapped > kMappedMax) return unreadable_export("too many policy attachments");
  return {};
}

template <class Holders>
void attach_mapped(const nlohmann::json& mappings, Holders& holders, MinioExport& all) {
  for (const auto& [name, mapping] : mappings.items()) {
    if (const auto holder = holders.find(name); holder != holders.end()) {
      holder->second.policies = mapped_policies(mapping);
    } else {
      all.outsiders.push_back(name);
    }
  }
}

}  // namespace

// MinIO writes UTC, and for "never" the year 1 or the start of 1970.
std::optional<WallTime> minio_expiry(const nlohmann::json& date) {
  const std::string text = date.is_string() ? date.get<std::string>() : std::string();
  if (text.starts_with("0001-01-01T")) return WallTime{};
  return sigv4::parse_iso8601(text);
}

Result<MinioExport> read_minio_export(std::string_view archive) {
  const auto files = read_zip(archive, kMinioExportBytesMax);
  if (!files) return unreadable_export(files.error().message);
  MinioExport all;
  TRY(nlohmann::json part, export_part(*files, "policies.json"));
  for (const auto& [name, document] : part.items()) all.policies[name] = document.dump();
  TRY(part, export_part(*files, "users.json"));
  for (const auto& [name, user] : part.items())
    all.users[name] = {json_text(user, "secretKey"), json_text(user, "status") == "enabled"};
  TRY(part, export_part(*files, "groups.json"));
  for (const auto& [name, group] : part.items())
    all.groups[name] = {json_text(group, "status") == "enabled",
                        foreign_texts(foreign_field(group, "members"))};
  TRY(part, export_part(*files, "svcaccts.json"));
  for (const auto& [name, account] : part.items())
    all.service_accounts[name] = exported_account(account);
  TRY(part, export_part(*files, "user_mappings.json"));
  TRY_STATUS(check_mappings(part));
  attach_mapped(part, all.users, all);
  TRY(part, export_part(*files, "group_mappings.json"));
  TRY_STATUS(check_mappings(part));
  attach_mapped(part, all.groups, all);
  if (const auto others = export_part(*files, "stsuser_mappings.json"))
    for (const auto& [name, mapping] : others->items()) all.outsiders.push_back(name);
  return all;
}

}  // namespace covey
