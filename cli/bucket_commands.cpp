// bucket: buckets and who may use them.
#include "cli/commands.h"
#include "cli/print.h"
#include "cli/quota.h"

namespace covey {
namespace {

void print_buckets(const std::vector<api::Bucket>& buckets) {
  TextTable table({"BUCKET", "OWNER", "CONSISTENCY", "OBJECTS", "SIZE", "UPLOADS", "QUOTA",
                   "GRANTS", "CREATED"});
  std::string footnote;
  for (const api::Bucket& bucket : buckets) {
    const UsageCells held = usage_cells(bucket.usage, footnote);
    table.add({bucket.name, bucket.owner_name, bucket.consistency, held.objects, held.size,
               held.uploads, quota_text(bucket.quota, bucket.usage),
               std::to_string(bucket.grants.size()), human_time(bucket.created_ms)});
  }
  fmt::print("{}{}", table.str(), footnote);
}

void print_conflicts(const std::vector<api::Conflict>& conflicts) {
  TextTable table({"TIME", "KEY", "VERSION", "OUTCOME", "SUPERSEDED BY"});
  for (const api::Conflict& one : conflicts)
    table.add({human_time(one.at_ms), one.key, one.version, one.what, one.winner});
  fmt::print("{}", table.str());
}

void print_with_compression(const api::Bucket& bucket) {
  print_bucket(bucket);
  fmt::print("  compression of new objects: {}\n", bucket.compression ? "on" : "off");
}

void print_deleted(const api::ByName& bucket) { fmt::print("deleted {}\n", bucket.name); }

Exit run_bucket_give(const Cli& cli, const api::OwnerChange& request) {
  TRY(const api::Bucket before, cli.ask(api::kGetBucket, {request.bucket}));
  return cli.show(api::kGiveBucket, request, [&before](const api::Bucket& bucket) {
    print_bucket(bucket);
    if (!before.owner_name.empty() && before.owner != bucket.owner)
      fmt::print(
          "{} no longer has access; to restore it, run: covey bucket allow {} --user {} ...\n",
          before.owner_name, bucket.name, before.owner_name);
  });
}

Exit run_bucket_quota(const Cli& cli, const std::string& bucket, const QuotaOptions& options) {
  TRY(const api::Quota quota, requested_quota(options));
  return cli.show(api::kSetBucketQuota, {bucket, quota}, print_bucket);
}

Exit run_stale_reads(const Cli& cli, const std::string& bucket, const std::string& state) {
  return cli.show(api::kSetStaleReads, {bucket, state == "on"}, print_bucket);
}

Exit run_compression(const Cli& cli, const std::string& bucket, const std::string& state) {
  return cli.show(api::kSetBucketCompression, {bucket, state == "on"}, print_with_compression);
}

}  // namespace

void print_bucket(const api::Bucket& bucket) {
  fmt::print("{}: {}, owner {} ({}), created {}\n", bucket.name, bucket.consistency,
             bucket.owner_name, bucket.owner, human_time(bucket.created_ms));
  if (bucket.quota) print_held(bucket.quota, bucket.usage);
  for (const api::Grant& grant : bucket.grants)
    fmt::print("  granted to {} ({}):{}{}{}\n", grant.name, grant.user_id,
               grant.read ? " read" : "", grant.write ? " write" : "", grant.owner ? " owner" : "");
  if (!bucket.versions.empty()) fmt::print("  {}\n", bucket.versions);
  if (!bucket.storage_class.empty())
    fmt::print("  default storage class: {}\n", bucket.storage_class);
  if (bucket.stale_reads)
    fmt::print(
        "  stale reads are enabled: a disconnected site serves its local copy, which may be out of "
        "date\n");
  if (!bucket.log.empty()) fmt::print("  requests are logged {}\n", bucket.log);
  for (const std::string& rule : bucket.rules) fmt::print("  rule {}\n", rule);
}

void add_bucket_commands(Command root) {
  Command group = root.group("bucket", "manage buckets and their permissions");
  auto add = [&group](const char* name, const char* help, std::string& bucket, auto run,
                      auto&... values) {
    Command command = group.add(name, help, run, values...).json();
    return command.option("bucket", bucket, "the bucket name").required();
  };
  auto& create = root.arguments<api::NewBucket>();
  add("create", "create a bucket", create.name, showing(api::kCreateBucket, print_bucket), create)
      .example("covey bucket create photos --key CV...")
      .option("--key", create.owner.key, "an access key of the owner")
      .required()
      .option("--consistency", create.consistency,
              "the consistency mode: `strong` (default) or `available`; with `available`, "
              "disconnected sites keep accepting writes and concurrent writes are merged")
      .one_of({"strong", "available"});
  auto& named = root.arguments<api::ByBucket>();
  add("conflicts",
      "list the writes to an `available` bucket that were superseded by concurrent writes, as seen "
      "by this node",
      named.bucket, showing(api::kListConflicts, print_conflicts), named)
      .example("covey bucket conflicts photos");
  group.add("list", "list all buckets and their usage", showing(api::kListBuckets, print_buckets))
      .json();
  add("show", "show a bucket's owner, grants, size and quota", named.bucket,
      showing(api::kGetBucket, print_with_compression), named);
  auto& drop = root.arguments<api::ByName>();
  add("delete", "delete an empty bucket", drop.name, showing(api::kDeleteBucket, print_deleted),
      drop);
  auto& allow = root.arguments<api::GrantChange>();
  add("allow",
      "set a user's permissions on a bucket; omit --read, --write and --owner to revoke them",
      allow.bucket, showing(api::kGrantBucket, print_bucket), allow)
      .example("covey bucket allow photos --key CV... --read --write")
      .option("--key", allow.grantee.key, "identify the user by access key")
      .option("--user,--user-id", allow.grantee.user, "the user name or ID")
      .option("--read", allow.read, "allow listing the bucket and reading objects")
      .option("--write", allow.write, "allow writing and deleting objects")
      .option("--owner", allow.owner,
              "allow reading, writing, and changing all bucket settings except the policy");
  auto& give = root.arguments<api::OwnerChange>();
  add("give", "transfer a bucket to another user", give.bucket, run_bucket_give, give)
      .example("covey bucket give photos --user alice")
      .option("--user,--user-id", give.owner.user, "the name or ID of the new owner")
      .required();
  auto& limits = root.arguments<QuotaOptions>();
  Command quota = add("quota", "set a bucket's quota; omitted limits are unchanged", named.bucket,
                      run_bucket_quota, named.bucket, limits);
  add_quota_options(quota, limits)
      .example("covey bucket quota photos --bytes 10G --objects 100000");
  auto& state = root.arguments<std::string>();
  add("stale-reads",
      "let a disconnected site serve reads from its own copy of a bucket instead of returning 503",
      named.bucket, run_stale_reads, named.bucket, state)
      .example("covey bucket stale-reads registry on")
      .option("state", state, "`on` or `off`; stale responses carry the x-covey-stale header")
      .required()
      .one_of({"on", "off"});
  add("compression", "set whether new objects of a bucket are compressed", named.bucket,
      run_compression, named.bucket, state)
      .example("covey bucket compression logs on")
      .option("state", state, "`on` or `off`; existing objects stay as they are")
      .required()
      .one_of({"on", "off"});
}

}  // namespace covey
