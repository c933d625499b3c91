#include "features/replication/core/cluster_bodies.h"

#include <set>

#include "store/objects/buckets/step.h"

namespace covey {
namespace {

constexpr uint64_t kGroupBytes = 256 * kKiB;
constexpr int kPiecesAtOnce = 8;
// These keep the manifest of the version small.
constexpr uint64_t kPiecesOfPart = 1024, kPiecesOfVersion = 8192;

uint64_t piece_bytes_of(const std::vector<uint64_t>& part_bytes, uint64_t size, uint64_t least) {
  uint64_t bytes = size / kPiecesOfVersion;
  for (uint64_t part : part_bytes) bytes = std::max(bytes, part / kPiecesOfPart);
  return (bytes / least + 1) * least;
}

// The line reports an error of the body like one of its own.
class WatchedReader final : public BodyReader {
 public:
  WatchedReader(std::unique_ptr<BodyReader> body, std::shared_ptr<Status> read)
      : body_(std::move(body)), read_(std::move(read)) {}
  Task<Result<Blob>> next() override {
    Result<Blob> piece = co_await body_->next();
    if (!piece) *read_ = std::unexpected<Error>(piece.error());
    co_return piece;
  }

 private:
  std::unique_ptr<BodyReader> body_;
  std::shared_ptr<Status> read_;
};

SendOutcome outcome_of_one(const Result<rows::LinkAnswer>& answer) {
  return answer ? outcome_of_verdict(answer->verdicts(0)) : outcome_of_line(answer.error());
}

}  // namespace

struct ClusterBodies::Transfer {
  const Outgoing& version;
  std::string id;
  std::vector<Piece> pieces;
  std::set<uint32_t> there;  // by number
  size_t next = 0;
  Carried result{{SendOutcome::Kind::kTaken, {}}};
};

Task<void> ClusterBodies::send(std::vector<Outgoing> wanted) {
  Scope groups;
  std::vector<Outgoing> group, large;
  uint64_t bytes = 0;
  for (Outgoing& one : wanted) {
    if (one.row.parts() > 0 || one.row.size() > deps_.piece_bytes) {
      large.push_back(std::move(one));
      continue;
    }
    bytes += one.row.size() + one.row.ByteSizeLong();
    group.push_back(std::move(one));
    if (bytes >= kGroupBytes)
      groups.spawn(send_small(std::exchange(group, {}), std::exchange(bytes, 0)));
  }
  if (!group.empty()) groups.spawn(send_small(std::move(group), bytes));
  for (const Outgoing& one : large) {
    SendOutcome outcome = broken_.value_or(SendOutcome());
    if (!broken_) outcome = co_await send_large(one);
    if (outcome.kind == SendOutcome::Kind::kAway) broken_ = outcome;
    one.result->sent = one.result->sent || outcome.kind == SendOutcome::Kind::kTaken;
    note_outcome(*one.result, std::move(outcome));
  }
  co_await groups.join();
}

// ---- small bodies

Task<Result<std::string>> ClusterBodies::read_whole(const Outgoing& one) {
  std::string bytes;
  if (one.row.size() == 0) co_return bytes;
  CO_TRY(std::unique_ptr<BodyReader> body,
         co_await deps_.store.linked().open(bucket_, one.key, one.row, 0, one.row.size()));
  while (true) {
    CO_TRY(Blob piece, co_await body->next());
    if (piece.empty()) co_return bytes;
    bytes.append(piece.view());
  }
}

Task<void> ClusterBodies::send_small(std::vector<Outgoing> group, uint64_t bytes) {
  auto turn = co_await deps_.throttle.turn(bytes);
  if (!turn) broken_ = outcome_of_line(turn.error());
  rows::LinkCall call;
  call.set_verb(rows::LinkCall::TELL);
  std::vector<Carried*> results;
  for (const Outgoing& one : group) {
    if (broken_) {
      note_outcome(*one.result, *broken_);
      continue;
    }
    Result<std::string> body = co_await read_whole(one);
    if (!body) {
      note_outcome(*one.result, outcome_of_read(body.error()));
      continue;
    }
    rows::LinkItem& item = *call.add_items() = item_of(one, rows::LinkItem::WHOLE);
    item.set_body(std::move(*body));
    results.push_back(one.result);
  }
  if (results.empty()) co_return;
  const Result<rows::LinkAnswer> answer = co_await calls_.call(there_, std::move(call));
  if (!answer) broken_ = outcome_of_line(answer.error());
  if (answer) (*turn)->done();
  for (size_t i = 0; i < results.size(); ++i) {
    SendOutcome outcome =
        answer ? outcome_of_verdict(answer->verdicts(static_cast<int>(i))) : *broken_;
    results[i]->sent = results[i]->sent || outcome.kind == SendOutcome::Kind::kTaken;
    note_outcome(*results[i], std::move(outcome));
  }
}

// ---- large bodies

Task<SendOutcome> ClusterBodies::send_large(const Outgoing& one) {
  rows::LinkCall ending;
  std::vector<uint64_t> part_bytes;
  if (one.row.parts() == 0) {
    part_bytes.push_back(one.row.size());
  } else {
    auto parts = co_await deps_.store.linked().parts(bucket_, one.key, one.row,
                                                     deps_.runtime.clock.after(4 * kStepTimeout));
    if (!parts) co_return outcome_of_read(parts.error());
    for (rows::ManifestPart& part : *parts) {
      part_bytes.push_back(part.size());
      part.clear_extents();
      *ending.add_parts() = std::move(part);
    }
  }
  const uint64_t piece_bytes = piece_bytes_of(part_bytes, one.row.size(), deps_.piece_bytes);
  auto pieces = cut_pieces(part_bytes, piece_bytes);
  if (!pieces) co_return outcome_of_read(pieces.error());
  rows::LinkCall beginning;
  beginning.set_verb(rows::LinkCall::BEGIN), beginning.set_piece_bytes(piece_bytes);
  *beginning.add_items() = *ending.add_items() = item_of(one, rows::LinkItem::WHOLE);
  const Result<rows::LinkAnswer> begun = co_await calls_.call(there_, std::move(beginning));
  if (!begun || begun->verdicts(0).kind() != rows::LinkVerdict::SAME)
    co_return outcome_of_one(begun);
  Transfer transfer{one, begun->transfer(), std::move(*pieces)};
  transfer.there.insert(begun->pieces().begin(), begun->pieces().end());
  Scope lanes;
  for (int lane = 0; lane < kPiecesAtOnce; ++lane) lanes.spawn(send_pieces(transfer));
  co_await lanes.join();
  if (transfer.result.outcome.kind != SendOutcome::Kind::kTaken) co_return transfer.result.outcome;
  ending.set_verb(rows::LinkCall::FINISH), ending.set_piece_bytes(piece_bytes);
  ending.set_transfer(transfer.id);
  const Result<rows::LinkAnswer> ended = co_await calls_.call(there_, std::move(ending));
  co_return outcome_of_one(ended);
}

Task<void> ClusterBodies::send_pieces(Transfer& transfer) {
  while (transfer.next < transfer.pieces.size() &&
         transfer.result.outcome.kind == SendOutcome::Kind::kTaken) {
    const size_t index = transfer.next++;
    if (transfer.there.contains(static_cast<uint32_t>(index + 1))) continue;
    SendOutcome outcome = co_await send_piece(transfer, index);
    note_outcome(transfer.result, std::move(outcome));
  }
}

Task<SendOutcome> ClusterBodies::send_piece(Transfer& transfer, size_t index) {
  const Piece piece = transfer.pieces[index];
  const Outgoing& one = transfer.version;
  auto turn = co_await deps_.throttle.turn(piece.bytes);
  if (!turn) co_return outcome_of_line(turn.error());
  if (transfer.result.outcome.kind != SendOutcome::Kind::kTaken) co_return transfer.result.outcome;
  auto body =
      co_await deps_.store.linked().open(bucket_, one.key, one.row, piece.first, piece.bytes);
  if (!body) co_return outcome_of_read(body.error());
  rows::LinkCall call;
  call.set_verb(rows::LinkCall::PIECE), call.set_transfer(transfer.id);
  call.set_piece(static_cast<uint32_t>(index + 1));
  call.add_items()->set_key(one.key);
  const auto read = std::make_shared<Status>();
  std::unique_ptr<BodyReader> watched = std::make_unique<WatchedReader>(std::move(*body), read);
  const Result<rows::LinkAnswer> answer =
      co_await calls_.call(there_, std::move(call), std::move(watched), piece.bytes);
  if (!*read) co_return outcome_of_read(read->error());
  if (answer) (*turn)->done();
  co_return outcome_of_one(answer);
}

}  // namespace covey
