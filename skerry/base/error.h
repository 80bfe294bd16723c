// SPDX-License-Identifier: Apache-2.0
//
// Error describes every run-time failure. It carries a canonical gRPC code, which maps to a gRPC status, an HTTP status
// and an exit code, plus a human-readable message, structured details for programs, and its cause. Errors are values
// that are cheap to move and copy.
//
//   return Error::not_found("no user {}", id);
//
//   if (error.code() == Code::kNotFound) create_user(id);
#pragma once

#include <fmt/core.h>

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace skerry {

/// The canonical codes of gRPC (google.rpc.Code, https://grpc.io/docs/guides/status-codes/), with gRPC's numbers.
/// There is no value for "ok": an Error is always a failure.
enum class Code : std::uint8_t {
  kCancelled = 1,
  kUnknown = 2,
  kInvalidArgument = 3,
  kDeadlineExceeded = 4,
  kNotFound = 5,
  kAlreadyExists = 6,
  kPermissionDenied = 7,
  kResourceExhausted = 8,
  kFailedPrecondition = 9,
  kAborted = 10,
  kOutOfRange = 11,
  kUnimplemented = 12,
  kInternal = 13,
  kUnavailable = 14,
  kDataLoss = 15,
  kUnauthenticated = 16,
};

/// Returns the canonical name of the code, such as "NOT_FOUND".
std::string_view code_name(Code code);

/// Returns the code with this number, or kUnknown for 0 (OK) and for numbers that gRPC does not define.
Code code_from_number(int number);

/// Returns the HTTP status for the code: 404 for kNotFound, 409 for kAlreadyExists and kAborted, 503 for kUnavailable.
/// Follows google/rpc/code.proto, except that kFailedPrecondition maps to 409: APIs commonly report conditions such as
/// "out of stock" as 409 Conflict and reserve 400 for malformed requests.
int http_status(Code code);

/// Returns the code for an HTTP response that has no gRPC status. A 4xx status maps to the code of the same meaning,
/// 429 and 502 to 504 follow gRPC's HTTP mapping, and anything else is kUnknown.
Code code_from_http_status(int status);

class [[nodiscard]] Error {
 public:
  /// One structured detail: a name and a value, such as {"field", "items[2].quantity"}.
  using Detail = std::pair<std::string, std::string>;

  [[nodiscard]] Error(Code code, std::string message);
  // Not inline, because every co_await has a path that passes an error on.
  Error(const Error& other) noexcept;
  Error(Error&& other) noexcept = default;
  Error& operator=(const Error& other) noexcept;
  Error& operator=(Error&& other) noexcept;
  ~Error();

  template <class... Args>
  [[nodiscard]] static Error make(Code code, fmt::format_string<Args...> format, Args&&... args) {
    return Error(code, fmt::format(format, std::forward<Args>(args)...));
  }

#define SKERRY_ERROR_FACTORY(name, code)                                                            \
  template <class... Args>                                                                          \
  [[nodiscard("has no effect unless returned or awaited: co_await Error::...")]] static Error name( \
      fmt::format_string<Args...> format, Args&&... args) {                                         \
    return Error(code, fmt::format(format, std::forward<Args>(args)...));                           \
  }
  SKERRY_ERROR_FACTORY(cancelled, Code::kCancelled)
  SKERRY_ERROR_FACTORY(unknown, Code::kUnknown)
  SKERRY_ERROR_FACTORY(invalid_argument, Code::kInvalidArgument)
  SKERRY_ERROR_FACTORY(deadline_exceeded, Code::kDeadlineExceeded)
  SKERRY_ERROR_FACTORY(not_found, Code::kNotFound)
  SKERRY_ERROR_FACTORY(already_exists, Code::kAlreadyExists)
  SKERRY_ERROR_FACTORY(permission_denied, Code::kPermissionDenied)
  SKERRY_ERROR_FACTORY(resource_exhausted, Code::kResourceExhausted)
  SKERRY_ERROR_FACTORY(failed_precondition, Code::kFailedPrecondition)
  SKERRY_ERROR_FACTORY(aborted, Code::kAborted)
  SKERRY_ERROR_FACTORY(out_of_range, Code::kOutOfRange)
  SKERRY_ERROR_FACTORY(unimplemented, Code::kUnimplemented)
  SKERRY_ERROR_FACTORY(internal, Code::kInternal)
  SKERRY_ERROR_FACTORY(unavailable, Code::kUnavailable)
  SKERRY_ERROR_FACTORY(data_loss, Code::kDataLoss)
  SKERRY_ERROR_FACTORY(unauthenticated, Code::kUnauthenticated)
#undef SKERRY_ERROR_FACTORY

  Code code() const { return code_; }
  const std::string& message() const { return rep_->message; }
  const std::vector<Detail>& details() const { return rep_->details; }
  /// Returns the value of the first detail with this name, or an empty string.
  std::string_view detail(std::string_view name) const;
  /// Returns the underlying error, or null. The pointer is valid while this error or a copy of it exists.
  const Error* cause() const { return rep_->cause.get(); }

  /// Returns this error with an additional detail.
  [[nodiscard]] Error with_detail(std::string name, std::string value) &&;
  /// Returns this error with its cause set.
  [[nodiscard]] Error caused_by(Error cause) &&;
  /// Returns this error with "context: " prepended to its message.
  [[nodiscard]] Error annotate(std::string_view context) &&;

  /// Returns this error with a message that is only for the operator, such as one that names a table. If a handler
  /// fails with it, the server logs it, and the client gets the code, a general message and the trace id.
  [[nodiscard]] Error with_private_message() &&;
  /// Returns this error marked as the server's own trouble, such as a full disk or a wrong database password. Its
  /// message is private, and a client gets a 5xx status even if the code would blame it. code() does not change.
  /// Every error of a database, a cache, a lock, a file, the registry, the broker, a pool or an outside host has this
  /// mark, except for those that a client causes: a duplicate key, a foreign key, a missing row or Redis value, text
  /// that cannot be stored, and an input or event that is too large.
  [[nodiscard]] Error as_server_fault() &&;
  bool has_private_message() const { return rep_->has_private_message; }
  bool is_server_fault() const { return rep_->is_server_fault; }

  /// Formats the error: "NOT_FOUND: no user u9 (caused by UNAVAILABLE: connection refused)".
  std::string to_string() const;

  friend bool operator==(const Error& a, const Error& b) {
    return a.code_ == b.code_ && a.message() == b.message() && a.details() == b.details();
  }

 private:
  struct Rep {
    std::string message;
    std::vector<Detail> details;
    std::shared_ptr<const Error> cause;
    bool has_private_message = false;
    bool is_server_fault = false;
  };
  Rep& own_rep();

  Code code_;
  std::shared_ptr<Rep> rep_;
};

/// Returns the Error for a failed system call. The message is `what` followed by strerror's text. ENOENT maps to
/// kNotFound, EACCES to kPermissionDenied, ECONNREFUSED and similar errors to kUnavailable, ENOSPC to
/// kResourceExhausted, and anything else to kInternal. The error is the server's fault.
[[nodiscard]] Error system_error(int errno_value, std::string_view what);

}  // namespace skerry
