// ZipDownloads: several objects as one zip archive. The node writes the archive, because a page on
// plain HTTP cannot stream to a file.
//
// The page sends a list of presigned URLs and gets a ticket. The browser then downloads the ticket.
// Each URL passes the gateway as a request of its own, so policies and logs see every object.
// Behind a load balancer the download may reach another node. A ticket therefore begins with the id
// of the node that has the list, and the other node fetches the list from there.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "admin/admin.h"
#include "base/core/limits.h"
#include "s3gw/http/http.h"

namespace covey {

inline constexpr size_t kZipFilesMax = 10'000;
inline constexpr size_t kZipListBytesMax = 8 * kMiB;
inline constexpr size_t kZipsMax = 4;  // at a time: each holds its list in memory
inline constexpr Duration kZipTicketLasts = std::chrono::minutes(1);

class ZipDownloads {
 public:
  // Counts as one of kZipsMax while it lives.
  using Slot = std::shared_ptr<const void>;

  // Everything outlives it and its answers.
  ZipDownloads(Clock& clock, HttpHandler& s3, Admin& admin, Peers& peers);

  // Call it before the list is read. Errors: kOverloaded.
  Result<Slot> admit();
  // `list`: a line for each file: its percent-encoded name, a space, and the path and query of its
  // URL. Returns the ticket. Errors: kInvalid.
  Result<std::string> prepare(Slot slot, std::string list);
  // A ticket works once. `request` outlives the answer.
  Task<HttpResponse> download(const HttpRequest& request, std::string ticket);

 private:
  struct Prepared {
    Slot slot;
    std::string list;
    TimePoint expires;
  };
  void drop_expired();
  // From this node. Errors: kNotFound.
  Result<Prepared> take(const std::string& ticket);
  // From any node. Errors: kNotFound, kOverloaded, kUnavailable.
  Task<Result<Prepared>> fetch(std::string ticket);

  Clock& clock_;
  HttpHandler& s3_;
  const ClusterView& view_;
  Peers& peers_;
  const Slot slots_ = std::make_shared<char>();
  std::map<std::string, Prepared> prepared_;  // by ticket
};

}  // namespace covey
