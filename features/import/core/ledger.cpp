#include "features/import/core/ledger.h"

#include "features/import/core/state_table.h"
#include "store/objects/buckets/bucket_register.h"
#include "store/objects/buckets/step.h"

namespace covey {
namespace {

constexpr int kFailuresNamedMax = 16;
constexpr size_t kFailureTextMax = 200;
// Also shows that this node's term still holds.
constexpr Duration kSaveAtLeastEvery = std::chrono::seconds(30);

std::string cut_text(std::string_view text) {
  if (text.size() <= kFailureTextMax) return std::string(text);
  size_t end = kFailureTextMax;
  while (end > 0 && (text[end] & 0xc0) == 0x80) --end;  // not within a character of UTF-8
  return std::string(text.substr(0, end)) + "...";
}

}  // namespace

void name_failure(ImportFailures& named, std::string_view bucket, std::string_view key,
                  std::string_view error) {
  if (named.size() >= kFailuresNamedMax) return;
  rows::ImportFailure& one = *named.Add();
  one.set_bucket(cut_text(bucket)), one.set_key(cut_text(key)), one.set_error(cut_text(error));
}

Task<Status> ImportLedger::take(NodeId self) {
  rows::ImportState want;
  want.set_id(key_.key), want.set_node(std::string(self.view()));
  Mutation mutation = new_mutation(runtime_.rng, encode_mutation(kTakeImport, want));
  CO_TRY(const std::string row,
         co_await registers_.mutate(key_, std::move(mutation), runtime_.clock.after(kStepTimeout)));
  CO_TRY(state, parse_import_state(row));
  state.clear_error(), state.clear_failing_since_ms();
  co_return Status();
}

Task<Status> ImportLedger::save() {
  co_await turn_.acquire();
  state.set_serial(state.serial() + 1), state.set_updated_ms(runtime_.clock.wall_now().ms);
  std::string row = state.SerializeAsString();
  Mutation mutation = new_mutation(runtime_.rng, kSaveImport + row);
  const auto written =
      co_await registers_.mutate(key_, std::move(mutation), runtime_.clock.after(kStepTimeout));
  replaced_ = replaced_ || written.is(ErrorCode::kPreconditionFailed);
  saved_ = written ? std::move(row) : std::string(), saved_at_ = runtime_.clock.now();
  turn_.release();
  if (!written) co_return std::unexpected(written.error());
  co_return Status();
}

Task<Status> ImportLedger::save_changes() {
  if (state.SerializeAsString() == saved_ && runtime_.clock.now() < saved_at_ + kSaveAtLeastEvery)
    co_return Status();
  co_return co_await save();
}

void ImportLedger::note(Part part, const Status& outcome) {
  std::string& error = errors_[static_cast<size_t>(part)];
  error.clear();
  if (!outcome) error = outcome.error().message;
  if (!outcome && error.empty()) error = error_name(outcome.code());
  const std::string& shown = errors_[errors_[0].empty() ? 1 : 0];
  state.set_error(shown.substr(0, 4 * kFailureTextMax));
  if (shown.empty()) state.clear_failing_since_ms();
  if (!shown.empty() && state.failing_since_ms() == 0)
    state.set_failing_since_ms(runtime_.clock.wall_now().ms);
}

}  // namespace covey
