#include "features/replication/core/cluster_calls.h"

#include "store/objects/linked/foreign_version.h"

namespace covey {
namespace {

constexpr size_t kSaidBytesMax = 512;  // it is stored with a thing that failed

std::string said_of(const Error& error) {
  return error.message.empty() ? std::string(error_name(error.code)) : error.message;
}

}  // namespace

Task<Result<rows::LinkAnswer>> ClusterCalls::call(std::string bucket, rows::LinkCall call,
                                                  std::unique_ptr<BodyReader> piece,
                                                  uint64_t piece_bytes) {
  const int items = call.items_size();
  LinkRequest request = link_request(call, std::move(piece), piece_bytes);
  rows::LinkCall().Swap(&call);  // its bodies are in the request now
  std::unique_ptr<BodyReader> body = throttle_.paced(std::move(request.body));
  CO_TRY(std::string bytes,
         co_await line_->post(std::move(bucket), std::move(body), request.bytes));
  rows::LinkAnswer answer;
  if (!answer.ParseFromString(bytes) || answer.verdicts_size() != items)
    co_return fail(ErrorCode::kNotImplemented,
                   "the destination's response is not a valid Covey response");
  co_return answer;
}

rows::LinkItem item_of(const Outgoing& one, rows::LinkItem::Kind kind) {
  rows::LinkItem item;
  item.set_kind(kind), item.set_key(one.key);
  const bool whole = kind == rows::LinkItem::WHOLE;
  *item.mutable_version() = whole ? whole_version(one.row) : brief_version(one.row);
  if (whole && !one.storage_class.empty() && !one.row.deletion())
    item.mutable_version()->set_storage_class(one.storage_class);
  return item;
}

SendOutcome outcome_of_line(const Error& error) {
  return {SendOutcome::Kind::kAway, said_of(error)};
}

SendOutcome outcome_of_read(const Error& error) {
  using Kind = SendOutcome::Kind;
  switch (error.code) {
    case ErrorCode::kNoSuchBucket: return {Kind::kTaken, {}};
    case ErrorCode::kCancelled:
    case ErrorCode::kOverloaded:
    case ErrorCode::kTimeout: return {Kind::kAway, "local cluster: " + said_of(error)};
    // One key may be unreadable, or all of them.
    case ErrorCode::kStale:
    case ErrorCode::kUnavailable: return {Kind::kFault, "local cluster: " + said_of(error)};
    default: return {Kind::kRefused, "cannot read the object: " + said_of(error)};
  }
}

SendOutcome outcome_of_verdict(const rows::LinkVerdict& verdict) {
  using Kind = SendOutcome::Kind;
  if (verdict.kind() == rows::LinkVerdict::SAME) return {Kind::kTaken, {}};
  return {verdict.kind() == rows::LinkVerdict::REFUSED ? Kind::kRefused : Kind::kFault,
          "remote cluster: " + verdict.why().substr(0, kSaidBytesMax)};
}

void note_outcome(Carried& result, SendOutcome outcome) {
  if (outcome.kind > result.outcome.kind) result.outcome = std::move(outcome);
}

}  // namespace covey
