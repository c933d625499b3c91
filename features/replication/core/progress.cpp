#include "features/replication/core/progress.h"

#include "features/events/core/tables.h"
#include "store/objects/tables/change_rows.h"
#include "store/objects/tables/keys.h"

namespace covey {
namespace {

// Then nobody knows which versions it has not sent.
bool owes_a_walk(const Subscription& told, const rows::Subscriber& stored) {
  return !told.walk_at.empty() || stored.walk_again() ||
         told.passed_over + stored.passed_over() > 0;
}

}  // namespace

rows::LinkNodeAnswer::Status LinkProgress::of(const std::string& link, const RegisterKey& head,
                                              uint64_t order) {
  StreamWorker* worker = teller_.find(stream_of(head.partition, head.key));
  const Subscription* told = worker ? worker->subscription(kLinkSubscriber + link) : nullptr;
  if (!told || head.key.size() < kShardPrefixBytes) return rows::LinkNodeAnswer::PENDING;
  const std::string_view key = std::string_view(head.key).substr(kShardPrefixBytes);
  bool waits = false, failed = false;
  told->outbox.for_each([&](const rows::Event& event, const std::string& error, uint32_t) {
    const uint64_t changed = event.change().order();
    if ((changed == order || changed == kEveryOrder) && event.key() == key)
      (error.empty() ? waits : failed) = true;
  });
  if (failed) return rows::LinkNodeAnswer::FAILED;
  // This replica has all changes of its own ballot, but maybe not the earlier ones.
  const Rank& read = told->outbox.read();
  waits = waits || owes_a_walk(*told, *find_subscriber(worker->row(), kLinkSubscriber + link)) ||
          read < Rank{worker->ballot(), 0} || has_change_after(head, order, read);
  return waits ? rows::LinkNodeAnswer::PENDING : rows::LinkNodeAnswer::COMPLETED;
}

bool LinkProgress::has_change_after(const RegisterKey& head, uint64_t order,
                                    const Rank& rank) const {
  std::string prefix = register_store_prefix(TableId::kChanges, head.partition) + head.key;
  Writer(prefix).u64_be(order);
  auto it = kv_.scan(prefix, prefix_end(prefix));
  for (; it->valid(); it->next()) {
    const Result<EntryView> entry = view_entry(it->value());
    if (!entry || rank < entry->rank) return true;
  }
  return !it->status();
}

bool LinkProgress::all_told(const RegisterKey& head, const Rank& rank) {
  const StreamName stream = stream_of(head.partition, head.key);
  const Result<Registers::LocalState> local = registers_.local(stream.key());
  if (!local || !local->committed) return false;
  const Result<rows::EventStreamRow> row = parse_stream(local->row.value_or(""));
  if (!row) return false;
  StreamWorker* worker = teller_.find(stream);
  const std::string_view key = std::string_view(head.key).substr(kShardPrefixBytes);
  for (const rows::Subscriber& one : row->subscribers()) {
    if (!is_link(one.name())) continue;
    const Subscription* told = worker ? worker->subscription(one.name()) : nullptr;
    if (!told || owes_a_walk(*told, one) || !one.walk_at().empty() || told->outbox.cursor() < rank)
      return false;
    bool waits = false;
    told->outbox.for_each([&](const rows::Event& event, const std::string&, uint32_t) {
      waits = waits || event.key() == key;
    });
    if (waits) return false;
  }
  return true;
}

}  // namespace covey
