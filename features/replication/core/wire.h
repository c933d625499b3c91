// A request of one cluster to another: the length of a LinkCall, the call, and the bytes of a
// piece.
#pragma once

#include <memory>
#include <string>

#include "base/async/event.h"
#include "base/core/limits.h"
#include "proto/link.pb.h"
#include "store/objects/model/body.h"

namespace covey {

inline constexpr size_t kLinkCallBytesMax = 4 * kMiB;
inline constexpr size_t kLinkCallsBytesMax = 24 * kMiB;  // of all that a node works on
inline constexpr size_t kLinkItemsMax = 64;              // in one call
inline constexpr size_t kLinkListedMax = 256;
inline constexpr size_t kLinkPathMax = 8;  // buckets that a HELLO passes

struct LinkRequest {
  std::unique_ptr<BodyReader> body;
  uint64_t bytes = 0;
};
// `piece` may be null.
LinkRequest link_request(const rows::LinkCall& call, std::unique_ptr<BodyReader> piece,
                         uint64_t piece_bytes);

// Reads the call of a request, and is then the source of its piece.
class ReceivedRequest final : public BodySource {
 public:
  // Both outlive it. It waits for the bytes of its call in `room`, and holds them until it ends.
  ReceivedRequest(BodySource& body, Semaphore& room) : body_(body), room_(room) {}
  ~ReceivedRequest() override { room_.release(held_); }
  ReceivedRequest(const ReceivedRequest&) = delete;
  ReceivedRequest& operator=(const ReceivedRequest&) = delete;

  // Unless a piece follows, the whole request is read and verified. Errors: kInvalid, and those of
  // the body.
  Task<Result<rows::LinkCall>> read_call();

  int64_t declared_bytes() const override;
  Task<Result<Blob>> next(size_t max_bytes) override;
  Task<Result<BodyDigests>> finish() override { return body_.finish(); }
  void limit_read_ahead(bool on) override { body_.limit_read_ahead(on); }

 private:
  Task<Result<std::string>> read(size_t bytes);

  BodySource& body_;
  Semaphore& room_;
  size_t held_ = 0;
  int64_t call_bytes_ = 0;
};

// A body that came within a call.
class ItemBody final : public BodySource {
 public:
  explicit ItemBody(std::string bytes) : bytes_(Blob::own(std::move(bytes))) {}
  int64_t declared_bytes() const override { return static_cast<int64_t>(bytes_.size()); }
  Task<Result<Blob>> next(size_t max_bytes) override;
  Task<Result<BodyDigests>> finish() override { co_return BodyDigests(); }

 private:
  Blob bytes_;
  size_t at_ = 0;
};

}  // namespace covey
