#include "store/objects/tables/find_version.h"

#include "base/async/together.h"
#include "store/objects/tables/keys.h"

namespace covey {
namespace {

Result<std::optional<FoundVersion>> found_version(ReadResult read) {
  std::optional<FoundVersion> found;
  if (!read.row) return found;
  if (!found.emplace().row.ParseFromString(*read.row))
    return fail(ErrorCode::kCorrupt, "cannot decode object metadata");
  found->inline_body = std::move(read.attachment);
  return found;
}

bool is_past(const std::optional<FoundVersion>& found, const rows::HeadRow& head,
             const rows::VersionMessage& target) {
  return found && is(found->row, target) && counts(found->row, head);
}

}  // namespace

Task<Result<FoundVersion>> find_version(const ReadRow& read, RegisterKey head,
                                        rows::VersionMessage target, bool with_inline) {
  const auto no_such_version = fail(ErrorCode::kNoSuchVersion, "no such version");
  RegisterKey past{TableId::kVersions, head.partition, version_key(head.key, target.order())};
  std::optional<FoundVersion> newest, older;
  if (target.null()) {
    CO_TRY(ReadResult row, co_await read(head, with_inline));
    CO_TRY(newest, found_version(std::move(row)));
  } else {
    auto of_head = read(head, with_inline);
    auto of_past = read(past, with_inline);
    CO_TRY(auto both, co_await together(std::move(of_head), std::move(of_past)));
    CO_TRY(newest, found_version(std::move(both.first)));
    CO_TRY(older, found_version(std::move(both.second)));
  }
  if (!newest) co_return no_such_version;
  const rows::HeadRow& top = newest->row;
  if (target.null()) {
    if (is_null(top)) co_return std::move(*newest);
    if (!top.has_null()) co_return no_such_version;
    target = top.null();
    past.key = version_key(head.key, target.order());
  } else if (is(top, target) && !is_null(top)) {
    co_return std::move(*newest);
  } else if (target.order() >= top.order()) {
    co_return no_such_version;
  }
  // It may have been the head when it was looked for among the past ones.
  if (!is_past(older, top, target)) {
    CO_TRY(ReadResult row, co_await read(std::move(past), with_inline));
    CO_TRY(older, found_version(std::move(row)));
  }
  if (!is_past(older, top, target)) co_return no_such_version;
  co_return std::move(*older);
}

}  // namespace covey
