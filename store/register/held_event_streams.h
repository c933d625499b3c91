// HeldEventStreams: what a holder knows of the event streams in its partitions. It decides which
// writes get a change row, and which ranks are still under way. State alone; good while the ballot
// is held.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <utility>

#include "store/register/event_stream_rows.h"

namespace covey {

class HeldEventStreams {
 public:
  struct Stream {
    std::string row;  // chosen; empty: there is none
    Rank floor;
    bool records = false;  // writes of its heads get change rows
    bool linked = false;   // and so do rows in doubt that are written again
  };

  // nullptr: the bucket has no event stream here. Borrowed until the next change.
  const Stream* find(const StreamName& stream) const;
  bool records(const RegisterKey& key) const {
    if (streams_.empty()) return false;
    const Stream* stream = find(stream_of(key.partition, key.key));
    return stream && stream->records;
  }

  // The partition is taken over anew.
  void forget(PartitionId partition);
  // This stream row is chosen.
  void set(const StreamName& stream, std::string row);
  // This stream row is about to be sent. Readers may see it before the holder knows that it is
  // chosen.
  void expect(const StreamName& stream, std::string_view row);

  // A write of a change row or of a stream row is under way from its rank until its outcome.
  void begin_write(PartitionId partition, const Rank& rank, bool guarded) {
    open_[{partition, rank}] = guarded;
  }
  void end_write(PartitionId partition, const Rank& rank) { open_.erase({partition, rank}); }
  // Whether one is under way with a rank of this ballot up to `last`.
  enum class Writes : uint8_t { kAll, kGuarded };
  bool under_way(PartitionId partition, const Rank& last, Writes which) const;

  // Called after such a write was chosen. It must not change the registers before it returns.
  std::function<void(const StreamName&)> on_change;

 private:
  std::map<StreamName, Stream> streams_;
  std::map<std::pair<PartitionId, Rank>, bool> open_;  // true: guarded
};

}  // namespace covey
