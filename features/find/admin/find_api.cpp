#include "features/find/admin/find_api.h"

#include "base/core/limits.h"
#include "features/find/admin/find_filter.h"
#include "s3gw/ops/request_record.h"
#include "s3gw/ops/text.h"
#include "store/objects/model/refusal.h"

namespace covey {
namespace {

// A call ends after the listing page that exceeds one of these.
constexpr Duration kFindStep = std::chrono::milliseconds(250);
constexpr size_t kFindReplyBytes = kMiB;
constexpr Duration kFindListTimeout = std::chrono::seconds(60);  // it may cross many deleted keys

void append_json_fields(std::string& out, const ListedDetails::Fields& fields) {
  out += '{';
  for (const auto& [name, value] : fields) {
    if (out.back() != '{') out += ',';
    append_json_string(out, name), out += ':', append_json_string(out, value);
  }
  out += '}';
}

// Written directly: the generic JSON writer would cost several times as much as the scan.
void append_found(std::string& out, const ListedObject& object, const ListedDetails& details,
                  const ListedVersion* version) {
  append_json_string(out.append(R"({"key":)"), object.key);
  out.append(R"(,"size":)").append(std::to_string(object.size));
  append_json_string(out.append(R"(,"modified":)"), iso8601_ms(object.modified));
  append_json_string(out.append(R"(,"etag":)"), object.etag);
  append_json_string(out.append(R"(,"storage_class":)"), class_of(object));
  append_json_fields(out.append(R"(,"headers":)"), details.headers);
  append_json_fields(out.append(R"(,"metadata":)"), details.user_metadata);
  append_json_fields(out.append(R"(,"tags":)"), details.tags);
  if (version) {
    append_json_string(out.append(R"(,"version_id":)"), version->version_id);
    out.append(R"(,"latest":)").append(version->latest ? "true" : "false");
    out.append(R"(,"delete_marker":)").append(version->deletion ? "true" : "false");
  }
  out += '}';
}

}  // namespace

class FindApi::Matches {
 public:
  Matches(const api::FindRequest& request, FindFilter filter)
      : page{.next_key = request.after_key, .next_version = request.after_version},
        request_(request),
        filter_(std::move(filter)) {}

  bool needs_rows() const { return filter_.needs_details() || request_.output == "objects"; }
  bool is_full() const { return lines_.size() + page_bytes_ >= kFindReplyBytes; }
  api::RawJson reply() const { return {"[" + api::write_json(page) + lines_ + "\n]"}; }

  Status add(const ListedObject& object, const ListedVersion* version) {
    ++page.scanned;
    if (!filter_.matches(object, version && version->deletion)) return {};
    TRY_STATUS(details_.read(object));
    if (!filter_.matches(details_)) return {};
    ++page.matched;
    if (request_.output == "objects") {
      append_found(lines_.append("\n,"), object, details_, version);
    } else if (request_.output == "sums") {
      if (!version || !version->deletion) add_to_sum(object);
    } else {
      page_bytes_ += page.keys.emplace_back(object.key).size() + kElementBytes;
      if (version) page.version_ids.push_back(version->version_id);
    }
    return {};
  }

  api::FindPage page;

 private:
  static constexpr size_t kElementBytes = 128;  // of memory, without the text

  void add_to_sum(const ListedObject& object) {
    size_t end = request_.prefix.size();
    for (uint64_t level = 0; level < request_.depth; ++level) {
      const size_t slash = object.key.find('/', end);
      if (slash == std::string::npos) break;
      end = slash + 1;
    }
    const std::string_view prefix = std::string_view(object.key).substr(0, end);
    if (page.sums.empty() || page.sums.back().prefix != prefix)
      page.sums.push_back({std::string(prefix)}), page_bytes_ += end + kElementBytes;
    ++page.sums.back().objects, page.sums.back().size += object.size;
  }

  const api::FindRequest& request_;
  const FindFilter filter_;
  ListedDetails details_;
  std::string lines_;
  size_t page_bytes_ = 0;
};

FindApi::FindApi(AdminRegistry& admin, const AdminCore& core, Loop& loop, ObjectStore& store)
    : core_(core), loop_(loop), store_(store) {
  admin.on(api::kFindObjects, &FindApi::find, this);
}

Task<Status> FindApi::scan_objects(BucketRef bucket, std::string prefix, Matches& matches) {
  ListRequest request{.bucket = std::move(bucket),
                      .prefix = std::move(prefix),
                      .after = matches.page.next_key,
                      .with_rows = matches.needs_rows()};
  CO_TRY(const ListResult listed,
         co_await store_.list(std::move(request), core_.clock.after(kFindListTimeout)));
  for (const ListedObject& object : listed.objects) {
    CO_TRY_STATUS(matches.add(object, nullptr));
  }
  matches.page.next_key = listed.truncated ? listed.next : "";
  co_return Status();
}

Task<Status> FindApi::scan_versions(BucketRef bucket, std::string prefix, Matches& matches) {
  ListVersionsRequest request{.bucket = std::move(bucket),
                              .prefix = std::move(prefix),
                              .key_marker = matches.page.next_key,
                              .version_marker = matches.page.next_version,
                              .with_rows = matches.needs_rows()};
  CO_TRY(const ListVersionsResult listed,
         co_await store_.list_versions(std::move(request), core_.clock.after(kFindListTimeout)));
  for (const ListedVersion& version : listed.versions) {
    CO_TRY_STATUS(matches.add(version.object, &version));
  }
  matches.page.next_key = listed.truncated ? listed.next_key : "";
  matches.page.next_version = listed.next_version;
  co_return Status();
}

Task<Result<api::RawJson>> FindApi::find(api::FindRequest request) {
  if (std::max(request.prefix.size(), request.after_key.size()) > kObjectKeyBytesMax)
    co_return fail(ErrorCode::kInvalid, "a prefix or key must not exceed 1024 bytes");
  const std::string& output = request.output;
  if (!output.empty() && output != "keys" && output != "objects" && output != "sums")
    co_return fail(ErrorCode::kInvalid, "output must be keys, objects or sums");
  CO_TRY(FindFilter filter, FindFilter::of(request));
  const Result<BucketRef> bucket = co_await core_.buckets.find(request.bucket, core_.soon());
  if (!bucket) co_return std::unexpected(of_bucket(request.bucket, bucket.error()));
  if ((*bucket)->import.closed) co_return closed_for_import(**bucket);
  Matches matches(request, std::move(filter));
  const auto scan = request.versions ? &FindApi::scan_versions : &FindApi::scan_objects;
  const TimePoint until = core_.clock.after(kFindStep);
  do {
    const Status scanned = co_await (this->*scan)(*bucket, request.prefix, matches);
    if (!scanned) co_return std::unexpected(of_bucket(request.bucket, scanned.error()));
    co_await loop_.yield();
  } while (!matches.page.next_key.empty() && !matches.is_full() && core_.clock.now() < until);
  co_return matches.reply();
}

}  // namespace covey
