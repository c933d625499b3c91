// Positions: this replica's index of change rows by rank. A position is written in the same batch
// as its row, and is never copied between replicas. A later change of the same thing adds a
// position and leaves the old one: the later change may never be chosen.
//
// Loop thread only.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/core/limits.h"
#include "store/register/entry.h"
#include "store/register/event_stream_rows.h"

namespace covey {

inline constexpr size_t kPositionsBytesMax = 1 * kMiB;  // of one read(), about

inline constexpr Rank kLastRank{{UINT32_MAX, UINT64_MAX, UINT64_MAX, UINT32_MAX}, UINT64_MAX};

std::string position_store_key(const StreamName& stream, const Rank& position);

class Positions {
 public:
  explicit Positions(Kv& kv) : kv_(kv) {}

  // `fresh` becomes this replica's row of a key in kEventStreams, kChanges or kWaiting. Adds to
  // `batch`.
  void replaced(const RegisterKey& key, const EntryView* old, const Entry& fresh,
                WriteBatch& batch);
  // Whether this is a change row that every cursor has passed. Such a row is neither compared nor
  // merged, or it would come back after others have forgotten it. Errors: kCorrupt.
  Result<bool> passed(const RegisterKey& key, const Rank& rank) const;

  struct At {
    Rank position;
    std::string key;           // of the change row
    std::optional<Entry> row;  // as it stands now, so its rank may be above the position
    size_t bytes = 0;          // on disk: of the position, and of the row if its rank is this one
  };
  struct Page {
    std::vector<At> all;
    bool cut = false;  // more positions follow
    KvVersion after = 0;
  };
  // The first positions in (after, last]. Errors: kCorrupt.
  Result<Page> read(const StreamName& stream, const Rank& after, const Rank& last,
                    size_t limit) const;
  // The same through Kv::read.
  Task<Result<Page>> read_loaded(StreamName stream, Rank after, Rank last, size_t limit) const {
    return kv_.read([=, this] { return read(stream, after, last, limit); });
  }
  // Before count(), as Kv::load.
  Task<bool> load(StreamName stream, Rank after, size_t most) const {
    return kv_.load([=, this] { (void)count(stream, after, most); });
  }
  // How many positions follow `after`, up to `most`.
  size_t count(const StreamName& stream, const Rank& after, size_t most) const;

  // What has happened to an event stream's rows since the last call.
  struct News {
    uint64_t positions = 0, bytes = 0;
    uint64_t replaced = 0;  // of these, positions of a thing that had one already
  };
  std::map<StreamName, News> take_news() { return std::exchange(news_, {}); }

 private:
  bool none_follows(const StreamName& stream, const Rank& after) const;

  Kv& kv_;
  std::map<StreamName, News> news_;
  // count() has found no position of the event stream after this rank, and none was written since.
  // Reports ask again and again, about every idle event stream.
  mutable std::map<StreamName, Rank> ends_;
};

}  // namespace covey
