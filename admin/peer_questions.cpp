#include "admin/peer_questions.h"

namespace covey {

Task<Result<PeerMessage>> PeerQuestions::serve(NodeId, PeerMessage request) {
  const std::string_view asked = request.head;
  PeerMessage answer;
  if (asked.starts_with(kTraceAsked)) {
    Json wish = parse_json(asked.substr(kTraceAsked.size()));
    CO_TRY(std::string lines, co_await sources_.trace(std::move(wish)));
    answer.body = Blob::own(std::move(lines));
  } else if (asked.starts_with(kNameAsked)) {
    CO_TRY(NameRequest wish, decode_name_request(asked.substr(kNameAsked.size())));
    answer.head = encode(sources_.give_name(wish));
  } else if (asked.starts_with(kActivityAsked)) {
    answer.body = Blob::own(activity_.text(asked == kAllActivityAsked));
  } else if (asked == "partitions") {
    answer.head = sources_.partitions();
  } else if (asked.starts_with(kExamine)) {
    answer.head = co_await sources_.examine();
  } else {
    answer.head = numbers_.text();
  }
  co_return answer;
}

}  // namespace covey
