// StreamSaver: stores how far the subscribers of one event stream are: waiting rows, cursors, and
// the end of subscribers. Everything is written under the ballot of the pages, so that no cursor
// moves while another holder reads.
#pragma once

#include <string>

#include "features/events/core/stream_state.h"

namespace covey {

class StreamSaver {
 public:
  // Everything outlives it.
  StreamSaver(Runtime runtime, RegisterService& registers, const EventTargets& targets,
              StreamState& state)
      : runtime_(runtime),
        registers_(registers),
        targets_(targets),
        state_(state),
        saved_(runtime.clock.now()) {}

  bool unsaved() const;
  bool due() const;
  Task<Status> save();
  // The same with little patience, because the node stops.
  Task<Status> save_last();
  // Each subscriber then goes when it has been told everything.
  void bucket_deleted() { deleted_ = true; }

 private:
  Task<Status> save_waiting(std::string name);
  Task<Status> save_cursors();
  Task<Status> end_subscribers();
  Task<Status> write_waiting(std::string name, Outbox::Row row, bool remove);
  Task<Status> write_stream(rows::StreamMutation::Kind kind, rows::EventStreamRow named);
  TimePoint soon() const;

  Runtime runtime_;
  RegisterService& registers_;
  const EventTargets& targets_;
  StreamState& state_;
  TimePoint saved_;
  bool deleted_ = false, stopping_ = false;
};

}  // namespace covey
