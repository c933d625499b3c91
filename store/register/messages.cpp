#include "store/register/messages.h"

namespace covey {

namespace {

void write_attachments(Writer& w, const std::vector<Attachment>& rows) {
  w.varint(rows.size());
  for (const Attachment& row : rows)
    w.raw(row.owner.view()), w.bytes(row.suffix), w.bytes(row.value.view());
}

bool read_attachments(Reader& r, std::vector<Attachment>& rows) {
  uint64_t count = r.varint();
  if (count > kMessageAttachmentsMax) return false;
  for (uint64_t i = 0; i < count; ++i) {
    auto owner = VersionId::from_bytes(r.raw(VersionId::kSize));
    Attachment row;
    row.suffix = std::string(r.bytes());
    row.value = Blob::copy(r.bytes());
    if (!owner || !r.ok()) return false;
    row.owner = *owner;
    rows.push_back(std::move(row));
  }
  return true;
}

void write_fence(Writer& w, const Fence& fence) {
  w.raw(fence.bucket.view());
  w.varint(fence.generation);
}

bool read_fence(Reader& r, Fence& fence) {
  auto bucket = BucketId::from_bytes(r.raw(BucketId::kSize));
  fence.generation = r.varint();
  if (bucket) fence.bucket = *bucket;
  return bucket.has_value();
}

void write_key(Writer& w, const RegisterKey& key) {
  w.u8(static_cast<uint8_t>(key.table));
  w.u16(static_cast<uint16_t>(key.partition));
  w.bytes(key.key);
}

RegisterKey read_key(Reader& r) {
  RegisterKey key;
  key.table = static_cast<TableId>(r.u8());
  key.partition = r.u16();
  key.key = std::string(r.bytes());
  return key;
}

bool read_entry(Reader& r, Entry& entry) {
  auto decoded = decode_entry(r.bytes());
  if (!r.ok() || !decoded) return false;
  entry = std::move(*decoded);
  return true;
}

void write_companions(Writer& w, const Companions& rows) {
  w.varint(rows.size());
  for (const Companion& row : rows) {
    w.u8(static_cast<uint8_t>(row.name.table)), w.bytes(row.name.key);
    w.bytes(encode_entry(row.entry));
  }
}

bool read_companions(Reader& r, Companions& rows) {
  uint64_t count = r.varint();
  if (count > kLearnRowsMax) return false;
  for (uint64_t i = 0; i < count; ++i) {
    Companion row;
    row.name.table = static_cast<TableId>(r.u8());
    row.name.key = std::string(r.bytes());
    if (!read_entry(r, row.entry)) return false;
    rows.push_back(std::move(row));
  }
  return true;
}

void write_summary(Writer& w, const KeySummary& key) {
  write_rank(w, key.rank), write_rank(w, key.floor), w.u8(key.gone ? 1 : 0);
}

KeySummary read_summary(Reader& r) { return {read_rank(r), read_rank(r), r.u8() != 0}; }

// The fields of kOneRoundTripLevel follow the key, in a request whose verb has this bit. Earlier
// releases also send them with a look-up, which ignores them.
constexpr uint8_t kAcrossSites = 128;
constexpr uint8_t kHasBase = 1, kHasBlock = 2, kHasNear = 4, kWantsStored = 8;

struct AcrossSites {
  Guard guard;
  std::optional<NearAnswer> near;
  bool wants_stored = false;

  uint8_t flags() const {
    return static_cast<uint8_t>((guard.base ? kHasBase : 0) | (guard.block ? kHasBlock : 0) |
                                (near ? kHasNear : 0) | (wants_stored ? kWantsStored : 0));
  }
};

AcrossSites across_sites_of(const Request& q) {
  if (q.verb() == Verb::kAccept) return {q.as<AcceptRequest>().guard};
  if (q.verb() != Verb::kPropose) return {};
  const auto& proposal = q.as<ProposeRequest>();
  return {{std::nullopt, proposal.block}, proposal.near, proposal.wants_stored};
}

void write_across_sites(Writer& w, const AcrossSites& q) {
  w.u8(q.flags());
  if (q.guard.base) write_summary(w, *q.guard.base);
  if (q.guard.block) w.raw(q.guard.block->version.view()), w.raw(q.guard.block->stored_at.view());
  if (!q.near) return;
  w.raw(q.near->replica.view()), write_ballot(w, q.near->ballot), write_summary(w, q.near->key);
}

bool read_across_sites(Reader& r, Request& request) {
  auto node = [&r] { return NodeId::from_bytes(r.raw(NodeId::kSize)).value_or(NodeId{}); };
  AcrossSites q;
  const uint8_t has = r.u8();
  if (has & kHasBase) q.guard.base = read_summary(r);
  if (has & kHasBlock)
    q.guard.block = {VersionId::from_bytes(r.raw(VersionId::kSize)).value_or(VersionId{}), node()};
  if (has & kHasNear) q.near = {node(), read_ballot(r), read_summary(r)};
  q.wants_stored = has & kWantsStored;
  if (request.verb() == Verb::kAccept) request.as<AcceptRequest>().guard = q.guard;
  if (request.verb() == Verb::kPropose) {
    auto& proposal = request.as<ProposeRequest>();
    proposal.block = q.guard.block, proposal.near = q.near, proposal.wants_stored = q.wants_stored;
  }
  return has == q.flags();
}

void write_operation(Writer& w, const OperationFields& q, const std::vector<Attachment>& rows) {
  w.raw(q.operation.view()), w.bytes(q.body), w.u32(q.budget_ms);
  write_attachments(w, rows), write_fence(w, q.fence);
}

bool read_operation(Reader& r, OperationFields& q, std::vector<Attachment>& rows) {
  q.operation = OperationId::from_bytes(r.raw(OperationId::kSize)).value_or(OperationId{});
  q.body = r.bytes(), q.budget_ms = r.u32();
  return read_attachments(r, rows) && read_fence(r, q.fence);
}

// ---- the fields of each verb

void write_fields(Writer&, const NoFields&) {}
bool read_fields(Reader&, NoFields&) { return true; }

void write_fields(Writer& w, const BallotFields& q) { write_ballot(w, q.ballot); }
bool read_fields(Reader& r, BallotFields& q) { return q.ballot = read_ballot(r), true; }

void write_fields(Writer& w, const LearnRowsRequest& q) {
  write_ballot(w, q.ballot), w.bytes(q.end), w.varint(q.limit);
}
bool read_fields(Reader& r, LearnRowsRequest& q) {
  return q.ballot = read_ballot(r), q.end = r.bytes(), q.limit = r.varint(), true;
}

void write_fields(Writer& w, const LearnPositionsRequest& q) {
  write_ballot(w, q.ballot), write_rank(w, q.above), w.varint(q.limit);
}
bool read_fields(Reader& r, LearnPositionsRequest& q) {
  return q.ballot = read_ballot(r), q.above = read_rank(r), q.limit = r.varint(), true;
}

void write_fields(Writer& w, const AcceptRequest& q) {
  w.bytes(encode_entry(q.entry)), write_attachments(w, q.attachments), write_fence(w, q.fence);
  w.u8(q.repair ? 1 : 0);
  if (!q.companions.empty()) write_companions(w, q.companions);
}
bool read_fields(Reader& r, AcceptRequest& q) {
  if (!read_entry(r, q.entry) || !read_attachments(r, q.attachments) || !read_fence(r, q.fence))
    return false;
  q.repair = r.u8() != 0;
  if (!r.done() && !read_companions(r, q.companions)) return false;
  return q.entry.companions.empty() ? q.companions.empty() : belong(q.entry, q.companions);
}

void write_fields(Writer& w, const CommittedRequest& q) {
  w.varint(q.notices.size());
  for (const CommitNotice& n : q.notices) write_key(w, n.key), write_rank(w, n.rank);
}
bool read_fields(Reader& r, CommittedRequest& q) {
  const uint64_t count = r.varint();
  if (count > kCommitNoticesMax) return false;
  for (uint64_t i = 0; i < count && r.ok(); ++i) q.notices.push_back({read_key(r), read_rank(r)});
  return true;
}

void write_fields(Writer& w, const ReadFields& q) {
  w.u8(static_cast<uint8_t>(q.want)), write_fence(w, q.fence);
}
bool read_fields(Reader& r, ReadFields& q) {
  q.want = static_cast<Want>(r.u8());
  return q.want <= Want::kAll && read_fence(r, q.fence);
}

void write_fields(Writer& w, const RangeFields& q) {
  w.bytes(q.end), w.bytes(q.stop), w.varint(q.limit), w.bytes(q.delimiter);
  w.varint(q.delimiter_from), w.u8(static_cast<uint8_t>(q.range_want));
  w.u8(q.with_hidden ? 1 : 0), write_fence(w, q.fence);
}
bool read_fields(Reader& r, RangeFields& q) {
  q.end = r.bytes(), q.stop = r.bytes(), q.limit = r.varint(), q.delimiter = r.bytes();
  const uint64_t from = r.varint();
  q.delimiter_from = static_cast<uint32_t>(from);
  q.range_want = static_cast<RangeWant>(r.u8()), q.with_hidden = r.u8() != 0;
  return from <= UINT32_MAX && q.range_want <= RangeWant::kRows && read_fence(r, q.fence);
}

void write_fields(Writer& w, const PutAttachmentsRequest& q) {
  write_attachments(w, q.attachments), write_fence(w, q.fence);
}
bool read_fields(Reader& r, PutAttachmentsRequest& q) {
  return read_attachments(r, q.attachments) && read_fence(r, q.fence);
}

void write_fields(Writer& w, const ReadAttachmentRequest& q) {
  write_attachments(w, {{q.name.owner, q.name.suffix, {}}});
}
bool read_fields(Reader& r, ReadAttachmentRequest& q) {
  std::vector<Attachment> one;
  if (!read_attachments(r, one) || one.size() != 1) return false;
  q.name = {one[0].owner, std::move(one[0].suffix)};
  return true;
}

void write_fields(Writer& w, const FenceRequest& q) { write_fence(w, q.fence); }
bool read_fields(Reader& r, FenceRequest& q) { return read_fence(r, q.fence); }

void write_fields(Writer& w, const ProposeRequest& q) {
  write_operation(w, q, q.attachments), w.u32(q.from_boot), w.u32(q.to_boot), w.varint(q.number);
  if (q.up_to) write_ballot(w, *q.up_to);
}
bool read_fields(Reader& r, ProposeRequest& q) {
  if (!read_operation(r, q, q.attachments)) return false;
  q.from_boot = r.u32(), q.to_boot = r.u32(), q.number = r.varint();
  if (!r.done()) q.up_to = read_ballot(r);
  return true;
}

void write_fields(Writer& w, const LookUpRequest& q) {
  write_operation(w, q, {});
  if (q.above != Rank{}) write_rank(w, q.above);
}
bool read_fields(Reader& r, LookUpRequest& q) {
  std::vector<Attachment> none;
  return read_operation(r, q, none) && (r.done() || (q.above = read_rank(r), true));
}

void write_fields(Writer& w, const SettleRequest& q) { w.u32(q.budget_ms), write_rank(w, q.above); }
bool read_fields(Reader& r, SettleRequest& q) {
  return q.budget_ms = r.u32(), q.above = read_rank(r), true;
}

void write_fields(Writer& w, const StoredRequest& q) {
  w.u32(q.from_boot), w.varint(q.number), write_rank(w, q.rank), w.bytes(q.reply);
}
bool read_fields(Reader& r, StoredRequest& q) {
  q.from_boot = r.u32(), q.number = r.varint(), q.rank = read_rank(r), q.reply = r.bytes();
  return true;
}

void write_fields(Writer& w, const LeaseRequest& q) {
  w.u32(q.from_boot), w.varint(q.number);
  for (const PartitionId partition : q.partitions) w.u16(static_cast<uint16_t>(partition));
}
bool read_fields(Reader& r, LeaseRequest& q) {
  q.from_boot = r.u32(), q.number = r.varint();
  while (r.ok() && !r.done()) q.partitions.push_back(r.u16());
  return true;
}

void write_fields(Writer& w, const ConfirmRequest& q) {
  w.bytes(q.end), w.u64(q.digest), write_fence(w, q.fence);
}
bool read_fields(Reader& r, ConfirmRequest& q) {
  return q.end = r.bytes(), q.digest = r.u64(), read_fence(r, q.fence);
}

void write_fields(Writer& w, const RevokeRequest& q) { w.u16(q.holders); }
bool read_fields(Reader& r, RevokeRequest& q) { return q.holders = r.u16(), true; }

// Calls `use<T>()` with the verb's type, unless the verb is unknown.
template <class Use>
void with_type_of(Verb verb, Use use) {
  const auto among = [&]<class... T>() {
    (void)((verb == T::kVerb && (use.template operator()<T>(), true)) || ...);
  };
  among.template
  operator()<PingRequest, PrepareRequest, LearnRequest, AcceptRequest, ReadRequest, RangeRequest,
             CommittedRequest, PutAttachmentsRequest, ReadAttachmentRequest, FenceRequest,
             ProposeRequest, LookUpRequest, SettleRequest, LearnRowsRequest, LearnPositionsRequest,
             StoredRequest, LeaseRequest, ConfirmRequest, RevokeRequest, ForgetRequest,
             ReadLeasedRequest, RangeLeasedRequest>();
}

template <class T>
size_t expected_bytes(const T& q) {
  size_t bytes = 128 + q.key.key.size();
  if constexpr (requires { q.entry; }) bytes += q.entry.row.size();
  if constexpr (requires { q.body; }) bytes += q.body.size();
  if constexpr (requires { q.attachments; })
    for (const Attachment& row : q.attachments) bytes += 32 + row.value.size();
  return bytes;
}

// ---- replies

void write_state(Writer& w, const Reply& reply) {
  w.u8(static_cast<uint8_t>((reply.present ? 1 : 0) | (reply.has_entry ? 2 : 0) |
                            (reply.entry.tombstone ? 4 : 0) | (reply.entry.committed ? 8 : 0)));
  if (!reply.present) return;
  if (reply.has_entry) {
    w.bytes(encode_entry(reply.entry));
  } else {
    write_rank(w, reply.entry.rank);
  }
}

bool read_state(Reader& r, Reply& reply) {
  uint8_t flags = r.u8();
  if (flags > 15) return false;
  reply.present = flags & 1;
  reply.has_entry = flags & 2;
  if (!reply.present) return flags == 0;
  if (reply.has_entry) return read_entry(r, reply.entry);
  reply.entry.tombstone = flags & 4;
  reply.entry.committed = flags & 8;
  reply.entry.rank = read_rank(r);
  return true;
}

void write_visits(Writer& w, const Reply& reply) {
  w.u64(reply.digest);
  w.u8(reply.cut ? 1 : 0);
  w.bytes(reply.last);
  w.varint(reply.visits.size());
  for (const Visit& visit : reply.visits) {
    w.bytes(visit.key);
    write_rank(w, visit.rank);
    w.u8(static_cast<uint8_t>((visit.live ? 1 : 0) | (visit.skipped ? 2 : 0) |
                              (visit.in_doubt ? 4 : 0)));
    w.bytes(visit.row);
  }
}

bool read_visits(Reader& r, Reply& reply) {
  reply.digest = r.u64();
  reply.cut = r.u8() != 0;
  reply.last = std::string(r.bytes());
  uint64_t count = r.varint();
  if (count > kRangeVisitsMax) return false;
  for (uint64_t i = 0; i < count && r.ok(); ++i) {
    Visit visit;
    visit.key = std::string(r.bytes());
    visit.rank = read_rank(r);
    uint8_t flags = r.u8();
    visit.live = flags & 1;
    visit.skipped = flags & 2;
    visit.in_doubt = flags & 4;
    visit.row = std::string(r.bytes());
    reply.visits.push_back(std::move(visit));
  }
  return true;
}

constexpr uint8_t kHasText = 1, kHasVisits = 2, kHasAttachments = 4, kHasState = 8, kHasFloor = 16,
                  kHasCompanions = 32, kHasNamed = 64;

}  // namespace

std::string encode_request(const Request& q) {
  std::string out;
  with_type_of(q.verb(), [&]<class T>() { out.reserve(expected_bytes(q.as<T>())); });
  Writer w(out);
  const AcrossSites across = across_sites_of(q);
  w.u8(static_cast<uint8_t>(q.verb()) | (across.flags() != 0 ? kAcrossSites : 0));
  w.u32(q.epoch);
  write_key(w, q.key);
  if (across.flags() != 0) write_across_sites(w, across);
  with_type_of(q.verb(), [&]<class T>() { write_fields(w, q.as<T>()); });
  return out;
}

Result<std::unique_ptr<Request>> decode_request(std::string_view bytes) {
  Reader r(bytes);
  const uint8_t first = r.u8();
  const auto verb = static_cast<Verb>(first & ~kAcrossSites);
  std::unique_ptr<Request> q;
  with_type_of(verb, [&]<class T>() { q = std::make_unique<T>(); });
  if (q) q->epoch = r.u32(), q->key = read_key(r);
  bool good = q && (!(first & kAcrossSites) || read_across_sites(r, *q)) && r.ok();
  if (good) with_type_of(verb, [&]<class T>() { good = read_fields(r, q->as<T>()); });
  if (!good || !r.done())
    return fail(ErrorCode::kInvalid,
                "malformed metadata request; check that all nodes are running the same version");
  return q;
}

std::unique_ptr<Request> copy_request(const Request& request) {
  std::unique_ptr<Request> copy;
  with_type_of(request.verb(), [&]<class T>() { copy = std::make_unique<T>(request.as<T>()); });
  return copy;
}

std::string encode_reply(const Reply& reply) {
  std::string out;
  out.reserve(64 + (reply.text ? reply.text->size() : 0) +
              (reply.has_entry ? reply.entry.row.size() + 128 : 0));
  Writer w(out);
  w.u8(static_cast<uint8_t>(reply.answer));
  switch (reply.answer) {
    case Answer::kNack: write_ballot(w, reply.promised), w.u8(reply.never ? 1 : 0); return out;
    case Answer::kFloor: write_rank(w, reply.floor); return out;
    case Answer::kStale: return out;
    case Answer::kBoot:
    case Answer::kEpoch: w.u32(reply.epoch); return out;
    case Answer::kError:
      w.u8(static_cast<uint8_t>(reply.code)), w.bytes(reply.message), w.bytes(reply.detail);
      return out;
    case Answer::kYes: break;
  }
  bool visits = !reply.last.empty() || reply.digest != 0 || reply.cut || !reply.visits.empty();
  bool floor = reply.floor != Rank{};
  w.u8(static_cast<uint8_t>((reply.text ? kHasText : 0) | (visits ? kHasVisits : 0) |
                            (reply.attachments.empty() ? 0 : kHasAttachments) |
                            (reply.present ? kHasState : 0) | (floor ? kHasFloor : 0) |
                            (reply.companions.empty() ? 0 : kHasCompanions) |
                            (reply.named != 0 ? kHasNamed : 0)));
  if (reply.named != 0) w.u16(reply.named);
  if (floor) write_rank(w, reply.floor);
  if (reply.present) write_state(w, reply);
  if (reply.text) w.bytes(*reply.text);
  if (visits) write_visits(w, reply);
  if (!reply.attachments.empty()) write_attachments(w, reply.attachments);
  if (!reply.companions.empty()) write_companions(w, reply.companions);
  return out;
}

Result<Reply> decode_reply(std::string_view bytes) {
  Reader r(bytes);
  Reply reply;
  uint8_t answer = r.u8();
  bool good = r.ok() && answer >= 1 && answer <= static_cast<uint8_t>(Answer::kBoot);
  reply.answer = good ? static_cast<Answer>(answer) : Answer::kError;
  switch (reply.answer) {
    case Answer::kNack: reply.promised = read_ballot(r), reply.never = r.u8() == 1; break;
    case Answer::kFloor: reply.floor = read_rank(r); break;
    case Answer::kStale: break;
    case Answer::kBoot:
    case Answer::kEpoch: reply.epoch = r.u32(); break;
    case Answer::kError:
      reply.code = static_cast<ErrorCode>(r.u8());
      reply.message = std::string(r.bytes());
      reply.detail = std::string(r.bytes());
      break;
    case Answer::kYes: {
      uint8_t has = r.u8();
      if (has & kHasNamed) reply.named = r.u16();
      if (has & kHasFloor) reply.floor = read_rank(r);
      if (has & kHasState) good = good && read_state(r, reply);
      if (has & kHasText) reply.text = std::string(r.bytes());
      if (has & kHasVisits) good = good && read_visits(r, reply);
      if (has & kHasAttachments) good = good && read_attachments(r, reply.attachments);
      if (has & kHasCompanions) good = good && read_companions(r, reply.companions);
    }
  }
  if (!good || !r.done())
    return fail(ErrorCode::kCorrupt,
                "malformed metadata reply; check that all nodes are running the same version");
  return reply;
}

}  // namespace covey
