#include "store/sync/orphans.h"

#include <algorithm>

#include "base/core/codec.h"
#include "base/core/human.h"
#include "base/core/log.h"
#include "store/block/block_loads.h"
#include "store/meta/range_scan.h"
#include "store/meta/refused.h"
#include "store/objects/tables/keys.h"
#include "store/register/entry.h"
#include "store/sync/due_time.h"

namespace covey {
namespace {

constexpr size_t kJudgedAtOnce = 1024;
constexpr size_t kSearchedAtOnce = 1024;
constexpr Duration kAskTimeout = std::chrono::seconds(60);  // it walks a partition's rows
// A replica that needs longer answers kConflict, and the judge asks again.
constexpr Duration kStillLookingAfter = std::chrono::seconds(45);

// A refusal that is not final: a format byte, the judge, the home partition.
constexpr uint8_t kPending = 1;
struct Pending {
  NodeId judge;
  PartitionId home = 0;
};
std::string encode_pending(const Pending& pending) {
  std::string value;
  Writer w(value);
  w.u8(kPending);
  w.raw(pending.judge.view());
  w.u32(pending.home);
  return value;
}
// nullopt: the refusal is final, or of a kind that only a newer binary takes back.
std::optional<Pending> decode_pending(std::string_view value) {
  Reader r(value);
  if (r.u8() != kPending) return std::nullopt;
  auto judge = NodeId::from_bytes(r.raw(NodeId::kSize));
  Pending pending;
  pending.home = r.u32();
  if (!r.done() || !judge) return std::nullopt;
  pending.judge = *judge;
  return pending;
}

}  // namespace

Orphans::Orphans(Runtime runtime, Scope& scope, Kv& kv, Peers& peers, const Topology& topology,
                 BlockService& blocks, OrphanSettings settings)
    : runtime_(runtime),
      scope_(scope),
      kv_(kv),
      peers_(peers),
      topology_(topology),
      blocks_(blocks),
      settings_(settings),
      search_(runtime, scope, kv, blocks, settings.min_age) {}

std::string Orphans::encode(const Question& question) {
  std::string bytes;
  Writer w(bytes);
  w.u8(static_cast<uint8_t>(question.ask));
  w.u32(question.epoch);
  w.u32(question.home);
  w.varint(question.suspects.size());
  for (const Suspect& one : question.suspects) {
    w.raw(one.version.view());
    w.u8(one.part ? 1 : 0);
  }
  return bytes;
}

Result<Orphans::Question> Orphans::decode(std::string_view bytes) {
  Reader r(bytes);
  Question question;
  question.ask = static_cast<Ask>(r.u8());
  question.epoch = r.u32();
  question.home = r.u32();
  uint64_t count = r.varint();
  if (count > kJudgedAtOnce) return fail(ErrorCode::kInvalid, "too many versions in one request");
  for (uint64_t i = 0; i < count && r.ok(); ++i) {
    auto version = VersionId::from_bytes(r.raw(VersionId::kSize));
    bool part = r.u8() == 1;
    if (version) question.suspects.push_back({*version, part});
  }
  if (!r.done()) return fail(ErrorCode::kInvalid, "cannot decode an orphan check request");
  return question;
}

Job Orphans::job(std::function<Duration(Duration)> stretch) {
  // Not all nodes at the same time: they would stand in each other's way.
  auto until_next = [this] {
    auto half = static_cast<uint64_t>(settings_.pause.count()) / 2;
    return Duration(static_cast<int64_t>(half + runtime_.rng.below(2 * half + 1)));
  };
  Job job;
  job.name = "orphans";
  job.pass = [this, stretch = std::move(stretch)](Scope& scope) {
    return pass_if_due(scope, stretch(settings_.pause) - settings_.pause);
  };
  job.pause = [this, until_next] { return until_next() + extra_pause_; };
  job.first_after = until_next();
  job.progress = [this] {
    JobProgress progress;
    progress.doing = at_ ? "partition " + std::to_string(*at_)
                         : human_count(dropped_, "failed upload") + " cleaned up";
    return progress;
  };
  return job;
}

Task<Status> Orphans::pass_if_due(Scope& scope, Duration extra_pause) {
  constexpr std::string_view kScan = "orphans";
  if (!std::exchange(has_begun_, true)) {
    extra_pause_ = co_await time_until_due(kv_, runtime_.clock, std::string(kScan), extra_pause);
    if (extra_pause_ > Duration(0)) co_return Status();
  }
  Status done = co_await pass(scope);
  extra_pause_ = follows_up_ ? std::min(extra_pause, settings_.min_age) : extra_pause;
  if (extra_pause > Duration(0) && !scope.stop_requested())
    save_due_time(kv_, runtime_.clock, kScan, extra_pause_);
  co_return done;
}

Task<Status> Orphans::pass(Scope& scope) {
  size_t partitions = topology_.layout()->current.partitions();
  Status first;  // of the failures
  for (PartitionId home = 0; home < partitions && !scope.stop_requested(); ++home) {
    at_ = home;
    auto swept = co_await sweep(home);
    if (!swept)
      log_debug("cannot clean up orphaned data in partition {}: {}", home,
                to_string(swept.error()));
    if (!swept && first) first = std::unexpected<Error>(std::move(swept).error());
    if (swept && *swept > 0)
      log_info("partition {}: cleaned up {}", home, human_count(*swept, "failed upload"));
    co_await runtime_.loop.yield();
  }
  at_.reset();
  follows_up_ = !first || (!follows_up_ && search_.has_candidates());
  co_return first;
}

Task<Result<size_t>> Orphans::sweep(PartitionId home) {
  if (!replicas_of(topology_, home).self_in) co_return size_t{0};
  // A member that is away may keep a hint that names a version (store/merged).
  for (const Member& member : topology_.layout()->current.members) {
    if (!topology_.alive(member.id))
      co_return fail(ErrorCode::kUnavailable,
                     "a node is offline, and its metadata may still reference the blocks");
  }
  CO_TRY(Suspects left, co_await suspects(home));
  // Before the replicas judge: a hint that is handed over meanwhile is a row of theirs then.
  if (!left.empty()) {
    CO_TRY_STATUS(co_await nobody_keeps_hints(home));
  }
  size_t dropped = 0;
  while (!left.empty()) {
    size_t count = std::min(left.size(), kJudgedAtOnce);
    Suspects some(left.end() - static_cast<ptrdiff_t>(count), left.end());
    left.resize(left.size() - count);
    CO_TRY(size_t done, co_await judge(home, std::move(some)));
    dropped += done;
  }
  co_return dropped;
}

bool Orphans::young(PartitionId home, const VersionId& version) {
  return blocks_.segments().index().written_since(home, version,
                                                  runtime_.clock.now() - settings_.min_age);
}

// Refusals of this node's own that an earlier process left; later ones are counted as they come.
Task<Status> Orphans::find_own_refusals() {
  for (RangeScan scan(kv_, table_begin(TableId::kRefused)); !scan.done();) {
    if (scope_.stop_requested()) co_return fail(ErrorCode::kCancelled, "this node is stopping");
    CO_TRY(const RangeScan::Page page, co_await scan.next(kSearchedAtOnce));
    for (const RangeScan::Row& row : page) {
      auto pending = decode_pending(row.value);
      auto version = VersionId::from_bytes(row.key.substr(1));
      if (pending && version && pending->judge == peers_.self())
        own_[pending->home].insert(*version);
    }
    co_await runtime_.loop.yield();
  }
  own_found_ = true;
  co_return Status();
}

Task<Result<Orphans::Suspects>> Orphans::suspects(PartitionId home) {
  CO_TRY(std::set<VersionId> old, co_await search_.find(home));
  if (!own_found_) {
    CO_TRY_STATUS(co_await find_own_refusals());
  }
  if (auto own = own_.find(home); own != own_.end()) {
    old.insert(own->second.begin(), own->second.end());
  }
  Suspects left;
  for (const VersionId& version : old) {
    // What its first record says of it; without one the careful answer.
    bool part = true;
    co_await load_version(blocks_.segments().index(), home, version);
    auto first = blocks_.segments().index().first_of(home, version);
    if (first) {
      auto head = co_await blocks_.segments().head_of({home, *first});
      if (head) part = head->owner.part > 0;
    }
    left.push_back({version, part});
  }
  co_return left;
}

// The rows that a judgement of these versions looks up.
Task<void> Orphans::load(PartitionId home, Suspects suspects) {
  for (const Suspect& one : suspects) {
    co_await load_version(blocks_.segments().index(), home, one.version);
    const std::string attachments = attachment_store_key(home, one.version, "");
    co_await kv_.load_rows(attachments, prefix_end(attachments));
  }
}

// What this replica answers a judge. Where it answers kRefused its refusal is durable.
Task<Result<std::vector<Orphans::Answer>>> Orphans::refuse(NodeId judge, Question question) {
  co_await load(question.home, question.suspects);
  auto layout = topology_.layout();
  if (!layout || question.home >= layout->current.partitions())
    co_return fail(ErrorCode::kUnavailable, "this node has not joined the cluster yet");
  const Replicas replicas = replicas_of(topology_, question.home);
  if (replicas.epoch != question.epoch || !replicas.self_in)
    co_return fail(ErrorCode::kStale, "the layout is changing");
  std::vector<Answer> answers(question.suspects.size(), Answer::kRefused);
  std::string mine = encode_pending({judge, question.home});
  WriteBatch batch;
  Suspects look;
  for (size_t i = 0; i < answers.size(); ++i) {
    const Suspect& one = question.suspects[i];
    CO_TRY(std::optional<KvValue> row, kv_.get(refused_store_key(one.version)));
    std::optional<Pending> pending;
    if (row) pending = decode_pending(row->bytes);
    if (row && !pending) continue;  // final
    if (pending && pending->judge != judge && replicas.has(pending->judge)) {
      answers[i] = Answer::kBusy;
      continue;
    }
    batch.put(refused_store_key(one.version), mine);
    if (judge == peers_.self()) own_[question.home].insert(one.version);
    look.push_back(one);
  }
  if (look.empty()) co_return answers;
  batch.use_reserve();
  CO_TRY_STATUS(co_await kv_.write(std::move(batch)));
  CO_TRY(std::set<VersionId> names,
         co_await named_versions(runtime_.loop, &scope_, blocks_.segments(), question.home, look));
  co_await load(question.home, look);
  Suspects known;
  for (const Suspect& one : look) {
    CO_TRY(std::optional<KvValue> row, kv_.get(refused_store_key(one.version)));
    bool stands = row && row->bytes == mine;  // a committed row that came meanwhile lifts it
    if (!stands || names.contains(one.version) || young(question.home, one.version))
      known.push_back(one);
  }
  for (const Suspect& one : known) {
    for (size_t i = 0; i < answers.size(); ++i) {
      if (question.suspects[i].version == one.version) answers[i] = Answer::kNamed;
    }
  }
  CO_TRY_STATUS(co_await lift(judge, question.home, std::move(known)));
  co_return answers;
}

// As refuse(), but a judge that repeats its question joins the look that is already running.
Task<Result<std::vector<Orphans::Answer>>> Orphans::await_look(NodeId judge, Question question) {
  if (scope_.stop_requested()) co_return fail(ErrorCode::kUnavailable, "this node is stopping");
  std::shared_ptr<Look> look = looks_[judge].lock();
  if (!look || look->done.is_set() || look->question != encode(question)) {
    looks_[judge] = look = std::make_shared<Look>();
    look->question = encode(question);
    scope_.spawn(run_look(judge, std::move(question), look));
  }
  (void)co_await look->done.wait_until(runtime_.clock, runtime_.clock.after(kStillLookingAfter));
  // Another message of the judge may have lifted a refusal, or written it again, during the look.
  if (looks_[judge].lock() != look)
    co_return fail(ErrorCode::kStale, "the orphan check was superseded by a newer request");
  co_return look->answers;
}

Task<void> Orphans::run_look(NodeId judge, Question question, std::shared_ptr<Look> look) {
  look->answers = co_await refuse(judge, std::move(question));
  look->done.set();
}

void Orphans::forget_own(PartitionId home, const VersionId& version) {
  auto own = own_.find(home);
  if (own == own_.end()) return;
  own->second.erase(version);
  if (own->second.empty()) own_.erase(own);
}

Task<Status> Orphans::lift(NodeId judge, PartitionId home, Suspects suspects) {
  co_await load(home, suspects);
  WriteBatch batch;
  std::string mine = encode_pending({judge, home});
  for (const Suspect& one : suspects) {
    CO_TRY(std::optional<KvValue> row, kv_.get(refused_store_key(one.version)));
    if (row && row->bytes == mine) batch.erase(refused_store_key(one.version));
    if (judge == peers_.self()) forget_own(home, one.version);
  }
  if (batch.empty()) co_return Status();
  co_return co_await kv_.write(std::move(batch));
}

// REQUIRES: every replica has refused these versions.
Task<Status> Orphans::drop(PartitionId home, Suspects suspects) {
  co_await load(home, suspects);
  for (const Suspect& one : suspects) {
    if (!blocks_.segments().index().refused(one.version))
      continue;  // lifted: a committed row names it
    // In the same turn as the look: whoever stores them again afterwards lifts the refusal.
    CO_TRY_STATUS(co_await drop_attachments(home, one.version));
    CO_TRY_STATUS(co_await blocks_.segments().drop(home, one.version));
    forget_own(home, one.version);
  }
  co_return Status();
}

Task<Status> Orphans::drop_attachments(PartitionId home, VersionId object) {
  WriteBatch batch;
  const std::string prefix = attachment_store_key(home, object, "");
  auto rows = kv_.scan(prefix, prefix_end(prefix));
  for (; rows->valid(); rows->next()) batch.erase(std::string(rows->key()));
  CO_TRY_STATUS(rows->status());
  rows.reset();
  if (batch.empty()) co_return Status();
  batch.use_reserve();
  co_return co_await kv_.write(std::move(batch));
}

Result<Orphans::Answer> Orphans::hints_here() const {
  auto hints = kv_.scan(table_begin(TableId::kHints), table_end(TableId::kHints));
  bool any = hints->valid();
  TRY_STATUS(hints->status());
  return any ? Answer::kNamed : Answer::kRefused;
}

Task<Status> Orphans::nobody_keeps_hints(PartitionId home) {
  const Replicas members = all_members(topology_);
  for (const NodeId& node : members.all) {
    Question question{Ask::kHints, members.epoch, home, {}};
    CO_TRY(std::vector<Answer> answers, co_await ask(node, std::move(question)));
    if (answers.front() != Answer::kRefused)
      co_return fail(ErrorCode::kUnavailable,
                     "a node has undelivered writes that may still reference the blocks");
  }
  co_return Status();
}

Task<Result<std::vector<Orphans::Answer>>> Orphans::ask(NodeId node, Question question) {
  size_t count = question.ask == Ask::kRefuse  ? question.suspects.size()
                 : question.ask == Ask::kHints ? 1
                                               : 0;
  PeerMessage request;
  request.head = encode(question);
  CO_TRY(PeerMessage reply, co_await peers_.call(node, PeerService::kOrphans, std::move(request),
                                                 runtime_.clock.after(kAskTimeout)));
  if (reply.head.size() != count) co_return fail(ErrorCode::kInvalid, "unexpected reply length");
  std::vector<Answer> answers;
  for (char c : reply.head) answers.push_back(static_cast<Answer>(c));
  co_return answers;
}

Task<Result<size_t>> Orphans::judge(PartitionId home, Suspects suspects) {
  const Replicas replicas = replicas_of(topology_, home);
  const std::vector<NodeId>& others = replicas.others;
  Question question{Ask::kRefuse, replicas.epoch, home, suspects};
  CO_TRY(std::vector<Answer> answers, co_await refuse(peers_.self(), question));
  Suspects left, spared;
  Status asked;
  for (size_t next = 0;; ++next) {
    left.clear();
    for (size_t i = 0; i < answers.size(); ++i) {
      (answers[i] == Answer::kRefused ? left : spared).push_back(question.suspects[i]);
    }
    if (next == others.size() || left.empty()) break;
    question.suspects = left;
    auto reply = co_await ask(others[next], question);
    while (reply.is(ErrorCode::kConflict) && !scope_.stop_requested())
      reply = co_await ask(others[next], question);
    if (!reply) {  // it stays refused until all can be asked
      asked = std::unexpected<Error>(std::move(reply).error());
      left.clear();
      break;
    }
    answers = std::move(*reply);
  }
  if (asked && topology_.layout()->epoch != replicas.epoch)
    co_return fail(ErrorCode::kStale, "the layout is changing");
  CO_TRY_STATUS(co_await lift(peers_.self(), home, spared));
  CO_TRY_STATUS(co_await drop(home, left));
  for (const NodeId& node : others) {
    Question lifting{Ask::kLift, replicas.epoch, home, spared};
    Question dropping{Ask::kDrop, replicas.epoch, home, left};
    // Who does not hear of it judges for itself.
    if (!spared.empty()) (void)co_await ask(node, std::move(lifting));
    if (!left.empty()) (void)co_await ask(node, std::move(dropping));
  }
  dropped_ += left.size();
  CO_TRY_STATUS(std::move(asked));
  co_return left.size();
}

Task<Result<PeerMessage>> Orphans::serve(NodeId from, PeerMessage request) {
  CO_TRY(Question question, decode(request.head));
  PeerMessage reply;
  PartitionId home = question.home;
  switch (question.ask) {
    case Ask::kRefuse: {
      CO_TRY(std::vector<Answer> answers, co_await await_look(from, std::move(question)));
      for (Answer answer : answers) reply.head += static_cast<char>(answer);
      co_return reply;
    }
    case Ask::kLift: {
      looks_.erase(from);
      CO_TRY_STATUS(co_await lift(from, home, std::move(question.suspects)));
      co_return reply;
    }
    case Ask::kDrop: {
      CO_TRY_STATUS(co_await drop(home, std::move(question.suspects)));
      co_return reply;
    }
    case Ask::kHints: {
      CO_TRY(Answer any, co_await kv_.read([this] { return hints_here(); }));
      reply.head += static_cast<char>(any);
      co_return reply;
    }
  }
  co_return fail(ErrorCode::kInvalid, "unknown type of orphan check request; upgrade this node");
}

}  // namespace covey
