#include "store/sync/bucket_usage.h"

#include <algorithm>

#include "base/core/codec.h"
#include "base/core/limits.h"
#include "proto/protocol.h"
#include "store/quorum/replicas.h"

namespace covey {
namespace {

constexpr Duration kLook = std::chrono::seconds(1);
constexpr Duration kLate = std::chrono::milliseconds(200);  // behind those who told everything
constexpr size_t kAnswerBytes =
    512 * kKiB;  // then it ends with the partition; the rest is asked for

}  // namespace

BucketUsage::BucketUsage(Runtime runtime, Scope& scope, RegisterService& registers,
                         const Topology& topology, Peers& peers)
    : runtime_(runtime), scope_(scope), registers_(registers), topology_(topology), peers_(peers) {}

// ---- counting

Job BucketUsage::job() {
  Job job;
  job.name = "bucket-sizes";
  job.pass = [this](Scope& scope) { return count(scope); };
  job.pause = every(kLook);
  job.due = [this] {
    auto layout = topology_.layout();
    return layout && (layout->epoch != counted_epoch_ ||
                      registers_.acceptor().usage().forgotten() != counted_forgotten_);
  };
  return job;
}

Task<Status> BucketUsage::count(Scope& scope) {
  UsageRows& usage = registers_.acceptor().usage();
  for (bool more = true; more && !scope.stop_requested();) {
    co_await usage.load();
    const uint32_t epoch = topology_.layout()->epoch;
    const uint64_t forgotten = usage.forgotten();
    std::vector<PartitionId> mine;
    for (PartitionId p = 0; p < topology_.layout()->current.partitions(); ++p)
      if (!usage.counted(p) && replicas_of(topology_, p).self_in) mine.push_back(p);
    CO_TRY(more, co_await usage.count_some(std::move(mine)));
    if (!more) counted_epoch_ = epoch, counted_forgotten_ = forgotten;
  }
  co_return Status();
}

// ---- what nodes say to each other
// A question: count and partitions (u16 each; none: all), a bucket's id or nothing, and a byte if
// it asks for saved bytes. An answer: the partition to go on with (u16; 0: none), then for each
// partition: number u16, up to date u8, count and buckets: id, objects, bytes, uploads and, if
// asked for, saved bytes (varints).

std::string BucketUsage::encode(const Question& question) {
  std::string out;
  Writer w(out);
  w.u16(static_cast<uint16_t>(question.partitions.size()));
  for (PartitionId partition : question.partitions) w.u16(static_cast<uint16_t>(partition));
  if (question.bucket) w.raw(question.bucket->view());
  if (question.with_saved_bytes) w.u8(1);
  return out;
}

Result<BucketUsage::Question> BucketUsage::decode_question(std::string_view bytes) {
  Question question;
  Reader r(bytes);
  const size_t count = r.u16();
  for (size_t i = 0; i < count && r.ok(); ++i) question.partitions.push_back(r.u16());
  if (r.rest().size() >= BucketId::kSize)
    question.bucket = BucketId::from_bytes(r.raw(BucketId::kSize));
  question.with_saved_bytes = !r.rest().empty() && r.u8() == 1;
  if (!r.done()) return fail(ErrorCode::kInvalid, "cannot decode a bucket usage request");
  return question;
}

Status BucketUsage::decode_counts(const Question& question, std::string_view bytes, Counts& counts,
                                  PartitionId& next) {
  Reader r(bytes);
  next = r.u16();
  while (r.ok() && !r.rest().empty()) {
    const PartitionId partition = r.u16();
    Count& count = counts[partition];
    count.current = r.u8() != 0;
    const uint64_t buckets = r.varint();
    for (uint64_t i = 0; i < buckets && r.ok(); ++i) {
      auto bucket = BucketId::from_bytes(r.raw(BucketId::kSize));
      Usage usage;
      usage.objects = static_cast<int64_t>(r.varint());
      usage.bytes = static_cast<int64_t>(r.varint());
      usage.uploads = static_cast<int64_t>(r.varint());
      if (question.with_saved_bytes) usage.saved_bytes = static_cast<int64_t>(r.varint());
      if (bucket) count.buckets[*bucket] = usage;
    }
  }
  if (!r.done()) return fail(ErrorCode::kInvalid, "cannot decode a bucket usage reply");
  return {};
}

Task<Result<PeerMessage>> BucketUsage::serve(NodeId, PeerMessage message) {
  CO_TRY(Question question, decode_question(message.head));
  auto layout = topology_.layout();
  if (!layout) co_return fail(ErrorCode::kUnavailable, "this node has no layout yet");
  if (question.partitions.empty())
    for (PartitionId p = 0; p < layout->current.partitions(); ++p) question.partitions.push_back(p);
  std::string rows;
  Writer w(rows);
  PartitionId next = 0;
  for (PartitionId partition : question.partitions) {
    if (!replicas_of(topology_, partition).self_in) continue;
    if (rows.size() > kAnswerBytes) {
      next = partition;
      break;
    }
    auto found = co_await registers_.acceptor().usage().read(partition);
    if (!found) continue;  // another replica may know
    if (question.bucket) {
      auto one = found->extract(*question.bucket);
      found->clear();
      if (one) found->insert(std::move(one));
    }
    w.u16(static_cast<uint16_t>(partition));
    w.u8(behind && behind(partition) ? 0 : 1);
    w.varint(found->size());
    for (const auto& [bucket, usage] : *found) {
      w.raw(bucket.view());
      w.varint(static_cast<uint64_t>(usage.objects));
      w.varint(static_cast<uint64_t>(usage.bytes));
      w.varint(static_cast<uint64_t>(usage.uploads));
      if (question.with_saved_bytes) w.varint(static_cast<uint64_t>(usage.saved_bytes));
    }
  }
  PeerMessage out;
  Writer(out.head).u16(static_cast<uint16_t>(next));
  out.head += rows;
  co_return out;
}

// ---- asking

Task<BucketUsage::Counts> BucketUsage::ask_one(NodeId node, Question question, TimePoint deadline) {
  Counts counts;
  if (question.partitions.empty())
    for (PartitionId p = 0; p < topology_.layout()->current.partitions(); ++p)
      question.partitions.push_back(p);
  for (bool more = true; more;) {
    PeerMessage request;
    request.head = encode(question);
    auto answer = co_await peers_.call(node, PeerService::kUsage, std::move(request), deadline);
    PartitionId next = 0;
    more = answer && decode_counts(question, answer->head, counts, next) && next != 0;
    auto& left = question.partitions;
    if (more) left.erase(left.begin(), std::find(left.begin(), left.end(), next));
    more = more && !left.empty();
  }
  co_return counts;
}

const BucketUsage::Count* BucketUsage::best(const Layout& layout, PartitionId partition,
                                            const Gather<Counts>& gather) {
  const Count* best = nullptr;
  for (const NodeId& node : layout.replicas(partition)) {
    const Counts* counts = gather.from(node);
    auto count = counts ? counts->find(partition) : Counts::const_iterator();
    if (!counts || count == counts->end()) continue;
    if (!best || (!best->current && count->second.current)) best = &count->second;
  }
  return best;
}

Task<BucketUsage::Sizes> BucketUsage::ask(std::vector<PartitionId> partitions,
                                          std::optional<BucketId> bucket, TimePoint deadline) {
  auto layout = topology_.layout();
  if (partitions.empty())
    for (PartitionId p = 0; p < layout->current.partitions(); ++p) partitions.push_back(p);
  const Question question{partitions, bucket, layout->level >= kCompressionLevel};
  Gather<Counts> gather;
  for (const Member& member : layout->current.members)
    if (topology_.alive(member.id))
      gather.ask(scope_, member.id, ask_one(member.id, question, deadline));
  auto told = [&](PartitionId partition) {
    const Count* count = best(layout->current, partition, gather);
    return count && count->current;
  };
  TimePoint until = deadline;
  for (bool more = true; more;) {
    more = co_await gather.more(runtime_.clock, until);
    if (more && std::all_of(partitions.begin(), partitions.end(), told))
      until = std::min(until, runtime_.clock.after(kLate));
  }
  Sizes sizes;
  for (PartitionId partition : partitions) {
    const Count* count = best(layout->current, partition, gather);
    if (!count || !count->current) (count ? sizes.behind : sizes.silent).push_back(partition);
    if (!count) continue;
    for (const auto& [id, usage] : count->buckets) sizes.buckets[id] += usage;
  }
  co_return sizes;
}

}  // namespace covey
