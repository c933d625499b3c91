// Finds what lifecycle rules have due among this node's own rows of one index shard, page by page:
// keys in their order, of each the newest version first.
#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "store/meta/kv.h"
#include "store/objects/model/bucket_state.h"

namespace covey {

struct DueVersion {
  LifecycleAct::Kind kind{};
  std::string key;
  std::string version_id;  // as clients name it; empty: the current one
  VersionId version;
  std::vector<std::pair<std::string, std::string>> tags;  // that the rule asks for
  std::string storage_class;
  uint64_t order = 0;
};

class DueWalk {
 public:
  struct Place {
    uint32_t shard = 0;
    PartitionId partition = 0;
    WallTime now;
    Duration day = kWholeDay;
  };
  // `kv` outlives it.
  DueWalk(Kv& kv, BucketRef bucket, Place place);

  // Keeps nothing of the store in between, and goes through Kv::read. Empty and done(): there is no
  // more. Errors: kCorrupt, kIo.
  Task<Result<std::vector<DueVersion>>> page();
  bool done() const { return prefix_ == prefixes_.size(); }
  uint64_t seen() const { return seen_; }  // keys

 private:
  // A key that the page ended in: its past versions below `order` come next.
  struct Within {
    std::string head;  // store key; empty: none
    uint64_t order = 0;
    size_t newer = 0;
  };
  bool full() const { return due_.size() >= kDueMax || walked_ >= kRowsMax; }
  std::string_view key_of(std::string_view head) const { return head.substr(heads_.size()); }
  Result<std::vector<DueVersion>> walk_page();
  Status walk_heads(KvIterator& heads, KvIterator* past);
  Status look_at_key(std::string_view head, std::string_view row, KvIterator* past);
  // Whether there are any.
  Result<bool> look_at_past(LifecycleJudge& judge, std::string_view head, std::string_view row,
                            KvIterator& past);
  void add(const std::optional<LifecycleAct>& act, std::string_view key,
           const VersionFacts& version, std::string version_id);

  static constexpr size_t kRowsMax = 2048;  // walked without letting others run
  static constexpr size_t kDueMax = 64;

  Kv& kv_;
  const BucketRef bucket_;
  const Place place_;
  const std::string heads_, versions_;  // what the store keys of the shard begin with
  std::vector<std::string> prefixes_;
  size_t prefix_ = 0;
  std::string next_;  // store key of the next head; empty: the prefix's first
  Within within_;
  uint64_t seen_ = 0;
  // Of the page in the making.
  std::vector<DueVersion> due_;
  size_t walked_ = 0;
  VersionFacts head_, version_;  // kept for their memory
};

}  // namespace covey
