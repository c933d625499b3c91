#include "features/replication/users/plan.h"

#include <fmt/format.h>

#include "store/policy/pattern.h"

namespace covey {
namespace {

enum UserSyncStep : size_t { kLockOut, kPutRights, kRemoveRights, kLetIn };

bool lets_in(const RowSubject& subject) {
  return subject.kind == RowSubject::Kind::kKey || subject.kind == RowSubject::Kind::kRole;
}

// "group staff". REQUIRES: the subject is no kRight.
std::string title_of(const SyncedKey& key, const RowSubject& subject) {
  const std::string noun = subject.is_user() ? "user" : key.second.substr(0, key.second.find(' '));
  return noun + " " + subject.name;
}

class UserSyncPlanner {
 public:
  explicit UserSyncPlanner(const UserSyncFacts& facts) : facts_(facts) {}

  UserSyncPlan plan() {
    read_subjects();
    find_own();
    find_clashes();
    leave_out_dependents();  // of managed policies
    leave_out_dependents();  // of the groups that have those
    put_rows();
    remove_rows();
    return std::move(plan_);
  }

 private:
  bool is_from_primary(const SyncedKey& key) const {
    const auto mark = facts_.marks.find(key);
    return mark != facts_.marks.end() && mark->second.primary == facts_.primary;
  }
  // The link's user counts as an own one even if it came from the primary.
  bool is_own(const SyncedKey& key) const {
    const auto subject = here_.find(key);
    if (subject != here_.end() && subject->second.id == facts_.link_user) return true;
    return facts_.here.contains(key) && !is_from_primary(key);
  }
  bool is_equal(const SyncedKey& key) const {
    const auto row = facts_.here.find(key);
    return row != facts_.here.end() && row->second.value == facts_.brought.at(key).value;
  }
  std::string title(const std::string& id) const {
    const auto known = titles_.find(id);
    return known == titles_.end() ? "user " + id : known->second;
  }
  void leave_out(const std::string& id, std::string why) {
    if (left_out_.insert(id).second) plan_.clashes.insert(title(id) + ": " + why);
  }

  void read_subjects() {
    for (const auto& [key, row] : facts_.here)
      if (auto subject = subject_of(key, row.value)) here_.emplace(key, std::move(*subject));
    for (const auto& [key, row] : facts_.brought) {
      if (row.origin == facts_.self) continue;  // it has come round a ring of primaries
      if (auto subject = subject_of(key, row.value))
        brought_.emplace(key, std::move(*subject));
      else
        plan_.clashes.insert("the target does not support a record in table " + key.first +
                             "; upgrade the target cluster");
    }
    for (const auto* subjects : {&brought_, &here_})
      for (const auto& [key, subject] : *subjects)
        if (subject.defines()) titles_.emplace(subject.id, title_of(key, subject));
  }

  // A user of the primary stays the primary's if somebody gives it another key here.
  void find_own() {
    for (const auto& [key, subject] : here_)
      if (subject.defines())
        (is_from_primary(key) ? primary_ids_ : lasting_ids_).insert(subject.id);
    primary_ids_.erase(facts_.link_user);
    lasting_ids_.insert(facts_.link_user);
    for (const auto& [key, subject] : here_)
      if (subject.is_user() && is_own_id(subject.id)) own_names_.insert(lower(subject.name));
    plan_.users = lasting_ids_;
  }
  bool is_own_id(const std::string& id) const {
    return lasting_ids_.contains(id) && !primary_ids_.contains(id);
  }

  void find_clashes() {
    for (const auto& [key, subject] : brought_) {
      const bool differs = is_own(key) && !is_equal(key);
      if (is_own_id(subject.id)) {
        if (!is_equal(key))
          leave_out(subject.id,
                    "its ID is already in use on the target, so changes are not replicated; delete "
                    "it there");
      } else if (subject.is_user() && !primary_ids_.contains(subject.id) &&
                 own_names_.contains(lower(subject.name))) {
        leave_out(subject.id, "a different user on the target has this name; delete one of them");
      } else if (differs && subject.kind == RowSubject::Kind::kKey) {
        plan_.clashes.insert(
            fmt::format("access key {} of {}: it is already in use on the target; delete it there",
                        key.second, title(subject.id)));
      } else if (differs && subject.kind == RowSubject::Kind::kShared) {
        plan_.clashes.insert(title_of(key, subject) +
                             ": the name is already in use on the target; delete one of them");
      } else if (differs && subject.defines()) {
        leave_out(subject.id, "the name is already in use on the target; delete one of them");
      } else if (differs && key.first == kSyncedQuotas) {
        plan_.clashes.insert(title(subject.id) +
                             ": it has a different quota on the target; remove that quota");
      } else if (differs) {
        leave_out(subject.id,
                  "it has a different policy of the same name on the target; delete that policy");
      }
    }
  }

  void leave_out_dependents() {
    for (const auto& [key, subject] : brought_) {
      const auto needed = subject.needs ? brought_.find(*subject.needs) : brought_.end();
      if (needed == brought_.end()) continue;
      const auto& [needed_key, other] = *needed;
      if (left_out_.contains(other.id) || (is_own(needed_key) && !is_equal(needed_key)))
        leave_out(subject.id, "it depends on the conflicting " + title_of(needed_key, other));
    }
  }

  bool is_taken(const SyncedKey& key, const RowSubject& subject) const {
    if (is_own(key) || is_own_id(subject.id) || left_out_.contains(subject.id)) return false;
    // What names a group or a policy that the primary lacks must not get hold of one here.
    return !subject.needs || facts_.brought.contains(*subject.needs);
  }

  void put_rows() {
    for (const auto& [key, subject] : brought_) {
      if (!is_taken(key, subject)) continue;
      taken_.insert(key);
      if (subject.defines()) plan_.users.insert(subject.id), taken_ids_.insert(subject.id);
      const SyncedValue& row = facts_.brought.at(key);
      const auto mine = facts_.here.find(key);
      if (mine == facts_.here.end() || mine->second != row)
        plan_.steps[lets_in(subject) ? kLetIn : kPutRights].push_back({key, row});
    }
  }

  void remove_rows() {
    for (const auto& [key, mark] : facts_.marks) {
      if (mark.primary != facts_.primary || key.first == kSyncedBuckets || taken_.contains(key))
        continue;
      const auto found = here_.find(key);
      const RowSubject subject = found == here_.end() ? RowSubject() : found->second;
      if (subject.id == facts_.link_user) continue;
      // A user without policies may do more than one with them.
      const bool orphan = lasting_ids_.contains(subject.id) && !taken_ids_.contains(subject.id);
      if (orphan && subject.kind == RowSubject::Kind::kRight) {
        leave_out(subject.id,
                  "it was not deleted because it has a key that was created on the target; delete "
                  "that key");
        continue;
      }
      plan_.steps[lets_in(subject) ? kLockOut : kRemoveRights].push_back({key, std::nullopt});
    }
  }

  const UserSyncFacts& facts_;
  std::map<SyncedKey, RowSubject> here_, brought_;
  std::map<std::string, std::string> titles_;  // by id
  std::set<std::string> primary_ids_;          // a row from the primary defines them
  std::set<std::string> lasting_ids_;          // another row does
  std::set<std::string> own_names_;            // of users, in lower case
  std::set<std::string> left_out_, taken_ids_;
  std::set<SyncedKey> taken_;
  UserSyncPlan plan_;
};

}  // namespace

UserSyncPlan plan_user_sync(const UserSyncFacts& facts) { return UserSyncPlanner(facts).plan(); }

}  // namespace covey
