#include "features/events/targets/sinks.h"

#include "features/events/targets/kind.h"
#include "features/events/targets/threaded_sink.h"

namespace covey {

Status check_library(rows::TargetRow::Kind kind) {
  const TargetKind* row = find_kind(kind);
  return row && row->check_library ? row->check_library() : Status();
}

SinkMaker sink_maker(std::string region) {
  return [region = std::move(region)](const rows::TargetRow& target) {
    return make_threaded_sink(target, region);
  };
}

}  // namespace covey
