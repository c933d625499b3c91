// Objects of which data are lost are listed by name until they are whole again, replaced or gone.
#include "store/sync/losses.h"

#include "store/register/entry.h"
#include "tests/unit/store/block/block_node.h"
#include "tests/unit/store/objects/fixture.h"

using namespace covey;

namespace {

struct LossesFixture : ObjectsFixture {
  BlockNode node{loop, seed, "rows"};
  std::unique_ptr<Losses> losses;

  LossesFixture() {
    REQUIRE(node.start());
    losses = std::make_unique<Losses>(host.runtime(), *node.kv, *store);
    store->data().on_lost = [this](ObjectName object) { losses->object_lost(std::move(object)); };
  }
  ~LossesFixture() { node.stop(); }

  // This node has the row of the object, too, and what is attached to it.
  void replicate(const std::string& key) {
    RegisterKey at = head_key(b->space, key);
    Entry entry;
    entry.rank.ballot.counter = 1, entry.committed = true;
    entry.row = registers.local(at).value().row.value();
    WriteBatch batch;
    batch.put(register_store_key(at), encode_entry(entry));
    rows::HeadRow head;
    REQUIRE(head.ParseFromString(entry.row));
    auto version = VersionId::from_bytes(head.version()).value();
    for (int i = 0; i < head.chunk_offset_size(); ++i) {
      std::string suffix = manifest_suffix(head, static_cast<uint32_t>(i));
      auto chunk = registers.read_attachment(at.partition, version, suffix, later());
      batch.put(attachment_store_key(at.partition, version, suffix),
                loop.run(std::move(chunk)).value());
    }
    REQUIRE(loop.run(node.kv->write(std::move(batch))));
  }
  void make_multipart(const std::string& key, const std::string& bytes) {
    CreateUploadRequest create;
    create.bucket = b, create.key = key;
    UploadId id = loop.run(store->uploads().create(std::move(create), later())).value().id;
    UploadPartRequest part{b, key, id, 1};
    TextBody body(bytes, std::string(32, 'a'));
    REQUIRE(loop.run(store->uploads().put_part(part, body, later())).has_value());
    CompleteRequest complete;
    complete.bucket = b, complete.key = key, complete.upload = id;
    complete.parts.push_back({1, std::string(32, 'a'), {}});
    REQUIRE(loop.run(store->uploads().complete(std::move(complete), later())).has_value());
  }
  // What the repair queue says when no replica has a block.
  void report_missing(const std::map<BlockId, std::string>& before, WallTime since) {
    for (const auto& [id, bytes] : before)
      if (!blocks.blocks.contains(id)) losses->block_lost({3, id}, since);
  }
  std::vector<std::string> listed() {
    std::vector<std::string> keys;
    for (const Losses::Lost& one : losses->list(100))
      keys.push_back(one.object.bucket + "/" + one.object.key);
    return keys;
  }
  void round() { REQUIRE(loop.run(losses->pass())); }
};

using Names = std::vector<std::string>;

}  // namespace

TEST_CASE_FIXTURE(LossesFixture, "a lost block is given the names of all objects that use it") {
  const std::string bytes = sample(1 << 20);
  REQUIRE(put("plain", bytes).has_value());
  make_multipart("parts", bytes);
  REQUIRE(put("whole", bytes).has_value());
  CopyRequest copy;
  copy.source_bucket = copy.bucket = b, copy.source_key = "plain", copy.key = "copy";
  REQUIRE(loop.run(store->copy(copy, later())).has_value());
  for (const char* key : {"plain", "parts", "whole", "copy"}) replicate(key);

  GetRequest request;
  request.bucket = b, request.key = "whole";
  VersionId whole = loop.run(store->head(request, later())).value().info.version;
  const std::map<BlockId, std::string> before = blocks.blocks;
  std::erase_if(blocks.blocks, [&](const auto& entry) { return entry.first.version != whole; });
  const WallTime since{loop.wall_now().ms - 5000};
  report_missing(before, since);
  round();
  EXPECT((listed() == Names{"b/copy", "b/parts", "b/plain"}));
  for (const Losses::Lost& one : losses->list(100)) EXPECT(one.since == since);
  EXPECT(losses->list(2).size() == 2);

  // Replaced, deleted, and a copy of the block came back.
  REQUIRE(put("plain", "new").has_value());
  REQUIRE(remove("parts"));
  round();
  EXPECT((listed() == Names{"b/copy"}));
  blocks.blocks = before;
  round();
  EXPECT(losses->count() == 0);
}

TEST_CASE_FIXTURE(LossesFixture, "what a read finds lost is listed at once") {
  REQUIRE(put("k", sample(1 << 20)).has_value());
  const std::map<BlockId, std::string> before = std::exchange(blocks.blocks, {});
  EXPECT(get("k").is(ErrorCode::kCorrupt));
  EXPECT((listed() == Names{"b/k"}));
  round();
  EXPECT((listed() == Names{"b/k"}));
  blocks.blocks = before;
  round();
  EXPECT(losses->count() == 0);
}
