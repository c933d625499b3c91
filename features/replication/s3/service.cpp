#include "features/replication/s3/service.h"

#include "features/replication/s3/configuration.h"
#include "features/replication/s3/receive.h"

namespace covey {
namespace {

class LinkOperations final : public LinkApi {
 public:
  LinkOperations(Links& links, Events& events, UserSyncDoor& users)
      : links_(links), events_(events), users_(users) {}

  ReplyTask get_rules(Call& call) override { return get_link_rules(call, events_); }
  ReplyTask put_rules(Call& call, const XmlNode& document) override {
    return put_link_rules(call, links_, events_, document);
  }
  ReplyTask delete_rules(Call& call) override { return delete_link_rules(call, events_); }
  Task<Status> check_suspension(Call& call) override { return may_suspend_versions(call, links_); }
  ReplyTask receive_objects(Call& call) override { return serve_link_call(call, links_); }
  ReplyTask receive_users(Call& call) override { return serve_user_sync_call(call, users_); }

  Task<std::string_view> status_of(Call& call, const ObjectInfo& object) override {
    const ReplicationStatus status = co_await links_.status_of(call.bucket.state(), object);
    switch (status) {
      case ReplicationStatus::kNone: break;
      case ReplicationStatus::kPending: co_return "PENDING";
      case ReplicationStatus::kCompleted: co_return "COMPLETED";
      case ReplicationStatus::kFailed: co_return "FAILED";
      case ReplicationStatus::kReplica: co_return "REPLICA";
    }
    co_return "";
  }

 private:
  Links& links_;
  Events& events_;
  UserSyncDoor& users_;
};

}  // namespace

std::unique_ptr<LinkApi> make_link_api(Links& links, Events& events, UserSyncDoor& users) {
  return std::make_unique<LinkOperations>(links, events, users);
}

}  // namespace covey
