// A row that is written again brings the attachments of its companions, too. Together they may be
// more than one batch of the metadata store holds.
#include "tests/unit/store/register/three.h"

using namespace covey;

namespace {

constexpr size_t kLargeBodyBytes = 10 * kKiB;  // a batch holds one, but not two
constexpr TableId kPastRows = TableId::kParts;

VersionId owner_of_letter(std::string_view row) {
  VersionId id;
  id.bytes[0] = static_cast<uint8_t>(row[0]);
  return id;
}

// A row is a letter with a body. A new head moves the old one aside.
class LetterTable final : public RegisterTable {
 public:
  explicit LetterTable(TableId id) : id_(id) {}
  TableId id() const override { return id_; }
  bool blind(const Mutation&) const override { return false; }
  Result<Write> apply(const std::optional<std::string>& old, const Mutation& put) const override {
    Write write;
    write.row = put.body;
    if (!old) return write;
    Write::Companion& past = write.companions.emplace_back();
    past.table = kPastRows, past.key = "k#" + *old, past.row = *old;
    return write;
  }
  std::optional<std::pair<TableId, std::string>> head_of(std::string_view) const override {
    if (id_ != kPastRows) return std::nullopt;
    return std::pair(TableId::kHeads, std::string("k"));
  }
  std::optional<std::pair<VersionId, std::string>> inline_attachment(
      std::string_view row) const override {
    return std::pair(owner_of_letter(row), std::string("b"));
  }
  void on_replace(const RegisterKey&, ReplacedRow, const std::optional<std::string>&,
                  WriteBatch&) const override {}

 private:
  TableId id_;
};

const LetterTable kLetterHeads(TableId::kHeads), kLetterPast(kPastRows);

// A and B have x. Only A has y, which moved x aside. C has nothing, and B is gone.
struct TwoBodies : Three {
  TwoBodies() : Three({&kLetterHeads, &kLetterPast}) {
    fate = [](int, int to, bool, Verb) -> Delays { return to == kC ? lost() : in_ms(1); };
    REQUIRE(put("x"));
    fate = [](int, int, bool, Verb verb) -> Delays {
      return verb == Verb::kAccept ? lost() : in_ms(1);
    };
    REQUIRE(!put("y"));
    fate = nullptr;
    dies(kB);
  }
  bool put(std::string letter) {
    Mutation mutation;
    mutation.body = letter;
    mutation.attachments.push_back(
        {owner_of_letter(letter), "b", Blob::own(std::string(kLargeBodyBytes, letter[0]))});
    return loop.run(write(kA, std::move(mutation))).has_value();
  }
  RegisterService& at(int name) { return *node(name).now->service; }
  TimePoint soon() { return loop.after(milliseconds(3000)); }
  void expect_all_on_c() {
    EXPECT(at(kC).local(key)->row == "y");
    EXPECT(at(kC).local({kPastRows, 0, "k#x"})->row == "x");
    for (const char* letter : {"x", "y"}) {
      auto body = node(kC).now->kv->get(attachment_store_key(0, owner_of_letter(letter), "b"));
      EXPECT((body && *body && (*body)->bytes == std::string(kLargeBodyBytes, letter[0])));
    }
  }
};

}  // namespace

TEST_CASE_FIXTURE(TwoBodies, "a holder settles a write whose bodies fill more than a batch") {
  REQUIRE(loop.run(at(kA).settle_key(key, Rank{}, soon())).has_value());
  expect_all_on_c();
}

TEST_CASE_FIXTURE(TwoBodies, "a holder that lacks those bodies settles the write, too") {
  holds(kC);
  REQUIRE(loop.run(at(kC).settle_key(key, Rank{}, soon())).has_value());
  expect_all_on_c();
}

TEST_CASE_FIXTURE(TwoBodies, "a read returns a write whose bodies fill more than a batch") {
  auto seen = loop.run(at(kC).read(key, false, Fence{}, soon()));
  REQUIRE(seen.has_value());
  EXPECT(seen->row == "y");
  expect_all_on_c();
}
