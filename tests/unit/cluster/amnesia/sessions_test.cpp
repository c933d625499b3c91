#include "cluster/amnesia/sessions.h"

#include "cluster/amnesia/trailer.h"
#include "tests/unit/test.h"

using namespace covey;

TEST_CASE("a start is judged by what is remembered of the last one") {
  const Mark mark{5, 77, 1000};
  EXPECT(judge(Mark(), SessionStart{1, 3, 0}) == Verdict::kFine);
  EXPECT(judge(mark, SessionStart{5, 77, 900}) ==
         Verdict::kFine);  // the same start, said once more
  EXPECT(judge(mark, SessionStart{6, 78, 1000}) == Verdict::kFine);  // nothing forgotten
  EXPECT(judge(mark, SessionStart{9, 78, 5000}) ==
         Verdict::kFine);  // it started while this one was away
  EXPECT(judge(mark, SessionStart{6, 78, 999}) == Verdict::kForgot);
  EXPECT(judge(mark, SessionStart{5, 78, 1000}) == Verdict::kCopied);  // counted already
  EXPECT(judge(mark, SessionStart{4, 78, 9000}) == Verdict::kCopied);
  EXPECT(judge(mark, SessionStart{4, 77, 9000}) == Verdict::kCopied);
  EXPECT(describe(Verdict::kForgot, mark, SessionStart{6, 78, 999}).find("999") !=
         std::string::npos);
}

TEST_CASE("the first start after the remembered one decides, whatever followed") {
  const Mark mark{5, 77, 1000};
  const SessionStart known{5, 77, 900}, now{8, 80, 2000};
  EXPECT(judge(mark, now, {known, {6, 78, 1000}, now}) == Verdict::kFine);
  EXPECT(judge(mark, now, {known, {6, 78, 999}, {7, 79, 1500}, now}) == Verdict::kForgot);
  EXPECT(judge(mark, now, {{5, 70, 900}, {6, 78, 1000}, now}) == Verdict::kForgot);
  EXPECT(judge(mark, now, {{3, 70, 10}, now}) == Verdict::kFine);  // an older release in between
  EXPECT(judge(mark, now, {now}, true) == Verdict::kForgot);
  EXPECT(judge(mark, now, {{7, kLossAccepted, 0}, now}, true) == Verdict::kFine);
  EXPECT(judge(mark, now, {{4, kLossAccepted, 0}, known, {6, 78, 999}, now}) == Verdict::kForgot);
}

TEST_CASE("messages survive their encoding, and nothing else decodes") {
  WitnessRequest request;
  request.ask = WitnessAsk::kHeard;
  request.start = {300, 77, 1'000'000};
  NodeId node;
  node.bytes[3] = 9;
  request.heard.push_back({node, 5, 6});
  auto back = decode_witness_request(encode(request));
  REQUIRE(back);
  EXPECT(back->start == request.start);
  REQUIRE(back->heard.size() == 1);
  EXPECT((back->heard[0].node == node && back->heard[0].sequence == 6));
  WitnessReply reply{Verdict::kCopied, {1, 2, 3}, true};
  auto same = decode_witness_reply(encode(reply));
  REQUIRE(same);
  EXPECT((same->verdict == Verdict::kCopied && same->mark == reply.mark && same->cleared));
  std::string bytes = encode(request);
  for (size_t size = 0; size < bytes.size(); ++size)
    EXPECT_FALSE(decode_witness_request(std::string_view(bytes).substr(0, size)));
  EXPECT_FALSE(decode_witness_reply(encode(reply) + "x"));
  EXPECT_FALSE(decode_start_history(""));
  EXPECT(decode_mark("").is(ErrorCode::kCorrupt));
}

TEST_CASE("a trailer comes off as it was put on") {
  std::string head = "head";
  put_trailer(head, {7, 8});
  EXPECT(head.size() == 4 + 16);  // as earlier releases read it
  auto trailer = take_trailer(head);
  REQUIRE(trailer);
  EXPECT((head == "head" && trailer->session == 7 && trailer->sequence == 8));
  EXPECT_FALSE(take_trailer(head));
  const Counters counters{1, 300, 200, true, UINT64_MAX, 1ULL << 40, 70'000};
  put_trailer(head, {7, 8, counters});
  for (size_t size = 16; size < head.size() - 4; ++size) {
    std::string end = head.substr(head.size() - size);
    EXPECT_FALSE(take_trailer(end));
  }
  trailer = take_trailer(head);
  REQUIRE(trailer);
  EXPECT((head == "head" && trailer->session == 7 && trailer->counters == counters));
}
