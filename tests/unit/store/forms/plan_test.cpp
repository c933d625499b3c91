#include "store/forms/form_plan.h"

#include "store/forms/form_messages.h"
#include "tests/unit/test.h"

using namespace covey;

namespace {

using PlanStep = FormPlan::Step;

FormFacts facts_of(const std::vector<uint32_t>& indices, const std::vector<Form>& users) {
  FormFacts facts;
  for (const uint32_t index : indices) facts.blocks.push_back({{{}, index}, 1'000'000});
  for (const Form form : users) facts.wish.add(form, 5);
  facts.column = 0, facts.any_class_coded = true;
  return facts;
}

}  // namespace

TEST_CASE("the hottest user of a version decides its form") {
  const Form cold{true, true}, hot;
  const FormPlan plan = plan_form(facts_of({0, 1, 2, 3, 4}, {cold}));
  EXPECT(plan.step == PlanStep::kCode);
  EXPECT(plan.pairs == 2);
  EXPECT(plan.half_bytes == 2'000'000);
  EXPECT(plan.slow);
  const FormPlan shared = plan_form(facts_of({0, 1, 2, 3, 4}, {cold, hot}));
  EXPECT(shared.step == PlanStep::kNothing);
  EXPECT(!shared.slow);
}

TEST_CASE("a coded version stays so until a user, or the layout, needs copies") {
  auto step_of = [](const std::vector<Form>& users, auto change) {
    FormFacts facts = facts_of({0, 2, 4}, users);
    facts.row = CodedRow{2, true};
    change(facts);
    return plan_form(facts).step;
  };
  auto as_it_is = [](FormFacts&) {};
  EXPECT(step_of({{true}}, as_it_is) == PlanStep::kNothing);
  EXPECT(step_of({}, as_it_is) == PlanStep::kNothing);
  EXPECT(step_of({{true}, {false}}, as_it_is) == PlanStep::kUndo);
  EXPECT(step_of({}, [](FormFacts& facts) { facts.any_class_coded = false; }) == PlanStep::kUndo);
  EXPECT(step_of({{true}}, [](FormFacts& facts) { facts.column.reset(); }) == PlanStep::kUndo);
  EXPECT(step_of({{true}}, [](FormFacts& facts) { facts.column = 1; }) == PlanStep::kCode);
}

TEST_CASE("a small body stays on the fast disk") {
  FormFacts facts;
  facts.wish.add({true, true}, 1);
  facts.blocks.push_back({{}, 100'000});
  EXPECT(!plan_form(facts).slow);
  EXPECT(plan_form(facts).step == PlanStep::kNothing);
}

TEST_CASE("a message about forms survives its byte form, and no part of one decodes") {
  FormMessage message{FormMessage::Kind::kCopyClasses, 7, 9};
  message.codings.push_back({{}, 3, true});
  message.copies.push_back({{}, {}, {}, "STANDARD_IA"});
  const std::string bytes = encode_form_message(message);
  EXPECT(encode_form_message(decode_form_message(bytes).value()) == bytes);
  for (size_t size = 0; size < bytes.size(); ++size)
    EXPECT(decode_form_message(bytes.substr(0, size)).is(ErrorCode::kInvalid));
}
