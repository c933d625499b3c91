#include "store/meta/kv_store.h"

#include <algorithm>
#include <utility>

#include "base/core/check.h"
#include "base/core/log.h"
#include "base/core/seeded_bug.h"
#include "store/meta/journal_recovery.h"
#include "store/meta/patches.h"

namespace covey {
namespace {

// How much above the table's bound the batches that free space may go.
constexpr size_t kReserveTableBytes = 2 * kMiB;
constexpr size_t kAllowanceBytes = 2 * kMiB;  // each time the disk is full
// The index rows of about 100 blocks, which is what a start may have to look for in the segments.
constexpr size_t kDeferredBytesMax = 16 * kKiB;
constexpr size_t kTriedBytes = 4 * kKiB;  // as a put's row
// A fast disk that is busy still has a quick commit now and then, so the verdict needs all of the
// last 64 to be slow. A hard disk has quick ones too, depending on where its platter is, so the
// verdict stands while half of them are.
constexpr Duration kSlowCommit = std::chrono::milliseconds(4);

size_t reserve_table_bytes(WriteBatch::Share share) {
  if (share < WriteBatch::Share::kRepair) return 0;
  return share == WriteBatch::Share::kRepair ? kReserveTableBytes / 2 : kReserveTableBytes;
}

JournalOptions journal_options(const KvOptions& options) {
  JournalOptions out;
  out.dir = options.journal_dir.empty() ? options.dir + "/journal" : options.journal_dir;
  out.other_dirs = options.other_journal_dirs;
  out.archive_dir = options.archive_dir;
  out.keep_all = options.keep_journals;
  out.until_damage = options.damage != nullptr;
  out.first_sequence = options.first_sequence;
  out.file_bytes = options.journal_file_bytes;
  out.files_max = options.journal_files_max;
  return out;
}

Status check_batch(const WriteBatch& batch) {
  for (const WriteBatch::Op& op : batch.ops()) {
    if (op.key.empty() || op.key.size() > kKvKeyBytesMax)
      return fail(ErrorCode::kTooLarge, "a metadata key must be 1 to 1200 bytes long");
    if (op.value && op.value->size() > kKvValueBytesMax)
      return fail(ErrorCode::kTooLarge, "a metadata value must not exceed 1 MiB");
  }
  return {};
}

}  // namespace

KvStore::KvStore(KvOptions options, Runtime runtime, FoldTarget& target)
    : options_(std::move(options)),
      runtime_(runtime),
      target_(target),
      files_(runtime.disk, journal_options(options_)),
      journal_(runtime.rng, files_),
      relief_(runtime.loop, runtime.clock),
      durability_(
          runtime.loop, [this] { start_commit(); },
          [this](const Error& error) {
            relief_.post();
            if (options_.fatal) options_.fatal(error);
          }),
      upkeep_(runtime.loop, scope_, files_, durability_, relief_, options_.may_archive),
      log_(*this, runtime.rng),
      rows_(options_, runtime, scope_, target, files_, journal_, upkeep_, durability_, relief_,
            log_),
      room_(runtime.clock, scope_, target),
      small_(options_, scope_, target, files_, upkeep_),
      cold_(options_, runtime, scope_, target),
      folded_(runtime, target, rows_, durability_) {
  // Whatever waits fits into one spare file, so one spare is always enough to take it.
  options_.batch_bytes_max =
      std::min<size_t>(options_.batch_bytes_max, options_.journal_file_bytes / 4);
  options_.waiting_bytes_max =
      std::min<size_t>(options_.waiting_bytes_max, options_.journal_file_bytes / 4);
  target_.on_damage = [this](const Error& error) { tell_damage(error); };
}

KvStore::~KvStore() {
  *alive_ = false;
  target_.on_damage = [](const Error&) {};
}

Task<Status> KvStore::open() {
  CO_TRY(std::optional<FoldPosition> position, target_.position());
  CO_TRY_STATUS(rows_.templates().load(target_));
  CO_TRY_STATUS(log_.restore(position ? position->sequence : 0));
  JournalRecovery recovery(files_);
  CO_TRY_STATUS(co_await recovery.load(position));
  const std::vector<JournalFile>& found = files_.closed();
  // The writes of the start still need room in the tables.
  const size_t kept_bytes_max =
      options_.folds_later ? options_.table_bytes_max / 16 * 15 : options_.fold_bytes;
  for (size_t i = 0; i < found.size(); ++i) {
    std::function<void(uint64_t, WriteBatch)> sink = [this](uint64_t sequence, WriteBatch batch) {
      if (SEEDED_BUG("changelog-replay-unlogged")) return rows_.apply(std::move(batch), 0);
      rows_.apply(patched_rows(*this, batch), 0);
      bodies_.follow(batch);
      rows_.apply_journaled(std::move(batch), sequence);
    };
    CO_TRY_STATUS(co_await recovery.replay(i, std::move(sink)));
    if (rows_.bytes() < kept_bytes_max) continue;
    Status folded =
        co_await rows_.fold_replayed({recovery.last_sequence(), found[i].header.generation});
    // The previous process has held these rows in memory, and a full disk must not prevent a start.
    if (!folded && !(options_.folds_later && folded.is(ErrorCode::kNoSpace))) co_return folded;
  }
  const KvVersion last = recovery.last_sequence();
  rows_.replayed(last);
  durability_.reached(last);
  if (files_.spares() == 0 && found.size() > 1) {
    // A full disk gives no further file: those that are folded serve again.
    const uint64_t generation = found.back().header.generation;
    CO_TRY_STATUS(co_await rows_.fold_replayed({last, generation}));
    files_.release_before(generation);
    co_await upkeep_.archive_closed();
  } else if (files_.spares() == 0 && !found.empty() &&
             files_.first_unarchived() < found.front().header.generation) {
    // An earlier process folded these files and had no space to archive them.
    co_await upkeep_.archive_closed();
  }
  if (options_.damage) *options_.damage = recovery.damage();
  CO_TRY_STATUS(co_await journal_.start(last));
  if (options_.folds_later && rows_.bytes() > 0) {
    rows_.start_fold_if_due();
    upkeep_.start_refill();
    upkeep_.start_archiving();
    co_return Status();
  }
  Status folded = co_await rows_.fold_once();
  // A full disk still serves reads and deletes: the replayed rows stay in the table.
  if (!folded && !folded.is(ErrorCode::kNoSpace)) co_return folded;
  co_await upkeep_.refill();
  if (durability_.failed()) co_return durability_.error();
  upkeep_.start_archiving();
  co_return Status();
}

Result<std::optional<KvValue>> KvStore::get(std::string_view key) { return rows_.get(key); }

std::unique_ptr<KvIterator> KvStore::scan(std::string begin, std::string end) {
  if (!closing_) rows_.start_fold_for_scans();
  return rows_.scan(std::move(begin), std::move(end));
}

// Decides before anything is visible: once admitted, a batch has its place in the journal.
Status KvStore::admit(const WriteBatch& batch, size_t bytes, Sync sync) const {
  if (durability_.failed()) return durability_.error();
  // The commit would run after close() has waited for the last one.
  if (closing_) return fail(ErrorCode::kUnavailable, "the metadata store is closed");
  if (bytes > options_.batch_bytes_max)
    return fail(ErrorCode::kTooLarge, "a metadata batch is too large; split it");
  using Share = WriteBatch::Share;
  const Share share = batch.reserve_share();
  if (queue_.bytes() + bytes > options_.waiting_bytes_max)
    return fail(ErrorCode::kOverloaded, "too many metadata writes are waiting for the disk");
  size_t tables = rows_.bytes() + bytes;
  if (tables > options_.table_bytes_max + reserve_table_bytes(share))
    return rows_.no_space()
               ? fail(ErrorCode::kNoSpace, "the metadata disk is full; free up space on it")
               : fail(ErrorCode::kOverloaded, "the disk cannot keep up with metadata writes");
  // Deferred rows describe what is on other disks, so they may use a part of the tables.
  const bool is_deferrable = sync == Sync::kDeferred && tables <= options_.table_bytes_max / 2;
  bool roomy = share == Share::kAll || is_deferrable ||
               (share == Share::kRepair ? target_.room_for_repair() : target_.roomy());
  if (!roomy) return fail(ErrorCode::kNoSpace, "the metadata disk is full; free up space on it");
  // A repair may take the last file: it is folded while there is room, which gives files back.
  const bool is_repair = sync == Sync::kDeferred && target_.room_for_repair();
  size_t spares_kept = share < Share::kRepair && !is_repair ? 1 : 0;
  bool fits = queue_.padded() + journal_padded(bytes + kRecordHeaderBytes) + kJournalSectorBytes <=
              journal_.room();
  if (fits || files_.spares() > spares_kept) return {};
  return upkeep_.no_space() || rows_.no_space()
             ? fail(ErrorCode::kNoSpace, "the metadata journal's disk is full; free up space on it")
             : fail(ErrorCode::kOverloaded, "the metadata journal is waiting for a checkpoint");
}

// What was refused may be taken later.
void KvStore::refused() {
  rows_.start_fold_if_due();
  upkeep_.start_refill();
  if (!durability_.failed()) room_.look();
}

KvFull KvStore::full() {
  WriteBatch put;
  put.put("k", std::string());
  if (!admit(put, kTriedBytes).is(ErrorCode::kNoSpace)) return KvFull::kNo;
  refused();
  return rows_.no_space() || !target_.roomy() ? KvFull::kTables : KvFull::kJournal;
}

KvFull full_disk(Kv& kv) { return static_cast<KvStore&>(kv).full(); }

ChangeLog& change_log_of(Kv& kv) { return static_cast<KvStore&>(kv).change_log(); }

BodyArrivals& body_arrivals_of(Kv& kv) { return static_cast<KvStore&>(kv).body_arrivals(); }

RowTemplates& row_templates_of(Kv& kv) { return static_cast<KvStore&>(kv).row_templates(); }

bool flushes_slowly(Kv& kv) { return static_cast<KvStore&>(kv).flushes_slowly(); }

Task<Status> KvStore::write(WriteBatch batch) {
  if (batch.empty()) co_return Status();
  CO_TRY_STATUS(enqueue(std::move(batch), Sync::kNow));
  co_return co_await durability_.wait(rows_.visible());
}

Status KvStore::write_deferred(WriteBatch batch) {
  if (batch.empty()) return {};
  TRY_STATUS(enqueue(std::move(batch), Sync::kDeferred));
  start_commit();
  return {};
}

Status KvStore::enqueue(WriteBatch batch, Sync sync) {
  TRY_STATUS(check_batch(batch));
  // Per operation: kind and two varint lengths.
  size_t bytes = batch.bytes() + 16 * batch.ops().size() + 16;
  Status admitted = admit(batch, bytes, sync);
  if (admitted && allowance_used_ > 0 && target_.roomy() && files_.spares() > 1)
    allowance_used_ = 0;
  if (admitted.is(ErrorCode::kNoSpace) && batch.reserve_share() == WriteBatch::Share::kAllowance &&
      allowance_used_ + bytes <= kAllowanceBytes) {
    batch.use_reserve();
    admitted = admit(batch, bytes);
    if (admitted) allowance_used_ += bytes;
  }
  if (!admitted) {
    refused();
    return admitted;
  }
  small_.count(batch);
  const KvVersion version = rows_.visible() + 1;
  if (sync == Sync::kNow) awaited_ = version;
  queue_.add(batch, version);
  bodies_.follow(batch);
  rows_.apply_journaled(std::move(batch), version);
  rows_.start_fold_if_due();
  return {};
}

Status KvStore::write_unlogged(WriteBatch batch) {
  TRY_STATUS(check_batch(batch));
  if (durability_.failed()) return durability_.error();
  size_t tables = rows_.bytes() + batch.bytes();
  if (tables > options_.table_bytes_max + reserve_table_bytes(batch.reserve_share())) {
    rows_.start_fold_if_due();
    return fail(rows_.no_space() ? ErrorCode::kNoSpace : ErrorCode::kOverloaded,
                "the metadata tables are full");
  }
  if (!closing_) small_.count(batch);
  // With the version of a deferred batch, reading the rows would cause a sync.
  rows_.apply(std::move(batch), awaited_);
  rows_.start_fold_if_due();
  return {};
}

Levels KvStore::levels() const {
  size_t tables = rows_.bytes();
  const bool drains = committing_ || is_commit_due();  // deferred batches may wait indefinitely
  return {{"metadata_journal_bytes", queue_.bytes(), options_.waiting_bytes_max, drains},
          {"metadata_tables_bytes", tables, options_.table_bytes_max + kReserveTableBytes, false}};
}

bool KvStore::busy() const {
  if (durability_.failed() || upkeep_.no_space() || rows_.no_space()) return false;
  size_t tables = rows_.bytes();
  // Of a file that no spare follows. Even in a small file, a row with an inline body has to fit.
  const uint64_t margin = std::max<uint64_t>(options_.journal_file_bytes / 16,
                                             std::min(2 * kTriedBytes, options_.batch_bytes_max));
  const bool last_file = files_.spares() <= 1 && queue_.padded() + margin > journal_.room();
  return last_file || tables > options_.table_bytes_max - options_.table_bytes_max / 8 ||
         queue_.bytes() > options_.waiting_bytes_max / 2;
}

Task<void> KvStore::relief(TimePoint deadline) {
  std::function<bool()> still_busy = [this] {
    if (!busy()) return false;
    rows_.start_fold_if_due();
    upkeep_.start_refill();
    return true;
  };
  return relief_.wait(std::move(still_busy), deadline);
}

Task<Status> KvStore::durable(KvVersion version) {
  CHECK(version <= rows_.visible());
  return durability_.wait(version);
}

bool KvStore::is_commit_due() const {
  if (queue_.empty() || durability_.failed()) return false;
  return durability_.is_wanted() || closing_ ||
         queue_.bytes() >= std::min(kDeferredBytesMax, options_.waiting_bytes_max / 8);
}

void KvStore::start_commit() {
  if (committing_ || !is_commit_due()) return;
  committing_ = true;
  scope_.spawn(commit_groups());
}

Task<void> KvStore::commit_groups() {
  while (is_commit_due()) {
    GroupQueue::Group group = queue_.take();
    const size_t bytes = group.bytes();
    const KvVersion last = group.last();
    const TimePoint began = runtime_.clock.now();
    Status written;
    {
      const DiskWaits::Timer timer(options_.waits, files_.options().dir, DiskWaits::Kind::kWrite);
      written =
          co_await journal_.append(std::move(group.record), group.first_sequence, group.batches);
    }
    (slow_commits_ <<= 1).set(0, runtime_.clock.now() - began >= kSlowCommit);
    flushes_slowly_ =
        flushes_slowly_ ? 2 * slow_commits_.count() >= slow_commits_.size() : slow_commits_.all();
    queue_.written(bytes);
    if (!written) {
      durability_.stop(written.error());
      break;
    }
    durability_.reached(last);
    if (!upkeep_.no_space()) upkeep_.start_refill();
    relief_.post();
    upkeep_.start_archiving();
    // The next group starts first; then those who waited for this one go on.
    durability_.wake_later();
  }
  committing_ = false;
}

KvJournalState KvStore::journal_state() const {
  return {files_.first_unarchived(), files_.archive().after_skipped()};
}

Task<Result<KvSnapshot>> KvStore::snapshot(std::string path, uint64_t bytes_per_second) {
  return folded_.snapshot(std::move(path), bytes_per_second);
}

Task<Status> KvStore::verify(uint64_t bytes_per_second) {
  Status sound = co_await folded_.verify(bytes_per_second);
  if (sound.is(ErrorCode::kCorrupt)) tell_damage(sound.error());
  co_return sound;
}

// Whoever met it goes on first: it may be in the midst of anything.
void KvStore::tell_damage(const Error& error) {
  if (!options_.damaged || std::exchange(damage_told_, true)) return;
  std::shared_ptr<bool> alive = alive_;
  runtime_.loop.post([this, alive, error] {
    if (*alive) options_.damaged(error);
  });
}

Task<void> KvStore::close() {
  closing_ = true;
  start_commit();
  co_await rows_.stop_idle_folds();
  co_await folded_.close();
  co_await scope_.join();
  co_await rows_.folds_ended();
}

}  // namespace covey
