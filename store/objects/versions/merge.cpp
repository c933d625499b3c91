#include "store/objects/versions/merge.h"

#include <algorithm>
#include <map>
#include <set>
#include <tuple>
#include <vector>

#include "store/objects/versions/order.h"
#include "store/objects/versions/version_name.h"

namespace covey {
namespace {

constexpr auto kCompliance = static_cast<uint32_t>(Retention::kCompliance);

// rows::LockStatements, for computing.
struct LockSayings {
  struct One {
    uint64_t stamp = 0;
    int64_t until_ms = 0;
    uint32_t value = 0;  // a mode, or a hold
    auto operator<=>(const One&) const = default;
  };
  std::set<One> all;
  std::map<uint64_t, uint64_t> seen;  // by mark
  bool operator==(const LockSayings&) const = default;

  // Every change has seen what the version was made with.
  bool covers(uint64_t stamp) const {
    if (stamp == 0) return !seen.empty();
    const auto known = seen.find(stamp & kOrderMarkMask);
    return known != seen.end() && stamp <= known->second;
  }
  bool has_replaced(const One& one) const {
    return covers(one.stamp) && std::none_of(all.begin(), all.end(), [&one](const One& own) {
             return own.stamp == one.stamp;
           });
  }
  void see(uint64_t stamp) {
    uint64_t& highest = seen[stamp & kOrderMarkMask];
    highest = std::max(highest, stamp);
  }
};

LockSayings::One saying_of(uint64_t stamp, const rows::LockMessage& lock, Aspect aspect) {
  if (aspect == Aspect::kLegalHold) return {stamp, 0, lock.hold()};
  return {stamp, lock.mode() == 0 ? 0 : lock.until_ms(), lock.mode()};
}

rows::LockMessage lock_of(const LockSayings::One& one, Aspect aspect) {
  rows::LockMessage lock;
  if (aspect == Aspect::kLegalHold) lock.set_hold(one.value);
  if (aspect != Aspect::kLegalHold) lock.set_mode(one.value), lock.set_until_ms(one.until_ms);
  return lock;
}

LockSayings sayings_of(const rows::HeadRow& version, Aspect aspect) {
  LockSayings sayings;
  const bool holds = aspect == Aspect::kLegalHold;
  if (holds ? !version.has_holds() : !version.has_retentions()) {
    const LockSayings::One first = saying_of(0, version.lock(), aspect);
    if (first.value != 0) sayings.all.insert(first);
    return sayings;
  }
  const rows::LockStatements& stored = holds ? version.holds() : version.retentions();
  for (const rows::LockStatements::Statement& one : stored.statements())
    sayings.all.insert(saying_of(one.stamp(), one.lock(), aspect));
  for (uint64_t stamp : stored.seen()) sayings.see(stamp);
  return sayings;
}

// Compliance outlasts its statement: a cluster whose clock is ahead may have replaced that.
int64_t compliance_until(const rows::HeadRow& version) {
  int64_t until_ms = version.compliance_until_ms();
  for (const LockSayings::One& one : sayings_of(version, Aspect::kRetention).all)
    if (one.value == kCompliance) until_ms = std::max(until_ms, one.until_ms);
  return until_ms;
}

std::vector<rows::LockMessage> binding_retentions(const rows::HeadRow& version) {
  std::vector<rows::LockMessage> all;
  for (const LockSayings::One& one : sayings_of(version, Aspect::kRetention).all)
    all.push_back(lock_of(one, Aspect::kRetention));
  if (version.compliance_until_ms() != 0)
    all.push_back(lock_of({0, version.compliance_until_ms(), kCompliance}, Aspect::kRetention));
  if (version.default_retention().mode() != 0) all.push_back(version.default_retention());
  return all;
}

// Clients see the retention that ends last, and a hold that anybody has set.
void store_sayings(rows::HeadRow& version, Aspect aspect, const LockSayings& sayings) {
  const bool holds = aspect == Aspect::kLegalHold;
  rows::LockStatements& stored = holds ? *version.mutable_holds() : *version.mutable_retentions();
  stored.Clear();
  uint32_t hold = 0;
  for (const LockSayings::One& one : sayings.all) {
    rows::LockStatements::Statement& statement = *stored.add_statements();
    statement.set_stamp(one.stamp);
    *statement.mutable_lock() = lock_of(one, aspect);
    hold = std::max(hold, one.value);
  }
  for (const auto& [mark, stamp] : sayings.seen) stored.add_seen(stamp);
  rows::LockMessage& shown = *version.mutable_lock();
  if (holds) return shown.set_hold(hold);
  std::pair<int64_t, uint32_t> last;
  for (const rows::LockMessage& one : binding_retentions(version))
    last = std::max(last, {one.until_ms(), one.mode()});
  shown.set_until_ms(last.first), shown.set_mode(last.second);
}

bool merge_sayings(rows::HeadRow& mine, const rows::HeadRow& theirs, Aspect aspect) {
  const LockSayings own = sayings_of(mine, aspect), other = sayings_of(theirs, aspect);
  LockSayings merged{{}, own.seen};
  for (const auto& [mark, stamp] : other.seen) merged.see(stamp);
  for (const LockSayings::One& one : own.all)
    if (!other.has_replaced(one)) merged.all.insert(one);
  for (const LockSayings::One& one : other.all)
    if (!own.has_replaced(one)) merged.all.insert(one);
  if (aspect == Aspect::kRetention) {
    const int64_t before = compliance_until(mine), after = compliance_until(theirs);
    if (merged == own && after <= before) return false;
    mine.set_compliance_until_ms(std::max(before, after));
  } else if (merged == own) {
    return false;
  }
  store_sayings(mine, aspect, merged);
  return true;
}

std::map<std::string, std::string> sorted_tags(const rows::HeadRow& version) {
  return {version.tags().begin(), version.tags().end()};
}

}  // namespace

uint64_t next_stamp(uint64_t stamp, uint64_t mark) {
  return ((stamp | kOrderMarkMask) + 1) | (mark & kOrderMarkMask);
}

void say_lock(rows::HeadRow& version, Aspect aspect, const rows::LockMessage& said, uint64_t mark) {
  LockSayings sayings = sayings_of(version, aspect);
  uint64_t highest = 0;
  for (const auto& [other, stamp] : sayings.seen) highest = std::max(highest, stamp);
  const uint64_t stamp = next_stamp(highest, mark);
  sayings.all = {saying_of(stamp, said, aspect)};
  sayings.see(stamp);
  if (aspect == Aspect::kRetention && version.has_default_retention())
    version.mutable_default_retention()->Clear();
  store_sayings(version, aspect, sayings);
}

// The list of statements is stored even if it is empty. Else `lock` would count as the first one.
void retain_by_default(rows::HeadRow& version, const rows::LockMessage& retention) {
  const LockSayings sayings = sayings_of(version, Aspect::kRetention);
  *version.mutable_default_retention() = retention;
  store_sayings(version, Aspect::kRetention, sayings);
}

void drop_default_retention(rows::HeadRow& version) {
  const LockSayings sayings = sayings_of(version, Aspect::kRetention);
  version.clear_default_retention();
  store_sayings(version, Aspect::kRetention, sayings);
  if (sayings == LockSayings()) version.clear_retentions();
  if (version.lock().ByteSizeLong() == 0) version.clear_lock();
}

// Values under equal stamps differ only after a grave was forgotten, or where a bucket takes no
// ACL.
bool merge_aspect(rows::HeadRow& mine, const rows::HeadRow& theirs, Aspect aspect) {
  switch (aspect) {
    case Aspect::kTags:
      if (std::pair(theirs.tags_stamp(), sorted_tags(theirs)) <=
          std::pair(mine.tags_stamp(), sorted_tags(mine)))
        return false;
      *mine.mutable_tags() = theirs.tags();
      mine.set_tags_stamp(theirs.tags_stamp());
      return true;
    case Aspect::kAcl:
      if (std::pair(theirs.acl_stamp(), theirs.acl()) <= std::pair(mine.acl_stamp(), mine.acl()))
        return false;
      mine.set_acl(theirs.acl()), mine.set_acl_stamp(theirs.acl_stamp());
      return true;
    case Aspect::kRetention:
    case Aspect::kLegalHold: return merge_sayings(mine, theirs, aspect);
    default: return false;
  }
}

bool merge_locks(rows::HeadRow& mine, const rows::HeadRow& theirs) {
  const bool retention = merge_sayings(mine, theirs, Aspect::kRetention);
  return merge_sayings(mine, theirs, Aspect::kLegalHold) || retention;
}

bool knows_more(const rows::HeadRow& mine, rows::HeadRow theirs) {
  return mine.tags_stamp() > theirs.tags_stamp() || mine.acl_stamp() > theirs.acl_stamp() ||
         merge_locks(theirs, mine);
}

bool are_twins(const rows::HeadRow& a, const rows::HeadRow& b) {
  return is_null(a) && is_null(b) && !a.etag().empty() && a.etag() == b.etag() &&
         a.size() == b.size();
}

// Without a stamp, tags and ACL are those of the PUT, which every copy of the version has seen.
void inherit(rows::HeadRow& next, const rows::HeadRow& last) {
  merge_locks(next, last);
  if (last.tags_stamp() != 0) merge_aspect(next, last, Aspect::kTags);
  if (last.acl_stamp() != 0) merge_aspect(next, last, Aspect::kAcl);
}

rows::HeadRow grave_of(const rows::HeadRow& version, int64_t now_ms) {
  rows::HeadRow grave;
  grave.set_version(id_of(version)), grave.set_order(version.order());
  grave.set_null_version(version.null_version());
  if (is_null(version)) grave.set_etag(version.etag()), grave.set_size(version.size());  // twins
  grave.set_removed_ms(now_ms), grave.set_arrived_ms(version.arrived_ms());
  inherit(grave, version);
  return grave;
}

bool outweighs(const rows::HeadRow& version, const rows::HeadRow& grave) {
  for (Aspect aspect : {Aspect::kRetention, Aspect::kLegalHold}) {
    const LockSayings seen = sayings_of(grave, aspect);
    for (const LockSayings::One& one : sayings_of(version, aspect).all) {
      const ObjectLock lock = from_message(lock_of(one, aspect));
      const bool locks = lock.mode != Retention::kNone || lock.legal_hold.value_or(false);
      if (locks && !seen.all.contains(one) && !seen.covers(one.stamp)) return true;
    }
  }
  return false;
}

bool has_few_statements(const rows::HeadRow& version) {
  return std::max({version.retentions().statements_size(), version.retentions().seen_size(),
                   version.holds().statements_size(), version.holds().seen_size()}) <=
         kLockStatementsMax;
}

bool has_locks(const rows::HeadRow& version) {
  return version.lock().ByteSizeLong() > 0 || version.has_retentions() || version.has_holds() ||
         version.compliance_until_ms() != 0;
}

Status may_remove(const rows::HeadRow& version, const LockPass& pass) {
  TRY_STATUS(may_remove(version.lock(), pass));
  if (!version.has_retentions()) return {};
  for (const rows::LockMessage& one : binding_retentions(version)) {
    TRY_STATUS(may_remove(one, pass));
  }
  return {};
}

Status may_retain(const rows::HeadRow& version, const rows::LockMessage& next,
                  const LockPass& pass) {
  TRY_STATUS(may_retain(version.lock(), next, pass));
  for (const rows::LockMessage& one : binding_retentions(version)) {
    TRY_STATUS(may_retain(one, next, pass));
  }
  return {};
}

}  // namespace covey
