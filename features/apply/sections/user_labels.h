// UserLabels: what a cluster file calls each user. That is the user's name, or the id where several
// users have one name.
#pragma once

#include <map>
#include <set>

#include "features/apply/file/read_file.h"
#include "store/objects/users/accounts.h"

namespace covey {

// The id of a new user for whom the file has none. The same file gives the same ARNs everywhere.
std::string id_from_name(std::string_view name);

class UserLabels {
 public:
  // The users of the file keep its labels, and new ones get their ids. If the file gives
  // `root_key` to a user with the id of another cluster, that label means the root.
  UserLabels(Accounts& accounts, const FileContents& file, const std::string& root_key);

  // The users who exist: their names by id.
  const std::map<std::string, std::string>& names() const { return names_; }
  bool is_ambiguous(const std::string& label) const { return ambiguous_.contains(label); }
  // Roles are "role/NAME". What is not known stays as it is: the id of a deleted user.
  std::string label_of(const std::string& id) const;
  std::string id_of(const std::string& label) const;
  bool knows(const std::string& label) const;
  // The account's number if no user has it.
  std::string label_of_account(const std::string& account) const;
  // Of a label, or of a number. Empty: it is neither.
  std::string account_named(const std::string& name) const;
  // A user of the file may exist here under another id, as the root of a new store does. Returns
  // the policy with the ids and accounts that such users have here.
  std::string with_local_ids(std::string document) const;

  template <class Ids>
  std::set<std::string> labels_of(const Ids& ids) const {
    std::set<std::string> labels;
    for (const std::string& id : ids) labels.insert(label_of(id));
    return labels;
  }

 private:
  void add(const std::string& id, const std::string& label);

  std::map<std::string, std::string> names_, labels_, ids_, by_account_;
  std::map<std::string, std::string> local_ids_;  // by the id in the file, where it differs
  std::set<std::string> ambiguous_;
};

}  // namespace covey
