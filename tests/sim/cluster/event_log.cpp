#include "tests/sim/cluster/event_log.h"

#include <fmt/format.h>

#include <algorithm>

#include "features/events/core/rules.h"
#include "store/register/rank.h"

namespace covey::sim {
namespace {

bool is_making(const rows::ChangeRow& change) {
  return change.name() <= rows::ChangeRow::COMPLETE ||
         change.name() == rows::ChangeRow::DELETE_MARKER;
}
bool is_removal(const rows::ChangeRow& change) { return change.name() == rows::ChangeRow::DELETE; }

int write_told(const rows::ChangeRow& change) {
  for (const rows::ChangeRow::Metadata& one : change.metadata())
    if (one.name() == "w") return std::atoi(one.value().c_str());
  return 0;
}

bool changes_key(const KeyOp& op) {
  return op.kind != KeyOp::Kind::kRead && op.kind != KeyOp::Kind::kReadEtag;
}

std::vector<KeyOp> changes_of(const History& history, const std::string& key) {
  std::vector<KeyOp> changes;
  if (auto ops = history.ops().find(key); ops != history.ops().end())
    std::copy_if(ops->second.begin(), ops->second.end(), std::back_inserter(changes), changes_key);
  return changes;
}

// A write that was told, with the time that it took.
struct Sequenced {
  std::string key, sequencer;
  int64_t called_ns = 0, returned_ns = 0;
};

std::string out_of_sequence(const std::vector<Sequenced>& all) {
  for (const Sequenced& first : all)
    for (const Sequenced& second : all)
      if (first.key == second.key && first.returned_ns < second.called_ns &&
          first.sequencer >= second.sequencer)
        return "the sequencers of " + first.key + " do not follow its writes";
  return {};
}

}  // namespace

void EventLog::heard(rows::Event event, bool taken, int64_t now_ns, EventPush push) {
  all_.push_back({std::move(event), taken, now_ns, push});
}

std::string EventLog::last_state(const std::string& key, const std::optional<ObjectInfo>& standing,
                                 const History& history, int64_t since_ns) const {
  const std::vector<KeyOp> changes = changes_of(history, key);
  const bool changed = std::any_of(changes.begin(), changes.end(), [&](const KeyOp& op) {
    return op.answer == KeyOp::Answer::kOk && op.called_ns > since_ns;
  });
  if (!changed && since_ns > 0) return {};
  const rows::ChangeRow* last = nullptr;
  bool tags_told = false;
  for (const Heard& one : all_) {
    const rows::ChangeRow& change = one.event.change();
    if (!one.taken || one.event.key() != key) continue;
    if (change.name() == rows::ChangeRow::TAGS_PUT && standing)
      tags_told = tags_told || change.version() == standing->version.view();
    if (!is_making(change) && !is_removal(change)) continue;
    if (!last || last->sequencer() < change.sequencer()) last = &change;
  }
  if (!last) return standing || changed ? "nothing was told of " + key : std::string();
  if (!standing)
    return is_removal(*last) ? std::string() : "the deletion of " + key + " is not told";
  if (!is_making(*last) || last->version() != standing->version.view() ||
      last->etag() != standing->etag || last->size() != standing->size)
    return fmt::format("the last event of {} is of write {}, not of what stands", key,
                       write_told(*last));
  // Only a copy begins with tags.
  const bool tagged = !standing->tags.empty() && !history.write(write_told(*last)).copy;
  return tagged && !tags_told && since_ns == 0 ? "the tags of " + key + " are not told" : "";
}

std::string EventLog::all_completes(const std::string& key, const History& history,
                                    int64_t since_ns) const {
  std::set<int> told;
  for (const Heard& one : all_) {
    if (one.event.change().name() != rows::ChangeRow::COMPLETE)
      return "it hears what it does not want";
    if (one.taken) told.insert(write_told(one.event.change()));
  }
  const std::vector<KeyOp> changes = changes_of(history, key);
  for (const KeyOp& made : changes) {
    if (made.answer != KeyOp::Answer::kOk || made.called_ns <= since_ns ||
        !made.note.ends_with("multipart"))
      continue;
    const bool heard = std::any_of(changes.begin(), changes.end(), [&](const KeyOp& op) {
      const bool ended = op.answer != KeyOp::Answer::kUnknown && op.returned_ns < made.called_ns;
      return !ended && (op.write == 0 || told.contains(op.write));
    });
    if (!heard)
      return fmt::format("write {} of {} is not told, nor any later one", made.write, key);
  }
  return {};
}

std::string EventLog::only_what_was(History& history) const {
  std::vector<Sequenced> told;
  std::set<int> shown;
  for (const Heard& one : all_) {
    const std::string& key = one.event.key();
    if (!is_making(one.event.change())) continue;
    const int write = write_told(one.event.change());
    bool was = false;
    for (const KeyOp& op : changes_of(history, key)) {
      const bool known = op.answer == KeyOp::Answer::kOk;
      if (op.write != write || (!known && op.answer != KeyOp::Answer::kUnknown)) continue;
      was = true;
      if (known)
        told.push_back({key, one.event.change().sequencer(), op.called_ns, op.returned_ns});
      if (known || !shown.insert(write).second) continue;
      KeyOp read;
      read.write = write, read.note = "an event";
      read.called_ns = op.called_ns, read.returned_ns = one.at_ns;
      history.add(key, std::move(read));
    }
    if (!was) return fmt::format("write {} of {} is told, and never happened", write, key);
  }
  return out_of_sequence(told);
}

std::string EventLog::all_versions(const std::set<std::string>& listed, const VersionDeeds& deeds,
                                   int64_t since_ns) const {
  std::set<std::string> made, removed;
  for (const Heard& one : all_) {
    if (one.taken && is_making(one.event.change())) made.insert(version_id_of(one.event.change()));
    if (one.taken && is_removal(one.event.change()))
      removed.insert(version_id_of(one.event.change()));
  }
  for (const std::string& id : listed) {
    auto deed = deeds.made.find(id);
    const bool owed = deed == deeds.made.end() ? since_ns == 0 : deed->second.called_ns > since_ns;
    if (owed && !made.contains(id)) return "a version stands, and is not told: " + id;
  }
  for (const auto& [id, deed] : deeds.made)
    if (deed.called_ns > since_ns && !listed.contains(id) && !removed.contains(id))
      return "a version has gone, and that is not told: " + id;
  for (const auto& [id, deed] : deeds.removed)
    if (deed.called_ns > since_ns && !removed.contains(id)) return "a removal is not told: " + id;
  return {};
}

// Clients remove only versions whose writer got an answer.
std::string EventLog::only_versions_that_were(const std::set<std::string>& listed,
                                              const VersionDeeds& deeds) const {
  std::vector<Sequenced> told;
  for (const Heard& one : all_) {
    const rows::ChangeRow& change = one.event.change();
    const std::string id = version_id_of(change);
    if (is_making(change) && !listed.contains(id) && !deeds.made.contains(id))
      return "a version is told that never was: " + id;
    if (is_removal(change) && listed.contains(id))
      return "a version stands after its removal: " + id;
    const auto& of_kind = is_making(change) ? deeds.made : deeds.removed;
    if (auto deed = of_kind.find(id); deed != of_kind.end())
      told.push_back(
          {one.event.key(), change.sequencer(), deed->second.called_ns, deed->second.returned_ns});
  }
  return out_of_sequence(told);
}

std::string EventLog::arrived_in_order() const {
  std::map<std::string, std::map<std::string, const Heard*>> seen, last;
  for (const Heard& one : all_) last[one.event.key()][one.event.change().sequencer()] = &one;
  for (const Heard& one : all_) {
    auto& of_key = seen[one.event.key()];
    const std::string& sequencer = one.event.change().sequencer();
    if (!of_key.emplace(sequencer, &one).second) continue;
    for (auto later = of_key.upper_bound(sequencer); later != of_key.end(); ++later) {
      // For a change that it had to settle, a new holder reports the key's current state. That
      // state must arrive again in its proper place.
      const bool taken_over =
          from_sortable(of_key.begin()->first).ballot < from_sortable(later->first).ballot;
      if (taken_over && last[one.event.key()][later->first] > &one) continue;
      // A new holder cannot recall a request that the previous one has already sent.
      const EventPush& other = later->second->push;
      if (other.sender == one.push.sender || other.sent_ns <= one.push.sent_ns)
        return "an event of " + one.event.key() + " arrived after a later one";
    }
  }
  return {};
}

}  // namespace covey::sim
