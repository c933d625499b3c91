// LinkService: the door to links.h on a node. It starts a Sender for each link that has something
// to send, asks the other nodes for what they hold, and answers them.
//
// Loop thread only.
#pragma once

#include <map>
#include <memory>

#include "features/events/core/service.h"
#include "features/replication/core/links.h"
#include "features/replication/core/settings.h"

namespace covey {

class Sender;

class LinkService final : public Links, public PeerHandler {
 public:
  // Everything outlives it. The caller registers it: peers.serve(PeerService::kLink, *service).
  struct Deps {
    Runtime runtime;
    Kv& kv;
    RegisterService& registers;
    Peers& peers;
    const Topology& topology;
    EventService& streams;
    LinkTable& links;
    const LinkSettings& settings;
  };
  explicit LinkService(Deps deps);
  ~LinkService() override;

  // Before the first call of Links, and before the event streams start. `store` outlives the
  // service. Returns the jobs that the caller has to run.
  std::vector<Job> start(Store& store, CarrierMaker make_carrier);
  // Questions to other stores end now.
  void request_stop();
  // Completes when nothing is sent any more. Call it before the event streams stop. Idempotent.
  Task<void> stop();
  // Whether a link has still to send this version, or this node cannot know.
  bool unsent(const BucketState& bucket, std::string_view key, uint64_t order);

  LinkTable& table() override { return deps_.links; }
  Task<Result<Greeting>> greet(LinkRef link, std::string bucket_there, TimePoint deadline) override;
  Task<Result<std::string>> prepare(BucketRef bucket, rows::LinkRules rules, std::string walk,
                                    TimePoint deadline) override;
  Task<Result<std::string>> serve(OpenBucket bucket, BodySource& body, LinkRights may,
                                  TimePoint deadline) override;
  Task<ReplicationStatus> status_of(BucketRef bucket, ObjectInfo object) override;
  std::vector<rows::LinkReport> own_reports() override;
  Task<Reports> reports(TimePoint deadline) override;
  Task<Status> retry(std::string link, TimePoint deadline) override;
  Task<Status> forget(std::string link, TimePoint deadline) override;
  Task<Result<CheckPage>> check(BucketRef bucket, std::string link, std::string from,
                                TimePoint deadline) override;

  Task<Result<PeerMessage>> serve(NodeId from, PeerMessage request) override;

 private:
  struct Parts;  // what needs the store
  struct Answer {
    NodeId node;
    Result<rows::LinkNodeAnswer> answer;
  };
  Sender& sender(const std::string& link);
  Task<Status> share_bandwidth();
  Task<Result<rows::LinkNodeAnswer>> ask(NodeId node, std::string call, TimePoint deadline);
  Task<std::vector<Answer>> ask_all(rows::LinkNodeCall::Verb verb, std::string link,
                                    TimePoint deadline);
  Task<Status> tell_all(rows::LinkNodeCall::Verb verb, std::string link, TimePoint deadline);

  Deps deps_;
  std::unique_ptr<Parts> parts_;  // null before start()
  std::map<std::string, std::unique_ptr<Sender>> senders_;
  Scope scope_;
  bool running_ = false;
};

}  // namespace covey
