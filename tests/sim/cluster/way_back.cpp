#include "tests/sim/cluster/way_back.h"

namespace covey::sim {

class WayBack::Plain final : public Carrier {
 public:
  Plain(WayBack& way, Incarnation& from, CarrierDeps deps) : way_(way), from_(from), deps_(deps) {}

  size_t batch_max() const override { return 4; }

  Task<std::vector<Carried>> carry(BucketRef bucket, Destination to,
                                   std::vector<Changed> things) override {
    std::vector<Carried> results;
    for (const Changed& thing : things) {
      const Result<bool> sent = co_await make_equal(bucket, to, thing);
      Carried& result = results.emplace_back();
      result.outcome.kind = SendOutcome::Kind::kTaken, result.sent = sent && *sent;
      if (!sent) result.outcome = {SendOutcome::Kind::kAway, to_string(sent.error())};
    }
    co_return results;
  }

  Task<Result<Greeting>> greet(std::string, std::vector<std::string>) override {
    CO_TRY_STATUS(co_await way_.line_.travel(from_, interrupted_));
    Greeting greeting;
    greeting.said = "an S3 store";
    co_return greeting;
  }

  Task<Result<CheckPage>> check(BucketRef, Destination, std::string) override {
    co_return fail(ErrorCode::kNotImplemented, "the simulation compares the stores by itself");
  }

  void interrupt() override { interrupted_.set(); }

 private:
  // Returns whether the old store was changed.
  Task<Result<bool>> make_equal(BucketRef bucket, const Destination& to, Changed thing) {
    const ImportedKey key{to.bucket(), thing.key};
    const uint64_t look = ++way_.last_look_;
    const TimePoint deadline = from_.clock().after(std::chrono::seconds(10));
    CO_TRY(const std::optional<rows::HeadRow> head,
           co_await deps_.store.linked().current(bucket, thing.key, deadline));
    if (!wanted(*bucket, to, thing, head)) co_return false;
    CO_TRY(const bool fetched, co_await deps_.store.far().save_null(bucket, thing.key));
    if (fetched) co_return fail(ErrorCode::kStale, "it changed while it was sent");
    KeptVersion version{.marker = !head || head->deletion()};
    if (!version.marker) {
      const auto number = head->user_metadata().find("w");
      const bool named = number != head->user_metadata().end();
      const ImportDeed* made =
          named ? way_.log_.made(key, std::atoi(number->second.c_str())) : nullptr;
      if (!made) co_return fail(ErrorCode::kCorrupt, "nobody wrote this object");
      version = made->version;
      version.etag = head->etag(), version.lock = ObjectLock();
      version.tag = head->tags().empty() ? "" : head->tags().begin()->second;
    }
    CO_TRY_STATUS(co_await way_.line_.travel(from_, interrupted_));
    if (!version.marker && !is_there(key, version)) {
      CO_TRY_STATUS(co_await read(bucket, thing.key, *head));
    }
    CO_TRY_STATUS(co_await way_.line_.travel(from_, interrupted_));
    if (look < way_.newest_look_[key]) co_return false;
    way_.newest_look_[key] = look;
    if (is_there(key, version)) {
      const bool other_tag = !version.marker && way_.current(key)->tag != version.tag;
      if (other_tag) way_.old_.set_tag(key.first, key.second, version.tag);
      co_return other_tag;
    }
    way_.old_.put(key.first, key.second, std::move(version));
    CO_TRY_STATUS(co_await way_.line_.travel(from_, interrupted_));
    co_return true;
  }

  // Whether a rule of the link covers what has happened.
  static bool wanted(const BucketState& bucket, const Destination& to, const Changed& thing,
                     const std::optional<rows::HeadRow>& head) {
    const bool walks = thing.why == Changed::Why::kExists;
    if (head) {
      const rows::LinkRules::Rule* rule = to.of_version(thing.key, *head);
      return rule && (!walks || is_in_time(*rule, *head));
    }
    rows::HeadRow marker;
    marker.set_deletion(true);
    return to.of_removal(thing.key) ||
           (!bucket.has_versions() && thing.deleted && to.of_version(thing.key, marker));
  }

  bool is_there(const ImportedKey& key, const KeptVersion& version) const {
    const KeptVersion* there = way_.current(key);
    return version.marker ? !there : there && there->write == version.write;
  }

  // The body may itself still be in the old store.
  Task<Status> read(BucketRef bucket, std::string key, rows::HeadRow head) {
    const uint64_t size = head.size();
    if (size == 0) co_return Status();
    CO_TRY(std::unique_ptr<BodyReader> body,
           co_await deps_.store.linked().open(bucket, std::move(key), std::move(head), 0, size));
    for (uint64_t done = 0; done < size;) {
      CO_TRY(Blob piece, co_await body->next());
      if (piece.empty()) co_return fail(ErrorCode::kCorrupt, "the body ends early");
      done += piece.size();
    }
    co_return Status();
  }

  WayBack& way_;
  Incarnation& from_;
  const CarrierDeps deps_;
  Event interrupted_;
};

std::unique_ptr<Carrier> WayBack::carrier_of(Incarnation& from, CarrierDeps deps) {
  if (!world_.knobs.import.way_back)
    world_.complain("import: it has a way back although none was asked for");
  return std::make_unique<Plain>(*this, from, deps);
}

const KeptVersion* WayBack::current(const ImportedKey& key) const {
  const auto& keys = old_.all().at(key.first).keys;
  const auto found = keys.find(key.second);
  return found == keys.end() || found->second.front().marker ? nullptr : &found->second.front();
}

}  // namespace covey::sim
