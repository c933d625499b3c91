#include "features/replication/users/rows.h"

#include "base/core/ids.h"
#include "proto/iam.pb.h"
#include "proto/user_sync.pb.h"
#include "store/objects/users/key_terms.h"
#include "store/policy/pattern.h"

namespace covey {
namespace {

// "TABLE/KEY" -> "PRIMARY ORIGIN"
constexpr char kPrimaryMarkTable[] = "from-home";

// It begins the value of a key that needs kKeyLimitsLevel, and no message can begin so. An older
// release then drops the key and asks for an upgrade, where it would have ignored the limits.
constexpr std::string_view kLimitedKeyMark = "\x0f";

// The second is empty if `text` has no `between`.
std::pair<std::string, std::string> cut_at(std::string_view text, char between) {
  const size_t at = text.find(between);
  if (at == std::string_view::npos) return {std::string(text), {}};
  return {std::string(text.substr(0, at)), std::string(text.substr(at + 1))};
}

// store/iam/iam.cpp makes these keys.
std::optional<RowSubject> iam_subject(const std::string& key, const std::string& value) {
  using enum RowSubject::Kind;
  const auto [word, rest] = cut_at(key, ' ');
  if (word == "has" || word == "in") {
    auto [to, id] = cut_at(rest, ' ');
    RowSubject subject{kRight, std::move(id)};
    if (word == "in")
      subject.needs = SyncedKey(kSyncedIam, "group " + to);
    else if (!to.starts_with("arn:aws:iam::aws:"))
      subject.needs = SyncedKey(kSyncedIam, "policy " + lower(to.substr(to.rfind('/') + 1)));
    return subject;
  }
  rows::IamRow row;
  if (!row.ParseFromString(value)) return std::nullopt;
  if (rest != (word == "user" ? row.id() : lower(row.name()))) return std::nullopt;
  if (word == "policy" || word == "provider") return RowSubject{kShared, {}, row.name()};
  if (word == "user") return RowSubject{kUser, row.id(), row.name()};
  if (word == "group") return RowSubject{kGroup, row.id(), row.name()};
  if (word == "role") return RowSubject{kRole, row.id(), row.name()};
  return std::nullopt;
}

}  // namespace

PrimaryMarks read_primary_marks(const ControlTables& tables) {
  PrimaryMarks marks;
  for (const auto& [key, value] : tables.list(kPrimaryMarkTable)) {
    auto [primary, origin] = cut_at(value, ' ');
    marks.emplace(cut_at(key, '/'), PrimaryMark{std::move(primary), std::move(origin)});
  }
  return marks;
}

Task<Status> put_primary_mark(ControlTables& tables, SyncedKey key, std::optional<PrimaryMark> mark,
                              TimePoint deadline) {
  std::string row = key.first + "/" + key.second;
  if (!mark) return tables.remove(kPrimaryMarkTable, std::move(row), deadline);
  return tables.put(kPrimaryMarkTable, std::move(row), mark->primary + " " + mark->origin,
                    deadline);
}

std::string cluster_name_of(const LayoutState& layout) {
  return hex_encode(
      (layout.former.empty() ? layout.cluster : layout.former.front().cluster).view());
}

std::string value_of_key(const AccessKey& key) {
  rows::SyncedAccessKey row;
  row.set_secret_key(key.secret_key);
  row.set_user_id(key.user_id);
  row.set_name(key.display_name);
  row.set_create_buckets(key.create_buckets);
  row.set_created_ms(key.created.ms);
  if (key.terms) {
    put_terms(*key.terms, row);
    row.set_secret_with_terms(key.secret_key);
    row.clear_secret_key();
  }
  return std::string(needs_limits_level(key) ? kLimitedKeyMark : "") + row.SerializeAsString();
}

SyncedRows read_user_rows(const ControlTables& tables, const Users& users,
                          const PrimaryMarks& marks) {
  SyncedRows all;
  for (const char* table : {kSyncedIam, kSyncedPolicies, kSyncedQuotas})
    for (auto& [key, value] : tables.list(table)) all[{table, key}].value = std::move(value);
  for (const AccessKey& key : users.list())
    all[{kSyncedKeys, key.access_key}].value = value_of_key(key);
  for (const auto& [key, mark] : marks)
    if (auto row = all.find(key); row != all.end()) row->second.origin = mark.origin;
  return all;
}

std::optional<AccessKey> access_key_of(const std::string& access_key, const std::string& value) {
  rows::SyncedAccessKey row;
  const size_t mark = value.starts_with(kLimitedKeyMark) ? kLimitedKeyMark.size() : 0;
  if (!row.ParseFromString(value.substr(mark))) return std::nullopt;
  AccessKey key{access_key,           row.secret_key(),   row.user_id(), row.name(),
                row.create_buckets(), {row.created_ms()}, terms_in(row)};
  if (key.terms) key.secret_key = row.secret_with_terms();
  return key;
}

Task<Status> write_user_row(Accounts& accounts, const SyncedRows& here, SyncedKey key,
                            std::optional<std::string> value, TimePoint deadline) {
  std::optional<std::string> expected;
  if (const auto read = here.find(key); read != here.end()) expected = read->second.value;
  auto current = [&]() -> std::optional<std::string> {
    if (key.first != kSyncedKeys) return accounts.tables().get(key.first, key.second);
    const std::optional<AccessKey> stored = accounts.users().find(key.second);
    return stored ? std::optional(value_of_key(*stored)) : std::nullopt;
  };
  if (current() == value) co_return Status();
  if (current() != expected) co_return concurrent_change();
  const ControlWrite write{key.first, key.second, value};
  Task<Status> writing = key.first != kSyncedKeys ? accounts.copy_row(write, expected, deadline)
                         : value ? accounts.copy_key(*access_key_of(key.second, *value), deadline)
                                 : accounts.delete_copied_key(key.second, deadline);
  const Status done = co_await std::move(writing);
  // An earlier run may have written the same on another node.
  co_return done.is(ErrorCode::kConflict) && current() == value ? Status() : done;
}

std::optional<RowSubject> subject_of(const SyncedKey& key, const std::string& value) {
  using enum RowSubject::Kind;
  const auto& [table, name] = key;
  if (table == kSyncedIam) return iam_subject(name, value);
  if (table == kSyncedQuotas) return RowSubject{kRight, name};
  if (table == kSyncedPolicies) return RowSubject{kRight, name.substr(0, name.rfind('/'))};
  const auto access = table == kSyncedKeys ? access_key_of(name, value) : std::nullopt;
  if (!access) return std::nullopt;
  return RowSubject{kKey, access->user_id, access->display_name};
}

}  // namespace covey
