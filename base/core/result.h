// Result<T> is a value or an Error. Nothing in Covey throws: an error that a caller can meet is
// returned.
//
//   TRY(Bytes raw, read(at));                    in functions: returns the error to the caller
//   CO_TRY(Bytes raw, co_await disk.read(at));   in coroutines
//   TRY_STATUS(check(raw)); CO_TRY_STATUS(co_await file.sync());
#pragma once

#include <cstdint>
#include <expected>
#include <new>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

namespace covey {

enum class ErrorCode : uint8_t {
  // General.
  kInvalid = 1,     // the request or the input is wrong; trying again will not help
  kNotFound,        // what was named does not exist
  kAlreadyExists,   // what was to be created exists
  kDenied,          // the caller may not do this
  kNotImplemented,  // a clear 501, never a silent success
  kTooLarge,        // above a named limit of base/core/limits.h
  kOverloaded,      // a bounded queue or the memory cap is full; try again later
  kCancelled,       // the scope or the process is stopping
  // Storage.
  kIo,       // the disk failed; the process stops acknowledging
  kNoSpace,  // the disk is full; reads and deletes still work
  kCorrupt,  // a checksum did not match
  // Distribution.
  kTimeout,         // no answer within the deadline
  kUnavailable,     // no quorum could be reached; nothing was done
  kUnknownOutcome,  // the write may or may not have happened
  kConflict,        // another write was in flight; this one was certainly not done
  kStale,           // the caller's bucket generation, layout epoch or ballot is too old
  // S3 objects (s3gw/ maps each of these to AWS's code and status).
  kPreconditionFailed,
  kNotModified,
  kNoSuchBucket,
  kNoSuchKey,
  kNoSuchVersion,
  kNoSuchUpload,
  kInvalidPart,
  kInvalidPartOrder,
  kEntityTooSmall,
  kEntityTooLarge,
  kBucketNotEmpty,
  kBucketAlreadyExists,
  kBucketAlreadyOwnedByYou,
  kBadDigest,
  kIncompleteBody,
  kInvalidRange,
  kInvalidArgument,
  kDeleteMarker,  // the version that was asked for is a deletion
};

// The stable lower-case name, as it appears in logs and on the wire: "not_found".
std::string_view error_name(ErrorCode code);

// Every TRY moves and destroys an Error. These functions are not inline, or the compiler would
// expand and optimise two strings at each of those places, for a path that is seldom taken.
struct Error {
  Error() noexcept;
  Error(ErrorCode code, std::string message, std::string detail = {}) noexcept;
  Error(const Error&);
  Error(Error&&) noexcept;
  Error& operator=(const Error&);
  Error& operator=(Error&&) noexcept;
  ~Error();

  ErrorCode code{};
  std::string message;  // for people: what went wrong and, where it helps, what to do next
  std::string detail;   // for the layer above: e.g. the S3 code that answers it; often empty
};

// Aborts, and prints the error.
[[noreturn]] void no_value(const Error& error);

// The interface is that of std::expected. A general one has six layers of base classes, which the
// compiler would instantiate and optimise away for each T.
template <class T>
class [[nodiscard]] Result {
 public:
  using value_type = T;

  Result() : value_() {}
  template <class U = T>
    requires(!std::is_same_v<std::remove_cvref_t<U>, Result> && std::is_constructible_v<T, U>)
  explicit(!std::is_convertible_v<U, T>) Result(U&& value) : value_(static_cast<U&&>(value)) {}
  Result(const std::unexpected<Error>& failure) : error_(failure.error()), ok_(false) {}
  Result(std::unexpected<Error>&& failure) : error_(std::move(failure.error())), ok_(false) {}
  Result(const Result& other)
    requires std::is_copy_constructible_v<T>
      : ok_(other.ok_) {
    if (ok_)
      new (&value_) T(other.value_);
    else
      new (&error_) Error(other.error_);
  }
  Result(Result&& other) noexcept : ok_(other.ok_) {
    if (ok_)
      new (&value_) T(static_cast<T&&>(other.value_));
    else
      new (&error_) Error(std::move(other.error_));
  }
  Result& operator=(Result other) noexcept {
    this->~Result();
    return *new (this) Result(static_cast<Result&&>(other));
  }
  ~Result() {
    if (ok_)
      value_.~T();
    else
      error_.~Error();
  }

  bool has_value() const { return ok_; }
  explicit operator bool() const { return ok_; }
  bool is(ErrorCode code) const { return !ok_ && error_.code == code; }
  T value_or(T other) const& { return ok_ ? value_ : other; }
  T value_or(T other) && { return std::move(ok_ ? value_ : other); }

  // REQUIRES: has_value(). value() checks it.
  T* operator->() { return &value_; }
  const T* operator->() const { return &value_; }
  T& operator*() & { return value_; }
  const T& operator*() const& { return value_; }
  T&& operator*() && { return static_cast<T&&>(value_); }
  const T& value() const& {
    if (!ok_) no_value(error_);
    return value_;
  }
  T& value() & {
    if (!ok_) no_value(error_);
    return value_;
  }
  T&& value() && { return std::move(value()); }

  // REQUIRES: !has_value().
  ErrorCode code() const { return error_.code; }
  Error& error() & { return error_; }
  const Error& error() const& { return error_; }
  Error&& error() && { return std::move(error_); }

 private:
  union {
    T value_;
    Error error_;
  };
  bool ok_ = true;
};

struct NoValue {};

template <>
class [[nodiscard]] Result<void> : public Result<NoValue> {
 public:
  using value_type = void;

  Result() {}  // NOLINT(modernize-use-equals-default): that would fill an unused Error with zeros
  Result(const std::unexpected<Error>& failure) : Result<NoValue>(failure) {}
  Result(std::unexpected<Error>&& failure) : Result<NoValue>(std::move(failure)) {}
};

using Status = Result<void>;

// Overloads instead of default arguments, so that callers do not build and destroy the strings.
std::unexpected<Error> fail(ErrorCode code, const char* message = "");
std::unexpected<Error> fail(ErrorCode code, std::string message);
std::unexpected<Error> fail(ErrorCode code, std::string message, std::string detail);

// "not_found: no such key".
std::string to_string(const Error& error);

}  // namespace covey

#define COVEY_CAT_(a, b) a##b
#define COVEY_CAT(a, b) COVEY_CAT_(a, b)
#define COVEY_TRY_(tmp, ret, decl, ...)                                  \
  auto tmp = __VA_ARGS__;                                                \
  if (!tmp) ret std::unexpected<::covey::Error>(std::move(tmp).error()); \
  decl = *std::move(tmp)
#define COVEY_TRY_STATUS_(tmp, ret, ...) \
  auto tmp = __VA_ARGS__;                \
  if (!tmp) ret std::unexpected<::covey::Error>(std::move(tmp).error())

#define TRY(decl, ...) COVEY_TRY_(COVEY_CAT(try_, __LINE__), return, decl, __VA_ARGS__)
#define CO_TRY(decl, ...) COVEY_TRY_(COVEY_CAT(try_, __LINE__), co_return, decl, __VA_ARGS__)
#define TRY_STATUS(...) COVEY_TRY_STATUS_(COVEY_CAT(try_, __LINE__), return, __VA_ARGS__)
#define CO_TRY_STATUS(...) COVEY_TRY_STATUS_(COVEY_CAT(try_, __LINE__), co_return, __VA_ARGS__)
