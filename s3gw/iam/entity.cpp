#include "s3gw/iam/entity.h"

#include <algorithm>

#include "s3gw/ops/text.h"

namespace covey {
namespace {

constexpr size_t kPathBytesMax = 512, kTagsMax = 50, kTagKeyMax = 128, kTagValueMax = 256;
constexpr size_t kPageMax = 1000, kPageDefault = 100;

size_t name_max(IamKind kind) {
  return kind == IamKind::kUser || kind == IamKind::kRole ? 64 : 128;
}

}  // namespace

std::string_view word_of(IamKind kind) {
  constexpr std::string_view kWords[] = {"User", "Group", "Role", "Policy",
                                         "OpenIDConnectProvider"};
  return kWords[static_cast<size_t>(kind)];
}

Status check_name(std::string_view parameter, std::string_view name) {
  if (is_word(name, "+=,.@_-")) return {};
  return s3_error(S3Code::kValidationError,
                  "The specified value for " + std::string(parameter) +
                      " is invalid. It must contain only alphanumeric characters and/or the "
                      "following: +=,.@_-");
}

Result<std::string> read_new_name(const IamCall& call, IamKind kind) {
  const std::string parameter = std::string(word_of(kind)) + "Name";
  TRY(std::string name, call.needed(parameter, name_max(kind)));
  TRY_STATUS(check_name(parameter, name));
  return name;
}

Status refuse_boundary(const IamCall& call) {
  if (!call.has("PermissionsBoundary")) return {};
  return s3_error(S3Code::kNotImplemented, "Permissions boundaries are not implemented.");
}

Result<std::string> read_path(const IamCall& call, std::string_view parameter) {
  std::string path = call.text(parameter);
  if (path.empty()) return std::string("/");
  const bool good =
      path.size() <= kPathBytesMax && path.starts_with('/') && path.ends_with('/') &&
      std::all_of(path.begin(), path.end(), [](char c) { return c > ' ' && c < 127; });
  if (good) return path;
  return s3_error(S3Code::kValidationError,
                  "The specified value for path is invalid. It must begin and end with / and "
                  "contain only printable characters.");
}

Status check_document(std::string_view document) {
  const Status good = check_user_document(document);
  if (!good) return s3_error(S3Code::kMalformedPolicyDocument, good.error().message);
  return {};
}

Status add_tags(const IamCall& call, rows::IamRow& row) {
  for (const auto& [key, value] : call.pairs("Tags", "Key", "Value")) {
    if (key.empty() || key.size() > kTagKeyMax || value.size() > kTagValueMax)
      return s3_error(S3Code::kValidationError,
                      "A tag key must have 1 to 128 characters, and a tag value at most 256.");
    auto& tags = *row.mutable_tags();
    auto known = std::find_if(tags.begin(), tags.end(),
                              [&key = key](const auto& tag) { return tag.key() == key; });
    if (known == tags.end()) {
      tags.Add()->set_key(key);
      known = tags.end() - 1;
    }
    known->set_value(value);
  }
  if (static_cast<size_t>(row.tags_size()) <= kTagsMax) return {};
  return s3_error(S3Code::kLimitExceeded, "At most 50 tags are allowed.");
}

void remove_tags(const IamCall& call, rows::IamRow& row) {
  const std::vector<std::string> keys = call.members("TagKeys");
  auto& tags = *row.mutable_tags();
  tags.erase(std::remove_if(tags.begin(), tags.end(),
                            [&keys](const auto& tag) {
                              return std::find(keys.begin(), keys.end(), tag.key()) != keys.end();
                            }),
             tags.end());
}

IamRef find_by_arn(const Iam& iam, IamKind kind, std::string_view arn) {
  std::string_view name = arn.substr(arn.rfind('/') + 1);
  constexpr std::string_view kProvider = ":oidc-provider/";
  if (kind == IamKind::kProvider && arn.find(kProvider) != arn.npos)
    name = arn.substr(arn.find(kProvider) + kProvider.size());
  const IamRef found = iam.find(kind, name);
  return found && iam_arn(kind, *found) == arn ? found : nullptr;
}

rows::IamRow new_row(const IamCall& call, IamKind kind, std::string name, std::string path) {
  rows::IamRow row =
      call.deps.accounts.new_entity(kind, std::move(name), account_of(call.who().user_id));
  row.set_path(std::move(path));
  return row;
}

static Result<rows::IamRow> find_user(const IamCall& call, const std::string& name) {
  const std::vector<rows::IamRow> all = call.deps.accounts.all_users();
  const std::string& id = call.who().user_id;
  auto is_it = [&](const rows::IamRow& row) {
    return name.empty() ? row.id() == id : row.name() == name;
  };
  const auto found = std::find_if(all.begin(), all.end(), is_it);
  if (found == all.end())
    return s3_error(S3Code::kNoSuchEntity, "The user with name " + name + " cannot be found.");
  if (!name.empty() && std::find_if(found + 1, all.end(), is_it) != all.end())
    return s3_error(
        S3Code::kValidationError,
        "Several users are named " + name + ". Manage them by ID with the covey user command.");
  return *found;
}

Result<rows::IamRow> find_named(const IamCall& call, IamKind kind) {
  const std::string word(word_of(kind)), name = call.text(word + "Name");
  if (kind == IamKind::kUser) return find_user(call, name);
  TRY_STATUS(call.needed(word + "Name", name_max(kind)));
  const IamRef found = call.deps.iam.find(kind, name);
  if (found) return *found;
  return s3_error(S3Code::kNoSuchEntity,
                  "The " + lower(word) + " with name " + name + " cannot be found.");
}

std::string arn_of_user(const IamCall& call, const std::string& id) {
  if (const IamRef row = call.deps.iam.find(IamKind::kUser, id))
    return iam_arn(IamKind::kUser, *row);
  return user_arn(id, call.who().display_name);
}

std::string session_arn(std::string_view role_id, std::string_view role, std::string_view session) {
  std::string arn = "arn:aws:sts::" + account_of(role_id) + ":assumed-role/";
  return arn.append(role.substr(role.rfind('/') + 1)).append("/").append(session);
}

void write_common(XmlWriter& xml, IamKind kind, const rows::IamRow& row) {
  const std::string word(word_of(kind));
  xml.element("Path", row.path());
  xml.element(word + "Name", row.name());
  xml.element(word + "Id", row.id());
  xml.element("Arn", iam_arn(kind, row));
  xml.raw_element("CreateDate", iso8601({row.created_ms()}));
}

void write_tags(XmlWriter& xml, const rows::IamRow& row) {
  xml.open("Tags");
  for (const auto& tag : row.tags()) {
    xml.open("member");
    xml.element("Key", tag.key());
    xml.element("Value", tag.value());
    xml.close("member");
  }
  xml.close("Tags");
}

void write_entity(XmlWriter& xml, IamKind kind, const rows::IamRow& row) {
  write_common(xml, kind, row);
  if (kind == IamKind::kUser && row.tags_size() > 0) write_tags(xml, row);
}

Status write_page(IamCall& call, std::string_view list, std::vector<IamEntry> entries) {
  TRY(const uint64_t most, call.number("MaxItems", 1, kPageMax, kPageDefault));
  const std::string after = call.text("Marker");
  std::sort(entries.begin(), entries.end(),
            [](const IamEntry& a, const IamEntry& b) { return a.name < b.name; });
  auto from = std::upper_bound(
      entries.begin(), entries.end(), after,
      [](const std::string& marker, const IamEntry& entry) { return marker < entry.name; });
  if (after.empty()) from = entries.begin();
  const auto left = static_cast<uint64_t>(entries.end() - from);
  const auto to = from + static_cast<std::ptrdiff_t>(std::min(most, left));
  call.xml.open(list);
  for (auto it = from; it != to; ++it) {
    call.xml.open("member");
    call.xml.raw(it->xml);
    call.xml.close("member");
  }
  call.xml.close(list);
  call.xml.flag("IsTruncated", to != entries.end());
  if (to != entries.end()) call.xml.element("Marker", (to - 1)->name);
  return {};
}

Status write_names(IamCall& call, std::string_view list, const std::vector<std::string>& names) {
  std::vector<IamEntry> entries;
  for (const std::string& name : names) {
    IamEntry entry{name, {}};
    append_xml_escaped(entry.xml, name);
    entries.push_back(std::move(entry));
  }
  return write_page(call, list, std::move(entries));
}

Task<Status> keep(IamCall& call, IamKind kind, rows::IamRow row) {
  return call.deps.accounts.change(kind, std::move(row), call.soon());
}

Task<Status> keep_new(IamCall& call, IamKind kind, rows::IamRow row) {
  return call.deps.accounts.create(kind, std::move(row), call.soon());
}

Task<Status> delete_entity(IamCall& call, IamKind kind, rows::IamRow row) {
  return call.deps.accounts.remove(kind, std::move(row), Belongings::kRefuse,
                                   call.call.store().buckets(), call.soon());
}

Task<Status> update_named(IamCall& call, IamKind kind) {
  CO_TRY(rows::IamRow row, find_named(call, kind));
  if (call.has("NewPath")) {
    CO_TRY(std::string path, read_path(call, "NewPath"));
    row.set_path(path);
  }
  const std::string parameter = "New" + std::string(word_of(kind)) + "Name";
  std::string name = call.text(parameter);
  if (name.empty()) name = row.name();
  if (name != row.name()) {
    CO_TRY_STATUS(check_name(parameter, name));
  }
  co_return co_await call.deps.accounts.rename(kind, std::move(row), std::move(name), call.soon());
}

}  // namespace covey
