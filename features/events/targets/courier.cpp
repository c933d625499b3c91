#include "features/events/targets/courier.h"

#include <algorithm>

#include "features/events/s3/format.h"
#include "features/events/targets/kind.h"
#include "s3gw/auth/sigv4.h"

namespace covey {
namespace {

constexpr size_t kSaidBytesMax = 400;
// A shorter password occurs in ordinary words, and the gaps would give it away.
constexpr size_t kHiddenBytesMin = 4;

// A server can say anything, and some repeat the password that they were given.
void make_showable(std::string& said, const std::string& password) {
  constexpr std::string_view kHidden = "***";
  if (password.size() >= kHiddenBytesMin)
    for (size_t at = 0; (at = said.find(password, at)) != said.npos; at += kHidden.size())
      said.replace(at, password.size(), kHidden);
  if (said.size() > kSaidBytesMax) said.resize(kSaidBytesMax);
  std::ranges::replace_if(said, [](unsigned char c) { return c < ' ' || c > '~'; }, '?');
}

bool is_test_event(const rows::Event& event) {
  return event.change().name() == rows::ChangeRow::TEST;
}

bool is_answered(const TargetMessage& message) { return message.outcome.has_value(); }

}  // namespace

Courier::Courier(rows::TargetRow target, std::string region)
    : target_(std::move(target)),
      region_(std::move(region)),
      address_(parse_target_address(target_)),
      trust_(target_.ca()) {}

std::vector<SendOutcome> Courier::deliver(std::span<const rows::Event> events,
                                          const std::atomic<bool>& stop) {
  if (target_.kind() == rows::TargetRow::WEBHOOK) return post_in_turn(events, stop);
  std::vector<TargetMessage> messages;
  for (const rows::Event& event : events) {
    messages.push_back(message_of({&event, 1}));
    messages.back().key = event.bucket() + "/" + event.key();
  }
  exchange(messages, stop);
  std::vector<SendOutcome> outcomes;
  for (TargetMessage& message : messages) outcomes.push_back(*std::move(message.outcome));
  return outcomes;
}

std::vector<SendOutcome> Courier::post_in_turn(std::span<const rows::Event> events,
                                               const std::atomic<bool>& stop) {
  const SendDeadline last_start(kCourierBeginsWithin * target_.timeout_ms());
  std::vector<SendOutcome> outcomes;
  size_t alone_until = 0;
  while (outcomes.size() < events.size() && !last_start.passed()) {
    const size_t first = outcomes.size();
    const size_t most = first < alone_until || is_test_event(events[first]) ? 1 : target_.batch();
    size_t count = 1;
    while (count < most && first + count < events.size() && !is_test_event(events[first + count]))
      ++count;
    TargetMessage message = message_of(events.subspan(first, count));
    exchange({&message, 1}, stop);
    const SendOutcome& outcome = *message.outcome;
    if (outcome.kind == SendOutcome::Kind::kAway) {
      outcomes.resize(events.size(), outcome);
    } else if (outcome.kind != SendOutcome::Kind::kTaken && count > 1) {
      alone_until = first + count;  // one bad record must not take the others with it
    } else {
      outcomes.resize(first + count, outcome);
    }
  }
  outcomes.resize(events.size(), {SendOutcome::Kind::kAway, "the target is responding too slowly"});
  return outcomes;
}

TargetMessage Courier::message_of(std::span<const rows::Event> events) const {
  TargetMessage message;
  for (const rows::Event& event : events) message.id += event_id(event);
  if (events.size() > 1) message.id = sigv4::sha256_hex(message.id).substr(0, 32);
  message.body = event_message(events, target_.format(), region_);
  return message;
}

void Courier::exchange(std::span<TargetMessage> messages, const std::atomic<bool>& stop) {
  const bool was_open = connection_ != nullptr;
  Status sent = try_once(messages, stop);
  // Servers close idle connections, and that shows only now. It is no failure of the target.
  if (was_open && sent.is(ErrorCode::kUnavailable) && std::ranges::none_of(messages, is_answered))
    sent = try_once(messages, stop);
  for (TargetMessage& message : messages) {
    if (!message.outcome)
      message.outcome = {SendOutcome::Kind::kAway, sent ? "no response" : sent.error().message};
    make_showable(message.outcome->said, target_.password());
  }
}

Status Courier::try_once(std::span<TargetMessage> messages, const std::atomic<bool>& stop) {
  if (!address_) return std::unexpected(address_.error());
  if (!connection_ && !stop) {
    const SendDeadline deadline(target_.timeout_ms());
    TRY(connection_, find_kind(target_.kind())->dial({target_, *address_, trust_}, deadline));
  }
  if (stop) return fail(ErrorCode::kCancelled, "cancelled before delivery was attempted");
  Status sent = connection_->send(messages, SendDeadline(target_.timeout_ms()));
  if (!sent || !connection_->reusable()) connection_.reset();
  return sent;
}

}  // namespace covey
