#include "features/import/core/key_writer.h"

#include "base/core/seeded_bug.h"

namespace covey {
namespace {

// The intents of a batch have to fit into the state's row.
constexpr size_t kBatchStepsMax = 128, kBatchKeyBytesMax = 24 * kKiB, kIntentBytes = 16;
constexpr uint64_t kDescriptionBytes = 1000;  // about, for the bandwidth

rows::ImportState::Intent intent_of(const KeyWork& work, const KeyStep& step) {
  rows::ImportState::Intent intent;
  intent.set_key(work.there.key), intent.set_order(step.order);
  return intent;
}

}  // namespace

Task<Status> KeyWriter::write(OpenBucket bucket, std::vector<KeyWork>& work) {
  Batch batch{bucket, {}, {}, 0};
  size_t steps = 0, bytes = 0;
  for (KeyWork& one : work) {
    if (!one.steps.empty() && one.there.key.size() > kObjectKeyBytesMax) {
      one.failed = Error(ErrorCode::kInvalid,
                         "the key is longer than 1024 bytes; rename it in the source store");
      continue;
    }
    for (size_t i = 0; i < one.steps.size(); ++i) {
      if (batch.runs.empty() || batch.runs.back().work != &one) batch.runs.push_back({&one, i, i});
      ++batch.runs.back().end, ++steps, bytes += one.there.key.size() + kIntentBytes;
      if (steps < kBatchStepsMax && bytes < kBatchKeyBytesMax) continue;
      CO_TRY_STATUS(co_await write_batch(std::move(batch)));
      batch = Batch{bucket, {}, {}, 0}, steps = bytes = 0;
    }
  }
  if (batch.runs.empty()) co_return Status();
  co_return co_await write_batch(std::move(batch));
}

Task<Status> KeyWriter::write_batch(Batch batch) {
  const TimePoint began = term_.now();
  rows::ImportState& state = term_.ledger.state;
  state.set_intent_bucket(batch.bucket->name);
  for (const Run& run : batch.runs)
    for (size_t i = run.begin; i < run.end; ++i)
      *state.add_intents() = intent_of(*run.work, run.work->steps[i]);
  Status done = co_await term_.ledger.save();
  auto work = [this, &batch](size_t i) { return write_run(batch, batch.runs[i]); };
  if (done)
    done = co_await for_each_at_once(term_.runtime.loop, batch.runs.size(),
                                     term_.pacer.keys_at_once(), work);
  state.clear_intents();
  for (const rows::ImportState::Intent& doubt : batch.doubts) *state.add_intents() = doubt;
  if (done) co_await term_.pacer.rest(began, batch.bytes);
  co_return done;
}

Task<Status> KeyWriter::write_run(Batch& batch, Run run) {
  KeyWork& work = *run.work;
  ImportedVersions& versions = term_.store.imported();
  for (size_t i = run.begin; i < run.end; ++i) {
    const KeyStep& step = work.steps[i];
    Status written;
    if (step.kind == KeyStep::Kind::kDiscard) {
      written = co_await versions.discard(batch.bucket, work.there.key, step.order, std::nullopt,
                                          term_.soon());
    } else {
      CO_TRY(std::optional<OldObject> object, co_await read_version(batch, work, step));
      if (!object) continue;
      const bool far = step.kind == KeyStep::Kind::kAdd && !object->body && !object->row.deletion();
      const uint64_t size = object->row.size();
      written = co_await versions.put(batch.bucket, work.there.key, std::move(object->row),
                                      std::move(object->body), term_.soon());
      // Afterwards, so that a count which has missed the row has not seen this either.
      if (far) far_added_.set_versions(far_added_.versions() + 1);
      if (far) far_added_.set_bytes(far_added_.bytes() + size);
    }
    if (written) continue;
    // These two refuse this version alone, and before anything is written.
    if (written.is(ErrorCode::kPreconditionFailed) || written.is(ErrorCode::kIncompleteBody)) {
      work.failed = Error(ErrorCode::kStale, written.error().message);
      continue;
    }
    batch.doubts.push_back(intent_of(work, step));
    co_return written;
  }
  co_return Status();
}

Task<Result<std::optional<OldObject>>> KeyWriter::read_version(Batch& batch, KeyWork& work,
                                                               const KeyStep& step) {
  const BucketState& bucket = *batch.bucket;
  const OldVersion& version = work.there.versions[step.there];
  std::optional<OldObject> nothing;
  Result<OldObject> object = OldObject();
  if (!version.deletion) {
    OldName name{bucket.name, work.there.key, bucket.has_versions() ? version.id : "", version.etag,
                 version.size};
    if (name.version.empty() && bucket.has_versions()) name.version = "null";
    const bool with_body = step.kind == KeyStep::Kind::kAdd && version.size <= kInlineBytesMax;
    batch.bytes += kDescriptionBytes + (with_body ? version.size : 0);
    object = co_await term_.old->describe(std::move(name), with_body);
  }
  // One version that always fails must not hold up all others.
  if (!object && !object.is(ErrorCode::kInvalid) && !object.is(ErrorCode::kStale)) {
    CO_TRY_STATUS(co_await term_.old->look_up(bucket.name, bucket.has_versions(), work.there.key));
  }
  Result<rows::HeadRow> row = rows::HeadRow();
  if (object) row = imported_row(bucket, work.there.key, version, step.order, object->row);
  if (!object || !row) {
    work.failed = object ? row.error() : object.error();
    co_return nothing;
  }
  if (row->imported() == step.imported) co_return nothing;
  row->set_noncurrent_ms(step.noncurrent_ms);
  object->row = std::move(*row);
  co_return std::move(*object);
}

Task<Status> KeyWriter::clear_doubts(OpenBucket bucket) {
  rows::ImportState& state = term_.ledger.state;
  if (SEEDED_BUG("import-no-barrier")) state.clear_intents();
  while (!state.intents().empty()) {
    const rows::ImportState::Intent doubt = state.intents(state.intents_size() - 1);
    CO_TRY_STATUS(co_await term_.store.imported().discard(bucket, doubt.key(), doubt.order(),
                                                          std::nullopt, term_.soon()));
    state.mutable_intents()->RemoveLast();
  }
  co_return Status();
}

}  // namespace covey
