// Standing: what this node is to the cluster. It waits for a layout, follows the layout, or was
// left behind and serves nothing. Loop thread only.
#pragma once

#include <functional>
#include <string>

#include "cluster/layout/announcement.h"
#include "cluster/layout/layout_register.h"

namespace covey {

class Standing {
 public:
  // `on_retired`: retired() has something to say now. May be empty.
  Standing(const LayoutRegister& layouts, Announcement& own, std::function<void()> on_retired)
      : layouts_(layouts), own_(own), on_retired_(std::move(on_retired)) {}

  // Tells the others which layout this node has.
  void announce();

  // Why this node has no layout yet, for people; empty when it has one.
  std::string waits() const { return layouts_.state() ? std::string() : waits_; }
  void wait_because(std::string why) { waits_ = std::move(why); }

  // The others went on without this node: it serves nothing any more. Why, for people; empty: it is
  // not so.
  const std::string& retired() const { return retired_; }
  void retire(std::string why);
  // They went on to a level that this release does not know: it needs an upgrade.
  bool outdated() const { return outdated_; }
  // A layout of the others could not be adopted.
  void cannot_follow(const Error& error);

  // Why a request of that node is not served, for people; empty: it is.
  std::string refusal(const NodeId& from) const;

 private:
  const LayoutRegister& layouts_;
  Announcement& own_;
  std::function<void()> on_retired_;
  std::string retired_, last_trouble_;
  bool outdated_ = false;
  std::string waits_ =
      "looking for the cluster, but no seed has responded yet; check that at least one seed is "
      "running and has the same cluster secret in its secret_file";
};

}  // namespace covey
