// Reads: what a majority knows, joined; below a majority, what anybody who answers knows.
#include <algorithm>

#include "base/core/limits.h"
#include "store/merged/service.h"
#include "store/register/walk.h"

namespace covey {

Task<Result<MergedRow>> MergedRows::look_up(RegisterKey key, TimePoint deadline) {
  MergedRequest question;
  question.key = std::move(key);
  CO_TRY(MergedCalls::Gathered seen, co_await calls_.gather(std::move(question), deadline));
  MergedRow row;
  for (const MergedReply& reply : seen.replies) {
    for (const MergedItem& item : reply.items) {
      CO_TRY(MergedRow other, decode_merged(item.row));
      row.join(other);
    }
  }
  // A hint tells of a key; that there is none only a replica can tell.
  if (!seen.from_replica && row.context.empty())
    co_return fail(ErrorCode::kUnavailable, "none of the replicas for this key are responding");
  co_return row;
}

Task<Result<ReadResult>> MergedRows::read(RegisterKey key, bool with_inline, Fence,
                                          TimePoint deadline) {
  const MergedTable* of = local_.table(key.table);
  if (!of)
    co_return fail(ErrorCode::kInvalid,
                   "internal error: table does not support 'available' consistency");
  PartitionId partition = key.partition;
  CO_TRY(MergedRow row, co_await look_up(std::move(key), deadline));
  ReadResult result;
  const std::string* current = row.current();
  if (!current) co_return result;
  result.row = *current;
  if (!with_inline) co_return result;
  auto wanted = of->inner().inline_attachment(*current);
  if (!wanted) co_return result;
  auto body = co_await read_attachment(partition, wanted->first, wanted->second, deadline);
  if (body) result.attachment = std::move(*body);
  co_return result;
}

Task<Result<MergedRows::Rows>> MergedRows::rows(RegisterKey begin, std::string end, size_t limit,
                                                TimePoint deadline) {
  MergedRequest question;
  question.verb = MergedVerb::kRange;
  question.key = std::move(begin);
  question.end = std::move(end);
  question.limit = limit;
  CO_TRY(MergedCalls::Gathered seen, co_await calls_.gather(std::move(question), deadline));
  if (!seen.from_replica)
    co_return fail(ErrorCode::kUnavailable,
                   "all replicas of one of the bucket's partitions are unreachable");
  Rows found;
  std::string last;  // all answers tell of keys up to here
  std::map<std::string, MergedRow> joined;
  for (const MergedReply& reply : seen.replies) {
    if (reply.cut && !reply.items.empty() && (!found.truncated || reply.items.back().key < last)) {
      last = reply.items.back().key;
      found.truncated = true;
    }
    for (const MergedItem& item : reply.items) {
      CO_TRY(MergedRow row, decode_merged(item.row));
      joined[item.key].join(row);
    }
  }
  for (auto& [key, row] : joined) {
    if (found.truncated && key > last) break;
    found.rows.emplace_back(key, std::move(row));
  }
  if (found.truncated) {
    found.next = last + '\0';
    co_await runtime_.loop.yield();  // a node that is the only replica has not waited for anything
  }
  co_return found;
}

Task<Result<RangePage>> MergedRows::range(RangeQuery query, TimePoint deadline) {
  constexpr size_t kRowsAskedMin = 64;
  RangePage page;
  std::string begin = query.begin, prefix;
  // More rows than items are needed only among deleted keys and common prefixes.
  for (size_t wanted = std::max(query.limit + 1, kRowsAskedMin);; wanted *= 2) {
    wanted = std::min(wanted, kListKeysMax);
    RegisterKey from{query.table, query.partition, begin};
    std::string end = query.end;
    CO_TRY(Rows found, co_await rows(std::move(from), std::move(end), wanted, deadline));
    for (auto& [key, row] : found.rows) {
      if (!prefix.empty() && key.starts_with(prefix)) continue;
      const std::string* current = row.current();
      if (!current) continue;
      if (page.items.size() == query.limit) {
        page.truncated = true;
        page.next = key;
        co_return page;
      }
      RangeItem item;
      size_t cut = query.delimiter.empty() ? std::string::npos
                                           : key.find(query.delimiter, query.delimiter_from);
      if (cut != std::string::npos) {
        prefix = key.substr(0, cut + query.delimiter.size());
        item.is_prefix = true;
        item.key = prefix;
      } else {
        item.key = key;
        item.row = *current;
      }
      page.items.push_back(std::move(item));
    }
    if (!found.truncated) co_return page;
    begin = std::move(found.next);
    // What a common prefix stands for is not walked.
    if (!prefix.empty() && begin.starts_with(prefix)) begin = prefix_end(prefix);
    if (begin.empty() || (!query.end.empty() && begin >= query.end)) co_return page;
  }
}

Task<Status> MergedRows::put_attachments(PartitionId partition, std::vector<Attachment> rows, Fence,
                                         TimePoint deadline) {
  Replicas at = replicas_of(topology_, partition);
  MergedRequest request;
  request.verb = MergedVerb::kPutAttachments;
  request.key.partition = partition;
  request.attachments = std::move(rows);
  TimePoint until = std::min(deadline, runtime_.clock.after(kMergedCall));
  MergedAnswers answers = calls_.ask_all(at.others, request, until);
  if (at.self_in) {
    CO_TRY(MergedReply own, co_await local_.answer(request));
    (void)own;
  }
  co_await calls_.wait(answers, at, deadline);
  if (!calls_.heard(at, answers).empty()) co_return Status();
  // No replica answers: they go with the hint that will name them.
  CO_TRY(MergedReply kept, co_await local_.answer(std::move(request)));
  (void)kept;
  co_return Status();
}

Task<Result<std::string>> MergedRows::read_attachment(PartitionId partition, VersionId owner,
                                                      std::string suffix, TimePoint deadline) {
  MergedRequest request;
  request.verb = MergedVerb::kReadAttachment;
  request.key.partition = partition;
  Attachment wanted;
  wanted.owner = owner;
  wanted.suffix = std::move(suffix);
  request.attachments.push_back(std::move(wanted));
  MergedRequest here = request;
  CO_TRY(MergedReply own, co_await local_.answer(std::move(here)));
  if (own.text) co_return std::move(*own.text);
  Replicas at = replicas_of(topology_, partition);
  std::vector<NodeId> order = at.others, without;
  if (at.self_in) without.push_back(self_);
  for (const Member& member : topology_.layout()->current.members)
    if (member.id != self_ && !has_node(order, member.id)) order.push_back(member.id);
  std::stable_partition(order.begin(), order.end(),
                        [this](const NodeId& node) { return calls_.healthy(node); });
  for (const NodeId& node : order) {
    bool replica = at.has(node);
    if (!replica && !calls_.healthy(node)) continue;
    TimePoint until = std::min(deadline, runtime_.clock.after(kMergedWait));
    MergedRequest one = request;
    auto reply = co_await calls_.call(node, std::move(one), until);
    if (reply && reply->text) co_return std::move(*reply->text);
    if (reply && replica) without.push_back(node);
  }
  if (without.size() == at.all.size())
    co_return fail(ErrorCode::kNotFound,
                   "the object's manifest or inline data was not found on any replica");
  co_return fail(ErrorCode::kUnavailable,
                 "the object's manifest or inline data was not found on any responding replica");
}

// ---- deletion of a bucket

Task<Result<bool>> MergedRows::seal(BucketId bucket, TimePoint deadline) {
  MergedRequest request;
  request.verb = MergedVerb::kClose;
  request.bucket = bucket;
  MergedAnswers answers = calls_.ask_all(all_members(topology_).others, request, deadline);
  CO_TRY(MergedReply own, co_await local_.answer(request));
  bool more = true;
  while (more) more = co_await answers.more(runtime_.clock, deadline);
  bool live = own.live, all = answers.complete();
  for (const MergedAnswers::Answer& one : answers.answers()) {
    live = live || (one.reply && one.reply->live);
    all = all && one.reply.has_value();
  }
  if (!live && !all)
    co_return fail(ErrorCode::kUnavailable,
                   "a bucket with 'available' consistency can be deleted only while all nodes are "
                   "online, because an offline node may have accepted writes to it");
  co_return !live;
}

Task<Status> MergedRows::unseal(BucketId bucket, TimePoint deadline) {
  MergedRequest request;
  request.verb = MergedVerb::kReopen;
  request.bucket = bucket;
  MergedAnswers answers = calls_.ask_all(all_members(topology_).others, request, deadline);
  CO_TRY(MergedReply own, co_await local_.answer(request));
  (void)own;
  Replicas nobody;
  co_await calls_.wait(answers, nobody, deadline);
  co_return Status();
}

}  // namespace covey
