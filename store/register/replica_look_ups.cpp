// The look-ups that a replica's decisions will make, for Kv::load. They change nothing.
#include "store/meta/refused.h"
#include "store/register/confirmation.h"
#include "store/register/replica.h"

namespace covey {

bool only_reads(Verb verb) {
  return verb == Verb::kRead || verb == Verb::kReadAttachment || verb == Verb::kLearn ||
         verb == Verb::kLearnRows || verb == Verb::kLearnPositions;
}

void Replica::look_up_replaced(const RegisterKey& key, const Entry& fresh) {
  (void)kv_.get(register_store_key(key));
  (void)acceptor_.positions().passed(key, fresh.rank);
  const RegisterTable* table = tables_.find(key.table);
  if (!table) return;
  if (table->counts()) acceptor_.usage().look_up(key);
  if (fresh.tombstone) return;
  for (const VersionId& version : table->brings(fresh.row))
    (void)kv_.get(refused_store_key(version));
}

void Replica::look_up(const Request& request) {
  const PartitionId partition = request.key.partition;
  KvVersion after = 0;
  switch (request.verb()) {
    case Verb::kPrepare:
      (void)acceptor_.partition(partition, after), (void)has_event_streams(kv_, partition);
      return;
    case Verb::kAccept: {
      const auto& q = request.as<AcceptRequest>();
      (void)acceptor_.fenced(partition, q.fence), (void)acceptor_.partition(partition, after);
      look_up_replaced(q.key, q.entry);
      for (const Companion& one : q.companions)
        look_up_replaced({one.name.table, partition, one.name.key}, one.entry);
      if (q.repair) (void)lacking(partition, q.attachments);
      return;
    }
    case Verb::kCommitted:
      for (const CommitNotice& one : request.as<CommittedRequest>().notices)
        (void)kv_.get(register_store_key(one.key));
      return;
    case Verb::kReadLeased: {
      const auto& q = request.as<ReadLeasedRequest>();
      return (void)acceptor_.read(q.key, q.want, q.fence);
    }
    case Verb::kConfirm:
      return (void)answer_confirmation(kv_, acceptor_, request.as<ConfirmRequest>());
    case Verb::kFence: return (void)acceptor_.fenced(partition, request.as<FenceRequest>().fence);
    case Verb::kPutAttachments:
      return (void)acceptor_.fenced(partition, request.as<PutAttachmentsRequest>().fence);
    default:
      if (only_reads(request.verb())) (void)outcome_of(request);
  }
}

}  // namespace covey
