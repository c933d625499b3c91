#include "cluster/secrets/secret_inquiry.h"

#include "base/core/node_names.h"
#include "peer/identity/invitation.h"

namespace covey {
namespace {

constexpr size_t kAskedMax = 16;  // at a time

}  // namespace

// A node that nobody hears may have an outdated secret: the others know.
void SecretInquiry::ask() {
  std::vector<Address> others;
  bool heard = false;
  const Gossip::Members seen = gossip_.members();
  for (const MemberView& member : *seen)
    heard |= member.id != cluster_.self() && member.state <= MemberState::kSuspect;
  for (const Address& one : known_.seeds())
    if (!heard && secrets_.settled() && others.size() < kAskedMax) others.push_back(one);
  for (const Address& one : others)
    gossip_.gossip().send_unsealed(one, secret_question(secret_id(secrets_.use)));
  doubt_.ask(std::move(others));
}

bool SecretInquiry::hear(const Address& from, const std::string& datagram) {
  if (auto same = read_secret_answer(datagram)) {
    doubt_.answered(from, *same, clock_.now());
    return true;
  }
  auto question = read_secret_question(secrets_, datagram);
  if (question && !question->accepted) asked_by(from);
  return false;
}

// Not of this cluster, or a member that was away while the secret was rotated.
void SecretInquiry::asked_by(const Address& from) {
  for (const MemberStatus& one : cluster_.roster().members()) {
    bool here = one.gossip && one.gossip->meta.gossip == from;
    here |= known_.last_known(one.member.id) == from;
    if (!here || cluster_.alive(one.member.id)) continue;
    name_node(one.member.id, one.member.name);
    doubt_.asked_by(one.member.id, clock_.now());
  }
}

std::vector<Problem> SecretInquiry::problems(const std::string& node) const {
  auto layout = cluster_.layout();
  const bool was_member = layout && layout->current.members.size() > 1;
  return doubt_.problems(node, was_member, clock_.now());
}

}  // namespace covey
