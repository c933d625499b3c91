// HashQueue: hashes the pieces of all uploads on the pool, side by side (lane_digest.h). A piece
// joins those that are being hashed when it comes. While other uploads are busy, it waits a moment
// for their pieces. An upload that is alone never waits.
//
// Loop thread only. Work under way outlives the queue.
#pragma once

#include <functional>
#include <list>
#include <memory>

#include "base/async/clock.h"
#include "base/async/loop.h"
#include "base/core/blob.h"
#include "s3gw/auth/lane_digest.h"

namespace covey {

class HashQueue {
  class Pieces;

 public:
  // All three outlive the work under way.
  HashQueue(Pool& cpu, Clock& clock, const LaneHash& hash);

  // One body that comes in large pieces.
  class Upload {
   public:
    explicit Upload(HashQueue& queue);
    ~Upload();
    Upload(const Upload&) = delete;
    Upload& operator=(const Upload&) = delete;

    // `digest` takes `piece` in, then `done` runs on the loop.
    // REQUIRES: `digest` is of the queue's hash and lives until then, and nobody else uses it.
    void submit(LaneDigest& digest, Blob piece, std::function<void()> done);

   private:
    std::shared_ptr<Pieces> pieces_;
    std::list<TimePoint>::iterator seen_;
  };

  // For pieces that are too small for the pool: hash_deferred() hashes them on the loop.
  // REQUIRES: `digest` and `piece` live until then, and nobody else uses `digest`.
  void defer(LaneDigest& digest, std::string_view piece) { deferred_.push_back({&digest, piece}); }
  void hash_deferred();

  Pool& pool() const;

 private:
  std::vector<LaneDigest::Input> deferred_;
  std::shared_ptr<Pieces> pieces_;
};

struct HashQueues {
  HashQueues(Pool& cpu, Clock& clock)
      : md5(cpu, clock, md5_lanes()), sha256(cpu, clock, sha256_lanes()) {}
  HashQueue md5, sha256;
  bool uses_sha256 = sha256_gains_from_lanes();
};

}  // namespace covey
