#include "store/objects/tables/change_rows.h"

#include <algorithm>

#include "store/objects/tables/keys.h"
#include "store/objects/tables/tables.h"
#include "store/objects/versions/version_name.h"

namespace covey {
namespace {

constexpr size_t kThingTailBytes = sizeof(uint64_t) + VersionId::kSize + 1;

struct NamedChange {
  Aspect aspect;
  rows::ChangeRow::Name name;
};

rows::ChangeRow::Name name_of_put(const rows::HeadRow& version, Cause cause) {
  if (version.deletion() && cause == Cause::kLifecycle) return rows::ChangeRow::EXPIRE_MARKER;
  if (cause == Cause::kCopy) return rows::ChangeRow::COPY;
  if (cause == Cause::kForm) return rows::ChangeRow::POST;
  return name_of_making(version);
}

std::optional<NamedChange> name_merge(Aspect aspect, const rows::HeadRow& version) {
  using Row = rows::ChangeRow;
  switch (aspect) {
    case Aspect::kTags:
      return {{aspect, version.tags().empty() ? Row::TAGS_DELETE : Row::TAGS_PUT}};
    case Aspect::kAcl: return {{aspect, Row::ACL}};
    case Aspect::kRetention: return {{aspect, Row::RETENTION}};
    case Aspect::kLegalHold: return {{aspect, Row::LEGAL_HOLD}};
    // Links take it for a change of details, which brings no removed version back. In order 0 it
    // shares its row with a removal that was outweighed, and that has to bring the version back.
    case Aspect::kLink: return {{aspect, version.order() == 0 ? Row::SETTLED : Row::RETENTION}};
    default: return std::nullopt;
  }
}

// nullopt: no subscriber sees a difference.
std::optional<NamedChange> name_change(const rows::HeadMutation& want,
                                       const rows::HeadRow& version) {
  using Row = rows::ChangeRow;
  const auto cause = static_cast<Cause>(want.cause());
  switch (want.kind()) {
    case rows::HeadMutation::ARRIVE:
    case rows::HeadMutation::PUT: return {{Aspect::kObject, name_of_put(version, cause)}};
    case rows::HeadMutation::MERGE: return name_merge(static_cast<Aspect>(want.aspect()), version);
    case rows::HeadMutation::BURY:
      if (version.version().empty()) return {{Aspect::kLink, Row::SETTLED}};
      [[fallthrough]];
    case rows::HeadMutation::DELETE:
    case rows::HeadMutation::REMOVE:
      // Order 0 is one thing, whichever version has it.
      return {{version.order() == 0 ? Aspect::kObject : Aspect::kRemoval,
               cause == Cause::kLifecycle ? Row::EXPIRE : Row::DELETE}};
    case rows::HeadMutation::TAGS:
      return {{Aspect::kTags, want.tags().empty() ? Row::TAGS_DELETE : Row::TAGS_PUT}};
    case rows::HeadMutation::ACL: return {{Aspect::kAcl, Row::ACL}};
    case rows::HeadMutation::RETENTION: return {{Aspect::kRetention, Row::RETENTION}};
    case rows::HeadMutation::HOLD: return {{Aspect::kLegalHold, Row::LEGAL_HOLD}};
    case rows::HeadMutation::STORAGE_CLASS: return {{Aspect::kStorageClass, Row::TRANSITION}};
    default: return std::nullopt;
  }
}

}  // namespace

std::string change_key(const Thing& thing) {
  std::string key;
  key.reserve(thing.head.size() + kThingTailBytes);
  Writer w(key);
  w.raw(thing.head), w.u64_be(thing.order), w.raw(thing.version.view());
  w.u8(static_cast<uint8_t>(thing.aspect));
  return key;
}

std::optional<Thing> thing_of(std::string_view change_key) {
  if (change_key.size() < kShardPrefixBytes + kThingTailBytes) return std::nullopt;
  Reader r(change_key);
  Thing thing;
  thing.head = r.raw(change_key.size() - kThingTailBytes);
  thing.order = r.u64_be();
  thing.version = VersionId::from_bytes(r.raw(VersionId::kSize)).value_or(VersionId{});
  thing.aspect = static_cast<Aspect>(r.u8());
  return thing;
}

Thing whatever_name(Thing thing) {
  if (thing.order == 0) thing.version = {};
  if (thing.aspect == Aspect::kTagsRemoval) thing.aspect = Aspect::kTags;
  return thing;
}

void describe_version(const rows::HeadRow& version, rows::ChangeRow& change) {
  change.set_version(id_of(version));
  change.set_order(version.order());
  change.set_old_id(version.old_id());
  change.set_null_version(version.null_version());
  change.set_size(version.size());
  change.set_etag(version.etag());
  change.set_storage_class(version.storage_class());
  const auto type = version.headers().find("content-type");
  change.set_content_type(type == version.headers().end() ? std::string() : type->second);
  auto& metadata = *change.mutable_metadata();
  metadata.Clear();
  for (const auto& [name, value] : version.user_metadata()) {
    rows::ChangeRow::Metadata& one = *metadata.Add();
    one.set_name(name), one.set_value(value);
  }
  std::sort(metadata.pointer_begin(), metadata.pointer_end(),
            [](const auto* a, const auto* b) { return a->name() < b->name(); });
}

rows::ChangeRow::Name name_of_making(const rows::HeadRow& version) {
  if (version.deletion()) return rows::ChangeRow::DELETE_MARKER;
  return version.parts() > 0 ? rows::ChangeRow::COMPLETE : rows::ChangeRow::PUT;
}

std::optional<RegisterTable::Write::Companion> HeadTable::change_of(std::string_view key,
                                                                    const Mutation& mutation,
                                                                    const Write& write,
                                                                    const Rank& rank,
                                                                    WallTime now) const {
  // The write was made from this body, so all of this decodes.
  rows::HeadMutation want;
  want.ParseFromArray(mutation.body.data() + 1, static_cast<int>(mutation.body.size() - 1));
  rows::HeadRow version;
  version.ParseFromString(want.kind() == rows::HeadMutation::PUT ? write.row : write.reply);
  const std::optional<NamedChange> named = name_change(want, version);
  if (!named) return std::nullopt;
  rows::ChangeRow change;
  change.set_name(named->name);
  change.set_sequencer(sortable(rank));
  change.set_time_ms(now.ms);
  change.set_versioned(mutation.body[0] == kVersioned);
  if (!want.origin().empty()) change.mutable_origin()->ParseFromString(want.origin());
  describe_version(version, change);
  Thing thing{std::string(key), version.order(), {}, named->aspect};
  if (thing.order > 0) thing.version = VersionId::from_bytes(id_of(version)).value_or(VersionId{});
  // Releases with one row for all names ignore `version` in order 0, so they read these rows, too.
  if (thing.order == 0 && thing.aspect == Aspect::kObject)
    thing.version.bytes[0] = static_cast<uint8_t>(named->name);
  if (named->name == rows::ChangeRow::TAGS_DELETE) thing.aspect = Aspect::kTagsRemoval;
  return Write::Companion{TableId::kChanges, change_key(thing), change.SerializeAsString()};
}

std::optional<RegisterTable::Write::Companion> HeadTable::change_of_settled(std::string_view key,
                                                                            const Rank& rank,
                                                                            WallTime now) const {
  rows::ChangeRow change;
  change.set_name(rows::ChangeRow::SETTLED), change.set_order(kEveryOrder);
  change.set_sequencer(sortable(rank)), change.set_time_ms(now.ms);
  return Write::Companion{TableId::kChanges,
                          change_key({std::string(key), kEveryOrder, {}, Aspect::kLink}),
                          change.SerializeAsString()};
}

bool VersionTable::is_described_by(std::string_view key, std::string_view change_key) const {
  const std::optional<Thing> thing = thing_of(change_key);
  return thing && version_key(thing->head, thing->order) == key;
}

}  // namespace covey
