#include "box/join_box.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>

#include "box/metadata_place.h"
#include "box/offline.h"
#include "box/rebirth.h"
#include "cluster/layout/layout_store.h"
#include "peer/identity/secrets.h"
#include "store/meta/keyspace.h"
#include "store/meta/open_kv.h"
#include "store/register/entry.h"

namespace covey {
namespace {

constexpr size_t kPartitionBytes = 2;  // of a register's key, behind the table
constexpr size_t kBucketsToldMax = 100;

// Deleted ones leave a row behind for a while.
Result<std::vector<std::string>> buckets_in(Kv& kv) {
  std::vector<std::string> names;
  auto rows = kv.scan(table_begin(TableId::kBuckets), table_end(TableId::kBuckets));
  for (; rows->valid() && names.size() < kBucketsToldMax; rows->next()) {
    TRY(EntryView entry, view_entry(rows->value()));
    if (!entry.tombstone) names.emplace_back(rows->key().substr(1 + kPartitionBytes));
  }
  TRY_STATUS(rows->status());
  return names;
}

Task<Result<Box>> stopped_box(Runtime runtime, const Config& config) {
  CO_TRY_STATUS(metadata_not_lost(config));
  Box box;
  if (!std::filesystem::exists(config.meta_dir + "/meta.mdb")) co_return box;
  CO_TRY(NodeIdentity identity, load_or_create_identity(config.identity_file()));
  KvOptions options = kv_options(config);
  options.may_archive = [] { return false; };
  CO_TRY(std::unique_ptr<Kv> kv, co_await open_local_kv(std::move(options), runtime));
  Result<Box> found = box_of(identity.id, *kv);
  co_await kv->close();
  co_return found;
}

Task<Status> look(Runtime runtime, const Config& config, Box& out) {
  CO_TRY(out, co_await stopped_box(runtime, config));
  co_return Status();
}

Status take_settings(const Config& config, const Joining& joining) {
  std::vector<SettingValue> values = joining.role.values();
  for (const auto& [name, text] :
       {std::pair("name", &joining.name), std::pair("zone", &joining.zone)})
    if (!text->empty()) values.emplace_back(name, toml_text(*text));
  if (!joining.advertise.empty())
    values.emplace_back("advertise", toml_text_or_list(joining.advertise));
  values.emplace_back("seeds", toml_list(joining.seeds));
  TRY(const std::string own, read_settings(config.file));
  std::ranges::move(unset_in(own, read_inherited_settings(joining.settings)),
                    std::back_inserter(values));
  return change_settings(config.file, values);
}

}  // namespace

Result<Box> box_of(const NodeId& node, Kv& kv) {
  Box box;
  box.node = node;
  TRY(std::optional<LayoutState> layout, load_layout(kv));
  if (!layout) return box;
  box.cluster = layout->cluster;
  box.alone = layout->has_only(node);
  for (const Member& member : layout->current.members)
    if (member.id != node) box.others.push_back(member.name);
  std::sort(box.others.begin(), box.others.end());
  TRY(box.buckets, buckets_in(kv));
  return box;
}

Status refuse_renamed_clone(const Config& config, const NodeId& node, Kv& kv) {
  // A single node gets seeds and a new name when it becomes the first disk of a set.
  if (config.seeds.empty() || config.is_disk_of_set) return {};
  TRY(const std::optional<LayoutState> layout, load_layout(kv));
  if (!layout || !layout->has_only(node) || !layout->departed.empty() || !layout->lost.empty())
    return {};
  const std::string& stored_name = layout->current.members.front().name;
  if (stored_name == config.name) return {};
  return fail(
      ErrorCode::kConflict,
      fmt::format("{0} belongs to {1}, the only node in its cluster, but this node is named {2} "
                  "and has `seeds` set. If this is a clone of {1}, run `covey invite` on {1} and "
                  "`covey join TOKEN` on this node. To rename {1} instead, run it without `seeds` "
                  "until `covey layout show` lists the new name",
                  config.meta_dir, stored_name, config.name),
      kRenamedClone);
}

// In this order: after a crash at any point the same command can be given again.
Task<Status> join_box(Runtime runtime, Config config, Joining joining) {
  CO_TRY(Box box, co_await stopped_box(runtime, config));
  CO_TRY(JoinWay way, way_to_join(box, joining.cluster));
  if (way == JoinWay::kDiscard && !joining.accepted)
    co_return fail(ErrorCode::kDenied,
                   "this node already has its own cluster; use --yes to discard that cluster");
  CO_TRY_STATUS(take_settings(config, joining));
  // A command may not have the key of that file: then the node seals it when it starts.
  const SecretRing secrets(joining.secret);
  Status kept = replace_secrets(config.secrets(), secrets);
  if (!kept) kept = replace_secrets(config.secret_file, secrets);
  CO_TRY_STATUS(std::move(kept));
  if (way != JoinWay::kDiscard) co_return Status();
  Rebirth rebirth;
  rebirth.why = "it joined a different cluster", rebirth.discard = true;
  for (const std::string& seed : joining.seeds)
    if (auto address = parse_listen(seed)) rebirth.seeds.push_back(*address);
  co_return plan_rebirth(config, rebirth);
}

Result<Box> look_at_stopped_box(const Config& config) {
  Box box;
  TRY_STATUS(offline(config, "error", [&](Runtime runtime) { return look(runtime, config, box); }));
  return box;
}

Status join_stopped_box(const Config& config, const Joining& joining) {
  return offline(config, "error",
                 [&](Runtime runtime) { return join_box(runtime, config, joining); });
}

}  // namespace covey
