// Md5Queue: hashes the pieces of all uploads on the pool, side by side (md5.h). A piece joins those
// that are being hashed when it comes. While other uploads are busy, it waits a moment for their
// pieces. An upload that is alone never waits.
//
// Loop thread only. Work under way outlives the queue.
#pragma once

#include <functional>
#include <list>
#include <memory>

#include "base/async/clock.h"
#include "base/async/loop.h"
#include "base/core/blob.h"
#include "s3gw/auth/md5.h"

namespace covey {

class Md5Queue {
  class Pieces;

 public:
  // Both outlive the work under way.
  Md5Queue(Pool& cpu, Clock& clock);

  // One body that comes in large pieces.
  class Upload {
   public:
    explicit Upload(Md5Queue& queue);
    ~Upload();
    Upload(const Upload&) = delete;
    Upload& operator=(const Upload&) = delete;

    // `digest` takes `piece` in, then `done` runs on the loop.
    // REQUIRES: `digest` lives until then, and nobody else uses it.
    void submit(Md5& digest, Blob piece, std::function<void()> done);

   private:
    std::shared_ptr<Pieces> pieces_;
    std::list<TimePoint>::iterator seen_;
  };

  Pool& pool() const;

 private:
  std::shared_ptr<Pieces> pieces_;
};

}  // namespace covey
