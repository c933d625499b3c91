#include "console/zip_downloads.h"

#include <fmt/format.h>
#include <sodium.h>

#include <deque>

#include "admin/reply.h"
#include "base/core/ids.h"
#include "console/zip_format.h"
#include "s3gw/auth/auth.h"
#include "s3gw/ops/text.h"

namespace covey {
namespace {

constexpr size_t kZipNameBytesMax = 1024, kZipTargetBytesMax = 16 * kKiB;
constexpr int kZipAttempts = 5;  // for each file, while the gateway answers 503
constexpr Duration kZipRetryAfter = std::chrono::seconds(1);
constexpr Duration kZipFetchWithin = std::chrono::seconds(30);
constexpr char kZipAsked[] = "zip ";  // on PeerService::kAdmin, before the ticket
constexpr char kZipEnded[] = "this download has expired; select the files again";
static_assert(kZipListBytesMax <= kBlockBytesMax);

struct ZipLine {
  std::string name;
  std::string_view target;
};

Result<ZipLine> take_line(std::string_view& list) {
  const std::string_view line = take_item(list, '\n');
  const size_t space = line.find(" /");
  auto name = percent_decode(line.substr(0, space));
  if (space == std::string_view::npos || !name || name->size() > kZipNameBytesMax ||
      line.size() > kZipTargetBytesMax || has_control(line))
    return fail(ErrorCode::kInvalid, "each line must contain a name, a space and an object path");
  return ZipLine{std::move(*name), line.substr(space + 1)};
}

std::optional<WallTime> modified_at(const HttpResponse& object) {
  for (const auto& [name, value] : object.headers)
    if (name == "Last-Modified") return parse_date(value);
  return std::nullopt;
}

class NoBody final : public HttpBody {
 public:
  Task<Result<Blob>> next(size_t) override { co_return Blob(); }
};

class ZipStream final : public HttpStream {
 public:
  ZipStream(Clock& clock, HttpHandler& s3, const HttpRequest& download, ZipDownloads::Slot slot,
            std::string list)
      : clock_(clock),
        s3_(s3),
        download_(download),
        slot_(std::move(slot)),
        list_(std::move(list)) {}
  ~ZipStream() override { end_request(false); }

  Task<Result<Blob>> next() override {
    while (ready_.empty() && !ended_) {
      if (object_.stream) {
        CO_TRY(Blob piece, co_await object_.stream->next());
        if (piece.empty())
          end_file();
        else
          add(std::move(piece));
      } else if (!rest_.empty()) {
        CO_TRY_STATUS(co_await begin_file());
      } else {
        end_archive();
      }
    }
    if (ready_.empty()) co_return Blob();
    Blob piece = std::move(ready_.front());
    ready_.pop_front();
    co_return piece;
  }

 private:
  // Conditions of policies see the address and the headers of the browser that downloads.
  Task<void> get(std::string_view target) {
    end_request(true);
    request_ = download_;
    std::erase_if(request_.headers,
                  [](const auto& one) { return one.first != "host" && one.first != "user-agent"; });
    request_.target = target;
    request_.body = &no_body_;
    report_.transfer.began = clock_.now();
    object_ = co_await s3_.handle(request_);
    report_.transfer.first_byte = clock_.now();
    report_.transfer.status = object_.status;
    report_.tell(std::move(object_.report), object_.counter);
  }

  void end_request(bool complete) {
    report_.done(complete, 0);
    report_ = AnswerReport();
    object_ = HttpResponse();
  }

  // A file that is gone or forbidden is named in the archive. A failure breaks the download off.
  Task<Status> begin_file() {
    CO_TRY(const ZipLine line, take_line(rest_));
    co_await get(line.target);
    for (int attempt = 1; attempt < kZipAttempts && object_.status == 503; ++attempt) {
      co_await clock_.sleep(kZipRetryAfter);
      co_await get(line.target);
    }
    if (object_.status >= 500) co_return fail(ErrorCode::kUnavailable, "cannot read an object");
    const std::optional<WallTime> modified = modified_at(object_);
    if (object_.status != 200 || !modified) {
      missing_ += fmt::format("{} {}\n", object_.status, line.name);
      end_request(true);
      co_await clock_.sleep(Duration::zero());  // thousands of refusals must not hold up the loop
      co_return Status();
    }
    const uint64_t size =
        object_.stream ? static_cast<uint64_t>(object_.content_length) : object_.body.size();
    ready_.push_back(Blob::own(zip_.begin_file(line.name, size, *modified)));
    if (!object_.body.empty()) add(std::move(object_.body));
    if (!object_.stream) end_file();
    co_return Status();
  }

  void add(Blob piece) {
    zip_.add(piece.view());
    report_.transfer.bytes_out += piece.size();
    ready_.push_back(std::move(piece));
  }

  void end_file() {
    ready_.push_back(Blob::own(zip_.end_file()));
    end_request(true);
  }

  void end_archive() {
    if (!missing_.empty()) {
      missing_.insert(
          0, "The following files could not be read (403: access denied, 404: not found).\n\n");
      ready_.push_back(
          Blob::own(zip_.begin_file("MISSING.txt", missing_.size(), clock_.wall_now())));
      add(Blob::own(std::move(missing_)));
      end_file();
    }
    ready_.push_back(Blob::own(zip_.end_archive()));
    ended_ = true;
  }

  Clock& clock_;
  HttpHandler& s3_;
  const HttpRequest& download_;
  const ZipDownloads::Slot slot_;
  const std::string list_;
  std::string_view rest_ = list_;
  ZipFormat zip_;
  std::deque<Blob> ready_;  // of one file at most
  std::string missing_;
  bool ended_ = false;
  // The file under way.
  NoBody no_body_;
  HttpRequest request_;
  HttpResponse object_;
  AnswerReport report_;
};

}  // namespace

ZipDownloads::ZipDownloads(Clock& clock, HttpHandler& s3, Admin& admin, Peers& peers)
    : clock_(clock), s3_(s3), view_(admin.view()), peers_(peers) {
  admin.registry().questions.emplace(kZipAsked, [this](const std::string& ticket) {
    return peer_answer(kZipAsked, take(ticket).value_or(Prepared()).list);
  });
}

void ZipDownloads::drop_expired() {
  std::erase_if(prepared_, [this](const auto& one) { return one.second.expires < clock_.now(); });
}

Result<ZipDownloads::Slot> ZipDownloads::admit() {
  drop_expired();
  if (static_cast<size_t>(slots_.use_count()) <= kZipsMax) return Slot(slots_);
  return fail(
      ErrorCode::kOverloaded,
      fmt::format("this node is already creating {} zip files; wait for one to finish", kZipsMax));
}

Result<std::string> ZipDownloads::prepare(Slot slot, std::string list) {
  size_t files = 0;
  for (std::string_view rest = list; !rest.empty() && files <= kZipFilesMax; ++files) {
    TRY_STATUS(take_line(rest));
  }
  if (files == 0 || files > kZipFilesMax)
    return fail(ErrorCode::kInvalid,
                fmt::format("a zip file must contain between 1 and {} files", kZipFilesMax));
  std::string random(16, '\0');
  randombytes_buf(random.data(), random.size());
  std::string ticket = peers_.self().hex() + "-" + hex_encode(random);
  prepared_[ticket] = {std::move(slot), std::move(list), clock_.after(kZipTicketLasts)};
  return ticket;
}

Result<ZipDownloads::Prepared> ZipDownloads::take(const std::string& ticket) {
  drop_expired();
  auto found = prepared_.extract(ticket);
  if (!found) return fail(ErrorCode::kNotFound, kZipEnded);
  return std::move(found.mapped());
}

Task<Result<ZipDownloads::Prepared>> ZipDownloads::fetch(std::string ticket) {
  const auto issuer = NodeId::from_hex(ticket.substr(0, ticket.find('-')));
  if (!issuer || *issuer == peers_.self() ||
      std::ranges::count(view_.gossip(), *issuer, &NodeView::id) == 0)
    co_return take(ticket);
  CO_TRY(Slot slot, admit());
  PeerMessage question;
  question.head = kZipAsked + ticket, question.body_back = true;
  const auto answer = co_await peers_.call(*issuer, PeerService::kAdmin, std::move(question),
                                           clock_.after(kZipFetchWithin));
  if (!answer)
    co_return fail(
        ErrorCode::kUnavailable,
        "the node that prepared this download is not responding; select the files again");
  if (answer->head != kZipAsked || answer->body.empty())
    co_return fail(ErrorCode::kNotFound, kZipEnded);
  co_return Prepared{std::move(slot), std::string(answer->body.view()), {}};
}

Task<HttpResponse> ZipDownloads::download(const HttpRequest& request, std::string ticket) {
  Result<Prepared> found = co_await fetch(std::move(ticket));
  if (!found) co_return error_reply(found.error());
  HttpResponse response;
  response.set("Content-Type", "application/zip");
  response.set("Content-Disposition", "attachment");
  response.stream = std::make_unique<ZipStream>(clock_, s3_, request, std::move(found->slot),
                                                std::move(found->list));
  co_return response;
}

}  // namespace covey
