// Receiver: answers the requests of other clusters that send to a bucket of this one. It keeps
// nothing between two requests, so each may come to another node.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "features/replication/core/links.h"
#include "features/replication/core/wire.h"

namespace covey {

class Receiver {
 public:
  // The buckets that the bucket's own links reach, as LinkAnswer::reached. `path` ends with the
  // bucket that asks.
  using Reach = std::function<Task<std::vector<rows::LinkedBucket>>(BucketRef bucket,
                                                                    std::vector<std::string> path)>;
  // `store` outlives it.
  Receiver(Store& store, Reach reach) : store_(store), reach_(std::move(reach)) {}

  // As Links::serve.
  Task<Result<std::string>> serve(OpenBucket bucket, BodySource& body, LinkRights may,
                                  TimePoint deadline);

 private:
  struct Asked {
    OpenBucket at;
    rows::LinkCall call;
    LinkRights may;
    TimePoint deadline;
    rows::LinkAnswer answer;
  };
  Task<Status> hello(Asked& asked);
  Task<Status> make_linked(Asked& asked);
  Task<Status> list(Asked& asked);
  Task<Status> judge_items(Asked& asked, BodySource& piece);
  Task<Status> judge(Asked& asked, int index, BodySource& piece);
  Task<Result<rows::LinkVerdict>> take(Asked& asked, rows::LinkItem& item, rows::HeadRow theirs);
  Task<Result<rows::LinkVerdict>> compare(Asked& asked, const rows::LinkItem& item,
                                          rows::HeadRow theirs);
  Task<Status> transfer(Asked& asked, std::string key, rows::HeadRow theirs, BodySource& piece);

  Store& store_;
  Reach reach_;
  Semaphore room_{kLinkCallsBytesMax};
};

}  // namespace covey
