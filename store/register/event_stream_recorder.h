// EventStreamRecorder: keeps the held event streams consistent with the holder's writes.
#pragma once

#include <optional>
#include <string>

#include "store/register/writer.h"

namespace covey {

class EventStreamRecorder final : public WriteObserver {
 public:
  EventStreamRecorder(const Clock& clock, const TableSet& tables, Holdings& holdings)
      : clock_(clock), tables_(tables), holdings_(holdings) {}

  OnOutcome on_send(const AcceptRequest& accept) override;
  void on_recommit(const RegisterKey& key, const Rank& rank, KeyState& state) override;

 private:
  void finish(const StreamName& stream, const Rank& rank,
              const std::optional<std::string>& stream_row, Sending outcome);

  const Clock& clock_;
  const TableSet& tables_;
  Holdings& holdings_;
};

}  // namespace covey
