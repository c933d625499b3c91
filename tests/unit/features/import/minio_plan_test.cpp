#include "features/import/source/minio_plan.h"

#include "base/core/ids.h"
#include "features/import/source/minio_json.h"
#include "features/import/source/minio_zip.h"
#include "proto/user_sync.pb.h"
#include "s3gw/auth/auth.h"
#include "store/objects/users/key_terms.h"
#include "tests/unit/test.h"

namespace covey {
namespace {

constexpr WallTime kPlanned{1'000'000};

struct Planning {
  Planning() {
    import.set_id("1");
    import.mutable_old()->set_access_key("root");
    import.mutable_old()->set_secret_key("root-secret");
    minio.policies["all"] = R"({"Statement":[{"Effect":"Allow","Action":"s3:*","Resource":"*"}]})";
    minio.users["alice"] = {"alice-secret", true, {"all", "lost"}};
    minio.groups["staff"] = {true, {"alice"}, {"all"}};
    minio.service_accounts["of-root"] = {"a-secret", "root", true};
    minio.service_accounts["short"] = {"b-secret", "alice", true, minio.policies["all"],
                                       WallTime{2'000'000}};
  }
  MinioPlan plan(WallTime now = kPlanned) {
    auto made = plan_minio_users(minio, import, here, now);
    REQUIRE(made);
    return *made;
  }
  void bring() {
    for (const auto& [key, row] : plan().wanted) here.rows[key] = row, here.brought.insert(key);
  }
  static AccessKey key_in(const MinioPlan& plan, const std::string& name) {
    return *access_key_of(name, plan.wanted.at({kSyncedKeys, name}).value);
  }

  MinioExport minio;
  rows::ImportRow import;
  UsersHere here;
};

TEST_CASE_FIXTURE(Planning, "a second run wants the same rows") {
  bring();
  const MinioPlan again = plan({1'500'000});
  EXPECT(again.wanted == here.rows);
  EXPECT(again.survey.clashes.empty());
  for (const auto& [key, row] : again.wanted) EXPECT(subject_of(key, row.value));
}

TEST_CASE_FIXTURE(Planning, "the root of another store does not become that of the first") {
  const std::string first = plan().root;
  bring();
  here.brought.clear();
  here.rows.erase({kSyncedKeys, "root"});
  import.set_id("2");
  import.mutable_old()->set_secret_key("another-secret");
  EXPECT(plan().root != first);
  EXPECT(key_in(plan(), "root").user_id == plan().root);
}

TEST_CASE_FIXTURE(Planning, "more users than the control tables hold are refused") {
  for (int i = 0; i < 14'000; ++i)
    minio.users["user" + std::to_string(i)] = {"a-secret", true, {"all"}};
  EXPECT(plan_minio_users(minio, import, here, kPlanned).is(ErrorCode::kInvalid));
}

TEST_CASE("JSON that is too deep, or has too many values, is not read") {
  EXPECT(parse_foreign(R"({"a":["[[[[[[[[[[[[[[[[[[[[\"[[", {}]})").is_object());
  EXPECT(parse_foreign(std::string(20, '[') + std::string(20, ']')).is_null());
  std::string many = "[";
  for (int i = 0; i < 600'000; ++i) many += "{},";
  EXPECT(parse_foreign(many + "1]").is_null());
}

TEST_CASE_FIXTURE(Planning, "a later import leaves alone what an earlier one has brought") {
  bring();
  here.brought.clear();
  import.set_id("2");
  EXPECT(plan().wanted.empty());
  EXPECT(plan().survey.clashes.empty());
  minio.policies["all"] = R"({"Statement":[{"Effect":"Deny","Action":"s3:*","Resource":"*"}]})";
  minio.users["alice"].secret = "another-secret";
  minio.users["bob"] = {"bob-secret", true, {"all"}};
  minio.groups["staff"].members.push_back("bob");
  const MinioPlan later = plan();
  EXPECT(later.survey.clashes.size() == 3);
  for (const auto& [key, row] : later.wanted) EXPECT_FALSE(here.rows.contains(key));
  bring();
  EXPECT(plan().wanted == later.wanted);
}

TEST_CASE_FIXTURE(Planning,
                  "the root's service accounts do not get the rights of a user who was here") {
  here.rows[{kSyncedKeys, "root"}].value =
      value_of_key({"root", "root-secret", "admin-id", "admin"});
  const MinioPlan made = plan();
  EXPECT(made.root == "admin-id");
  EXPECT(key_in(made, "of-root").user_id != "admin-id");
  for (const auto& [key, row] : made.wanted) EXPECT(subject_of(key, row.value)->id != "admin-id");
}

TEST_CASE_FIXTURE(Planning, "names that differ only in case, or that IAM refuses, all come") {
  for (const char* name : {"All", "two words", "a/b"}) minio.policies[name] = minio.policies["all"];
  EXPECT(plan().survey.policies == 4);
  EXPECT(plan().survey.clashes.size() == 3);
  bring();
  EXPECT(plan().wanted == here.rows);
}

TEST_CASE_FIXTURE(Planning, "service accounts of strangers, and expired ones, are named") {
  minio.service_accounts["of-ldap"] = {"c-secret", "uid=x,dc=example\n", true};
  minio.outsiders = {"uid=x,dc=example\n"};
  const MinioPlan made = plan({2'000'000});
  EXPECT(made.survey.service_accounts == 1);
  std::string notes;
  for (const std::string& note : made.survey.notes) notes += note;
  for (const char* name : {"of-ldap", "short", "uid=x,dc=example\\n"})
    EXPECT(notes.find(name) != std::string::npos);
}

TEST_CASE_FIXTURE(Planning, "a service account has no key until its expiry is known") {
  minio.service_accounts["short"].lacks_expiry = true;
  const MinioPlan made = plan();
  EXPECT((made.survey.service_accounts == 2 && !made.wanted.contains({kSyncedKeys, "short"})));
  EXPECT(made.wanted.contains({kSyncedKeys, "of-root"}));
}

struct OneKey final : Users {
  std::optional<AccessKey> find(std::string_view) const override { return key; }
  std::optional<std::string> display_name(std::string_view) const override {
    return key.display_name;
  }
  std::vector<AccessKey> list() const override { return {key}; }
  Task<Status> confirm(TimePoint) override { co_return Status(); }
  AccessKey key;
};

TEST_CASE_FIXTURE(Planning, "a key signs until its expiry") {
  OneKey users;
  users.key = key_in(plan(), "short");
  const auto signer = find_signer("short", "", users, {}, {1'999'999});
  EXPECT((signer && signer->secret_key == "b-secret" && signer->identity.terms->limits));
  EXPECT_FALSE(find_signer("short", "", users, {}, {2'000'000}));
}

TEST_CASE_FIXTURE(Planning,
                  "a cluster that does not know terms does not get the secret over a link") {
  rows::SyncedAccessKey row;
  REQUIRE(row.ParseFromString(plan().wanted.at({kSyncedKeys, "short"}).value));
  EXPECT(row.secret_key().empty());
}

TEST_CASE("an archive that is cut off, damaged or too large is refused") {
  // Made by Python's zipfile: the file "a" with 100 times "x".
  const std::string archive = *hex_decode(
      "504b0304140000000800000021008f5d0e5e06000000640000000100000061aba8a03d0000504b0102140314"
      "0000000800000021008f5d0e5e060000006400000001000000000000000000000080010000000061504b0506"
      "00000000010001002f000000250000000000");
  const auto files = read_zip(archive, 100);
  REQUIRE(files);
  EXPECT(files->at("a") == std::string(100, 'x'));
  EXPECT(read_zip(archive, 99).is(ErrorCode::kTooLarge));
  for (size_t at = 0; at < archive.size(); ++at) {
    EXPECT_FALSE(read_zip(archive.substr(0, at), 100));
    std::string damaged = archive;
    damaged[at] = static_cast<char>(~damaged[at]);
    if (const auto read = read_zip(damaged, 100)) EXPECT(read->begin()->second == files->at("a"));
  }
  EXPECT(read_minio_export(archive).is(ErrorCode::kInvalid));
}

}  // namespace
}  // namespace covey
