// Redis streams: one XADD for each message. hiredis writes the commands and reads the replies. The
// connection is a TargetWire, because Debian 12's hiredis has no TLS.
#include <hiredis/hiredis.h>

#include <vector>

#include "base/core/check.h"
#include "features/events/targets/kind.h"
#include "features/events/targets/wire.h"

namespace covey {
namespace {

constexpr size_t kDatabaseDigitsMax = 5;
constexpr uint64_t kStreamLengthMax = 1'000'000'000'000;
constexpr size_t kRedisReplyBytesMax = 64 << 10;

void append_command(std::string& to, const std::vector<std::string_view>& words) {
  std::vector<const char*> starts;
  std::vector<size_t> sizes;
  for (const std::string_view word : words) {
    starts.push_back(word.data());
    sizes.push_back(word.size());
  }
  char* command = nullptr;
  const auto size =
      redisFormatCommandArgv(&command, int(words.size()), starts.data(), sizes.data());
  CHECK(size > 0);
  to.append(command, size_t(size));
  redisFreeCommand(command);
}

class RedisConnection final : public TargetConnection {
 public:
  RedisConnection(const rows::TargetRow& target, std::unique_ptr<TargetWire> wire)
      : target_(target), wire_(std::move(wire)), reader_(redisReaderCreate(), redisReaderFree) {
    CHECK(reader_ != nullptr);
    // No reply to these commands is an array, and hiredis would allocate whatever size one claims.
    makers_ = *reader_->fn;
    makers_.createArray = [](const redisReadTask*, auto) -> void* { return nullptr; };
    reader_->fn = &makers_;
  }

  Status log_in(const std::string& database, const SendDeadline& deadline) {
    const std::string &user = target_.user(), &password = target_.password();
    if (!user.empty() || !password.empty()) {
      const Status known = user.empty() ? ask({"AUTH", password}, deadline)
                                        : ask({"AUTH", user, password}, deadline);
      // The rest of the reply may repeat a part of the password.
      if (known.is(ErrorCode::kDenied))
        return fail(ErrorCode::kDenied, "the server rejected the user name or password");
      TRY_STATUS(known);
    }
    return database.empty() ? Status() : ask({"SELECT", database}, deadline);
  }

  Status send(std::span<TargetMessage> messages, const SendDeadline& deadline) override {
    const std::string length = std::to_string(target_.max_length());
    std::string commands;
    for (const TargetMessage& message : messages) {
      std::vector<std::string_view> words{"XADD", target_.topic()};
      if (target_.max_length() != 0) words.insert(words.end(), {"MAXLEN", "~", length});
      words.insert(words.end(), {"*", "id", message.id, "key", message.key, "event", message.body});
      append_command(commands, words);
    }
    TRY_STATUS(wire_->write(commands, deadline));
    // Every error of XADD is about the server or the stream. It ends the connection, since the
    // name may lead to another server after a failover.
    for (TargetMessage& message : messages) {
      TRY_STATUS(read_reply(REDIS_REPLY_STRING, deadline));
      message.outcome = {SendOutcome::Kind::kTaken, ""};
    }
    return {};
  }

 private:
  Status ask(const std::vector<std::string_view>& words, const SendDeadline& deadline) {
    std::string command;
    append_command(command, words);
    TRY_STATUS(wire_->write(command, deadline));
    return read_reply(REDIS_REPLY_STATUS, deadline);
  }

  // Errors: kDenied if the reply is an error.
  Status read_reply(int wanted_type, const SendDeadline& deadline) {
    char buffer[4096];
    for (size_t total = 0; total <= kRedisReplyBytesMax;) {
      void* made = nullptr;
      if (redisReaderGetReply(reader_.get(), &made) != REDIS_OK) break;
      if (made) {
        const std::unique_ptr<void, void (*)(void*)> owner(made, freeReplyObject);
        const auto& reply = *static_cast<redisReply*>(made);
        if (reply.type == wanted_type) return {};
        if (reply.type != REDIS_REPLY_ERROR) break;
        return fail(ErrorCode::kDenied,
                    "the server returned an error: " + std::string(reply.str, reply.len));
      }
      TRY(const size_t got, wire_->read(buffer, deadline));
      redisReaderFeed(reader_.get(), buffer, got);
      total += got;
    }
    return fail(ErrorCode::kInvalid,
                "the server's response is not valid Redis protocol; check the scheme and port");
  }

  const rows::TargetRow& target_;
  const std::unique_ptr<TargetWire> wire_;
  redisReplyObjectFunctions makers_;
  const std::unique_ptr<redisReader, void (*)(redisReader*)> reader_;
};

Dialed dial_redis(const TargetDial& dial, const SendDeadline& deadline) {
  TRY(auto wire, TargetWire::open(dial.address.servers.front(),
                                  dial.address.tls ? &dial.trust : nullptr, deadline));
  auto connection = std::make_unique<RedisConnection>(dial.target, std::move(wire));
  TRY_STATUS(connection->log_in(dial.address.path, deadline));
  return connection;
}

Result<std::string> parse_database(std::string_view path) {
  if (path.size() > kDatabaseDigitsMax || path.find_first_not_of("0123456789") != path.npos)
    return wrong_option("the path is not a valid database number");
  return std::string(path);
}

Status complete_redis(rows::TargetRow& target) {
  if (target.max_length() > kStreamLengthMax)
    return wrong_option("--max-length must be at most " + std::to_string(kStreamLengthMax));
  return require_topic(target, "the stream key");
}

}  // namespace

TargetKind redis_kind() {
  return {.help = "a Redis server: redis:// or rediss://",
          .address = {.plain = {"redis", 6379},
                      .secure = {"rediss", 6379},
                      .example = "redis://host/0",
                      .parse_path = parse_database},
          .options = {"--topic", "--max-length"},
          .complete = complete_redis,
          .dial = dial_redis};
}

}  // namespace covey
