// Packed rows (store/meta/row_templates.h) with the gaps of real object rows.
#include <map>

#include "proto/rows.pb.h"
#include "store/merged/row.h"
#include "store/objects/tables/row_gaps.h"
#include "store/register/entry.h"
#include "tests/unit/store/meta/helpers.h"

using namespace covey;

namespace {

constexpr std::string_view kPrivateNote = "a note that must go with its object";

struct PackingKv : SimKv {
  explicit PackingKv(uint64_t seed) : SimKv(seed) { start_packing(); }

  void start_packing() {
    REQUIRE(start().has_value());
    row_templates_of(*kv).start_packing(find_row_gaps);
  }
  rows::HeadRow head(const std::string& owner = std::string(64, 'e')) {
    rows::HeadRow row;
    row.set_version(std::string(rng.id<VersionId>().view()));
    row.set_size(2000 + rng.below(3000));
    row.set_etag(rng.id<VersionId>().hex());
    row.set_modified_ms(1'800'000'000'000 + static_cast<int64_t>(rng.below(1'000'000)));
    row.set_owner(owner);
    (*row.mutable_headers())["content-type"] = "application/octet-stream";
    row.mutable_checksum()->set_algorithm("CRC64NVME");
    row.mutable_checksum()->set_value(rng.id<VersionId>().hex().substr(0, 12));
    rows::Extent& extent = *row.add_extents();
    extent.set_version(row.version()), extent.set_size(row.size()), extent.set_block_bytes(kMiB);
    extent.mutable_cipher()->set_size(row.size()), extent.mutable_cipher()->set_key("12345678");
    return row;
  }
  std::string entry_of(std::string row) {
    Entry entry;
    entry.rank = {{1, 2, rng.next(), 3}, rng.below(100'000)};
    entry.operations.push_back(rng.id<OperationId>());
    entry.row = std::move(row);
    return encode_entry(entry);
  }
  void put(std::string value, TableId table = TableId::kHeads) {
    const std::string key = table_begin(table) + std::to_string(rng.next());
    REQUIRE(loop.run(kv->write(one_put(key, value))).has_value());
    written[key] = std::move(value);
  }
  void expect_all_rows() {
    std::map<std::string, std::string> found;
    const auto row = kv->scan(table_begin(TableId::kHeads), table_begin(TableId::kAttachments));
    for (; row->valid(); row->next()) found.emplace(row->key(), row->value());
    REQUIRE(found == written);
    for (const auto& [key, value] : written) REQUIRE(value_of(*kv, key) == value);
  }
  // Folds first.
  size_t stored_bytes(TableId table) {
    REQUIRE(loop.run(kv->fold()).has_value());
    size_t bytes = 0;
    for (const auto& [key, value] : rows.rows)
      bytes += key.starts_with(table_begin(table)) ? value.size() : 0;
    return bytes;
  }

  std::map<std::string, std::string> written;
};

}  // namespace

TEST_CASE("packed rows: heads shrink, and read back after a restart") {
  constexpr size_t kHeads = 500;
  PackingKv t(1);
  for (size_t i = 0; i < kHeads; ++i) {
    t.put(t.entry_of(t.head().SerializeAsString()));
    MergedRow available;
    Sibling sibling;
    sibling.dot = available.next_dot(7, 1), sibling.row = t.head().SerializeAsString();
    available.siblings.push_back(sibling);
    t.put(t.entry_of(encode_merged(available)), TableId::kAvailableHeads);
  }
  EXPECT(t.written.begin()->second.size() > 250);
  EXPECT(t.stored_bytes(TableId::kHeads) < kHeads * 100);
  EXPECT(t.stored_bytes(TableId::kAvailableHeads) < kHeads * 175);
  t.expect_all_rows();
  t.stop();
  REQUIRE(t.start().has_value());
  t.expect_all_rows();
}

TEST_CASE("packed rows: any bytes read back unchanged, also after power cuts during folds") {
  for (uint64_t seed = 1; seed <= 20; ++seed) {
    CAPTURE(seed);
    PackingKv t(seed);
    for (int cut = 0; cut < 10; ++cut) {
      for (int form = 0; form < 5; ++form) {
        std::string row = t.head(std::to_string(t.rng.next())).SerializeAsString();
        for (uint64_t n = t.rng.below(4); n > 0; --n)
          row[t.rng.below(row.size())] = static_cast<char>(t.rng.next());
        if (t.rng.chance(0.2)) row.resize(t.rng.below(row.size()));
        const TableId table = t.rng.chance(0.2) ? TableId::kAvailableHeads : TableId::kVersions;
        for (int copy = 0; copy < 6; ++copy) t.put(t.entry_of(row), table);
      }
      uint64_t transactions_left = t.rng.below(8);
      t.target->pace = [&] {
        if (transactions_left-- == 0) t.host.disk.crash();
        return t.loop.sleep(std::chrono::milliseconds(1));
      };
      (void)t.loop.run(t.kv->fold());
      t.host.disk.crash();
      t.stop();
      t.start_packing();
      t.expect_all_rows();
    }
    EXPECT(t.stored_bytes(TableId::kTemplates) > 0);
  }
}

TEST_CASE("packed rows: templates keep no user metadata, tags or other headers") {
  PackingKv t(1);
  for (int i = 0; i < 20; ++i) {
    rows::HeadRow row = t.head();
    (*row.mutable_user_metadata())["note"] = (*row.mutable_tags())["note"] = kPrivateNote;
    (*row.mutable_headers())["content-disposition"] = kPrivateNote;
    t.put(t.entry_of(row.SerializeAsString()));
  }
  REQUIRE(t.stored_bytes(TableId::kTemplates) > 0);
  for (const auto& [key, value] : t.rows.rows)
    if (key < table_end(TableId::kTemplates)) EXPECT(value.find(kPrivateNote) == std::string::npos);
  t.expect_all_rows();
}

TEST_CASE("packed rows: rare forms get no template, and templates are limited") {
  PackingKv t(1);
  const auto put_forms = [&t](int forms, int copies) {
    for (int form = 0; form < forms; ++form) {
      const std::string owner = std::to_string(t.rng.next()) + std::string(700, 'o');
      const std::string row = t.entry_of(t.head(owner).SerializeAsString());
      for (int copy = 0; copy < copies; ++copy) t.put(row);
    }
  };
  put_forms(100, 1);
  EXPECT(t.stored_bytes(TableId::kTemplates) == 0);
  put_forms(1400, 4);
  EXPECT(t.stored_bytes(TableId::kTemplates) >= kMiB);
  EXPECT(t.stored_bytes(TableId::kTemplates) < kMiB + kKiB);
  t.expect_all_rows();
}
