#include "store/objects/imported/body_fetcher.h"

#include <numeric>

#include "base/core/limits.h"
#include "store/objects/bodies/reader_source.h"
#include "store/objects/encryption/object_encryption.h"
#include "store/objects/imported/imported_versions.h"

namespace covey {
namespace {

// Each step has its own limit, and a stream ends when it stalls.
constexpr Duration kFetchWithin = std::chrono::hours(24 * 7);

bool is_md5(const std::string& etag) { return hex_decode(etag).value_or("").size() == 16; }

std::unexpected<Error> never_the_same() {
  return fail(ErrorCode::kBadDigest,
              "the object's data does not match its ETag, and the source store returns different "
              "data on each read");
}

std::unexpected<Error> left_far() {
  return fail(ErrorCode::kPreconditionFailed, "the object's data does not match its ETag");
}

// Whether the version has an MD5 or a checksum of its whole body, and the body fits neither.
bool contradicts(const rows::HeadRow& far, const BodyDigests& read) {
  const bool has_md5 = is_md5(far.etag()) && !far.far_encrypted();
  const bool has_checksum = !read.checksum.algorithm.empty();
  if (hex_encode(read.md5) == far.etag()) return false;
  return has_checksum ? read.checksum.value != far.checksum().value() : has_md5;
}

// The parts with their ETags. Only a part that is one piece has a known one.
std::vector<rows::ManifestPart> parts_of_pieces(const std::vector<uint64_t>& sizes,
                                                const std::vector<Piece>& pieces,
                                                const std::map<uint32_t, std::string>& etags,
                                                int64_t modified_ms) {
  std::vector<rows::ManifestPart> parts(sizes.size());
  for (size_t i = 0; i < sizes.size(); ++i) {
    parts[i].set_number(static_cast<uint32_t>(i + 1)), parts[i].set_size(sizes[i]);
    parts[i].set_modified_ms(modified_ms);
    if (sizes[i] == 0) parts[i].set_etag(hex_encode(digest(DigestKind::kMd5, "")));
  }
  for (const auto& [number, etag] : etags) {
    if (number > pieces.size()) continue;
    const Piece& piece = pieces[number - 1];
    if (piece.bytes == sizes[piece.part]) parts[piece.part].set_etag(etag);
  }
  return parts;
}

// Whether the ETag of a multipart object says that these are not its parts.
bool contradicts(const std::string& etag, const std::vector<rows::ManifestPart>& parts) {
  std::string md5s;
  for (const rows::ManifestPart& part : parts) {
    if (!is_md5(part.etag())) return false;
    md5s += hex_decode(part.etag()).value_or("");
  }
  return !parts.empty() && !etag.starts_with(hex_encode(digest(DigestKind::kMd5, md5s)));
}

}  // namespace

Task<Result<std::vector<uint64_t>>> far_part_sizes(OldStore& old, OldName name,
                                                   const rows::HeadRow& far) {
  std::vector<uint64_t> sizes;
  if (far.parts() == 1) sizes.push_back(far.size());
  if (far.parts() <= 1) co_return sizes;
  CO_TRY(sizes, co_await old.part_sizes(std::move(name), far.parts()));
  const bool fit = sizes.size() == far.parts() &&
                   std::accumulate(sizes.begin(), sizes.end(), uint64_t{0}) == far.size();
  if (!fit) sizes.clear();
  co_return sizes;
}

TimePoint BodyFetcher::deadline() const { return runtime_.clock.after(kFetchWithin); }

Task<Result<Fetched>> BodyFetcher::fetch(Order order) {
  CO_TRY(std::vector<uint64_t> sizes,
         co_await far_part_sizes(*order.old, old_name(*order.at, order.key, order.far), order.far));
  if (sizes.empty()) order.far.clear_parts();
  if (sizes.empty() && order.far.size() <= kPutBytesMax) co_return co_await fetch_whole(order);
  co_return co_await fetch_pieces(order, std::move(sizes));
}

Task<Result<std::unique_ptr<BodyReader>>> BodyFetcher::stream(const Order& order, Piece piece) {
  CO_TRY(std::unique_ptr<BodyReader> reader,
         co_await order.old->open(old_name(*order.at, order.key, order.far), piece.first,
                                  piece.bytes));
  if (order.filter) reader = order.filter(std::move(reader));
  co_return reader;
}

Task<Result<std::string>> BodyFetcher::read_again(const Order& order, Piece piece) {
  CO_TRY(std::unique_ptr<BodyReader> reader, co_await stream(order, piece));
  ReaderSource source(std::move(reader), piece.bytes, "", runtime_.cpu);
  CO_TRY(BodyDigests digests, co_await source.read_to_end());
  co_return std::move(digests.etag);
}

Task<Result<Fetched>> BodyFetcher::fetch_whole(Order& order) {
  const Piece all{0, 0, order.far.size()};
  const VersionId data = runtime_.rng.id<VersionId>();
  const Encryption encryption = from_message(order.far.encryption());
  CO_TRY(std::unique_ptr<BodyReader> reader, co_await stream(order, all));
  const rows::ChecksumValue& checksum = order.far.checksum();
  ReaderSource source(std::move(reader), all.bytes,
                      checksum.composite() ? "" : checksum.algorithm(), runtime_.cpu);
  CO_TRY(StoredBody stored, co_await bodies_.store(order.at, order.key, data, 0,
                                                   sealed_by(encryption, {}), source, deadline()));
  const std::string md5 = hex_encode(stored.digests.md5);
  const bool doubt = contradicts(order.far, stored.digests);
  if (doubt) {
    CO_TRY(const std::string again, co_await read_again(order, all));
    if (again != md5) co_return never_the_same();
    if (!order.keep_unproven) co_return left_far();
  }
  rows::HeadRow body;
  body.set_version(std::string(data.view()));
  if (order.far.has_encryption()) *body.mutable_encryption() = order.far.encryption();
  std::vector<Attachment> attachments = name_body(std::move(stored), data, body);
  CO_TRY_STATUS(co_await heads_.write_fetched(order.at, order.key, order.far, std::move(body),
                                              std::move(attachments), deadline()));
  co_return doubt ? Fetched::kUnproven : Fetched::kGood;
}

Task<Result<std::string>> BodyFetcher::put_piece(Order& order, UploadId id, uint32_t number,
                                                 Piece piece) {
  CO_TRY(std::unique_ptr<BodyReader> reader, co_await stream(order, piece));
  ReaderSource source(std::move(reader), piece.bytes, "", runtime_.cpu);
  co_return co_await transfers_.put_piece(order.at, order.key, id, number, source, deadline());
}

Task<Result<Fetched>> BodyFetcher::fetch_pieces(Order& order, std::vector<uint64_t> sizes) {
  Transfers::Ending ending{order.key, {}, order.far, {}, sizes.empty() ? kGiB : kPutBytesMax};
  const std::vector<uint64_t> whole(1, order.far.size());
  CO_TRY(const std::vector<Piece> pieces,
         cut_pieces(sizes.empty() ? whole : sizes, ending.piece_bytes));
  CO_TRY(Transfers::Begun begun,
         co_await transfers_.begin(order.at, order.key, order.far, ending.piece_bytes, deadline()));
  ending.id = begun.id;
  for (uint32_t number = 1; number <= pieces.size(); ++number) {
    if (begun.pieces.contains(number)) continue;
    CO_TRY(begun.pieces[number], co_await put_piece(order, begun.id, number, pieces[number - 1]));
  }
  auto name_parts = [&] {
    if (!sizes.empty())
      ending.parts = parts_of_pieces(sizes, pieces, begun.pieces, order.far.modified_ms());
    // Under SSE-KMS the ETags of the pieces are no MD5.
    return contradicts(order.far.etag(), ending.parts) && !order.far.far_encrypted() &&
           !hides_etag(from_message(order.far.encryption()));
  };
  const bool doubt = name_parts();
  bool changed = false;
  // A piece that was damaged on its way is replaced. Else every later try would find it again.
  for (uint32_t number = 1; doubt && number <= pieces.size(); ++number) {
    CO_TRY(const std::string again, co_await read_again(order, pieces[number - 1]));
    if (again == begun.pieces[number]) continue;
    changed = true;
    CO_TRY(begun.pieces[number], co_await put_piece(order, begun.id, number, pieces[number - 1]));
  }
  const bool unproven = doubt && name_parts();
  if (unproven && changed) co_return never_the_same();
  if (unproven && !order.keep_unproven) co_return left_far();
  CO_TRY_STATUS(co_await transfers_.finish(order.at, std::move(ending), deadline()));
  co_return unproven ? Fetched::kUnproven : Fetched::kGood;
}

}  // namespace covey
