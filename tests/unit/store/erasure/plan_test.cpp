#include "store/erasure/plan.h"

#include "store/erasure/messages.h"
#include "tests/unit/test.h"

using namespace covey;

namespace {

using PlanStep = ErasurePlan::Step;

ErasureFacts facts_of(const std::vector<uint32_t>& indices,
                      const std::vector<StorageProfile>& users) {
  ErasureFacts facts;
  for (const uint32_t index : indices) facts.blocks.push_back({{{}, index}, 1'000'000});
  for (const StorageProfile profile : users) facts.wanted.add(profile, 5);
  facts.column = 0, facts.any_class_coded = true;
  return facts;
}

}  // namespace

TEST_CASE("the hottest user of a version decides its profile") {
  const StorageProfile cold{true, true}, hot;
  const ErasurePlan plan = plan_erasure(facts_of({0, 1, 2, 3, 4}, {cold}));
  EXPECT(plan.step == PlanStep::kCode);
  EXPECT(plan.blocks == 4);
  EXPECT(plan.saved_bytes() == 2'000'000);
  EXPECT(plan.slow);
  const ErasurePlan shared = plan_erasure(facts_of({0, 1, 2, 3, 4}, {cold, hot}));
  EXPECT(shared.step == PlanStep::kNothing);
  EXPECT(!shared.slow);
}

TEST_CASE("a coded version stays so until a user, or the layout, needs copies") {
  auto step_of = [](const std::vector<StorageProfile>& users, auto change) {
    ErasureFacts facts = facts_of({0, 2, 4}, users);
    facts.rows[ErasureCode::kNarrow] = CodedRow{4, true};
    change(facts);
    return plan_erasure(facts).step;
  };
  auto as_it_is = [](ErasureFacts&) {};
  EXPECT(step_of({{true}}, as_it_is) == PlanStep::kNothing);
  EXPECT(step_of({}, as_it_is) == PlanStep::kNothing);
  EXPECT(step_of({{true}, {false}}, as_it_is) == PlanStep::kUndo);
  EXPECT(step_of({}, [](ErasureFacts& facts) { facts.any_class_coded = false; }) ==
         PlanStep::kUndo);
  EXPECT(step_of({{true}}, [](ErasureFacts& facts) { facts.column.reset(); }) == PlanStep::kUndo);
  EXPECT(step_of({{true}}, [](ErasureFacts& facts) { facts.column = 1; }) == PlanStep::kCode);
}

TEST_CASE("a version is converted to the layout's code, or to copies if it has no known user") {
  for (const std::vector<StorageProfile>& users : {std::vector<StorageProfile>{{true}}, {}}) {
    ErasureFacts facts = facts_of({0, 2, 4}, users);
    facts.rows[ErasureCode::kNarrow] = CodedRow{4, true};
    facts.code = ErasureCode::kWide;
    const ErasurePlan plan = plan_erasure(facts);
    EXPECT(plan.step == (users.empty() ? PlanStep::kUndo : PlanStep::kCode));
    EXPECT((plan.converts && plan.blocks == (users.empty() ? 4 : 5)));
    EXPECT((plan.data_bytes == 4'000'000 && plan.column_bytes == 2'000'000));
  }
}

TEST_CASE("a single block that was coded 3+2 becomes full copies under 2+1") {
  ErasureFacts facts;
  facts.wanted.add({true}, 1), facts.wanted.bytes = 500'000;
  facts.rows[ErasureCode::kWide] = CodedRow{1, true};
  facts.column = 1, facts.any_class_coded = true;
  const ErasurePlan plan = plan_erasure(facts);
  EXPECT((plan.step == PlanStep::kUndo && plan.blocks == 1 && plan.unpaired_bytes == 500'000));
}

TEST_CASE("a small body stays on the fast disk") {
  ErasureFacts facts;
  facts.wanted.add({true, true}, 1);
  facts.blocks.push_back({{}, 100'000});
  EXPECT(!plan_erasure(facts).slow);
  EXPECT(plan_erasure(facts).step == PlanStep::kNothing);
}

TEST_CASE("a message about coding survives its byte form, and no part of one decodes") {
  ErasureMessage message{ErasureMessage::Kind::kCopyClasses, 7, 9};
  message.codings = {{{}, 6, true}, {{}, 5, false, ErasureCode::kWide}};
  message.copies.push_back({{}, {}, {}, "STANDARD_IA"});
  const std::string bytes = encode_erasure_message(message);
  EXPECT(encode_erasure_message(decode_erasure_message(bytes).value()) == bytes);
  for (size_t size = 0; size < bytes.size(); ++size)
    EXPECT(decode_erasure_message(bytes.substr(0, size)).is(ErrorCode::kInvalid));
}
