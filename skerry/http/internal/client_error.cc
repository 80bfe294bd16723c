// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/internal/client_error.h"

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "skerry/base/clock.h"
#include "skerry/base/internal/field_errors.h"
#include "skerry/base/internal/fixed_limit.h"
#include "skerry/http/http_error.h"
#include "skerry/http/internal/outside_hosts.h"
#include "skerry/resilience/internal/token_bucket.h"
#include "skerry/telemetry/log.h"

namespace skerry::http::internal {
namespace {

using telemetry::LogLevel;

constexpr std::string_view kOverloadedReason = "OVERLOADED";
constexpr std::uint32_t kFailureLinesBurst = 100;
constexpr std::uint32_t kFailureLinesPerSecond = 10;

// A server's fault must not tell the client to change its request, to sign in or to slow down.
Code code_for_client(const Error& error) {
  const Code code = error.code();
  if (is_outside_error(error)) {
    const bool is_temporary =
        code == Code::kUnavailable || code == Code::kResourceExhausted || code == Code::kDeadlineExceeded;
    return is_temporary ? Code::kUnavailable : Code::kInternal;
  }
  if (!error.is_server_fault() || http_status(code) >= 500 || code == Code::kCancelled) return code;
  if (skerry::internal::is_fixed_limit(error)) return Code::kInternal;
  return code == Code::kResourceExhausted || code == Code::kAborted ? Code::kUnavailable : Code::kInternal;
}

std::string_view general_message(Code code) {
  switch (code) {
    case Code::kCancelled:
      return "the request was cancelled";
    case Code::kInvalidArgument:
    case Code::kOutOfRange:
      return "the request has an invalid value";
    case Code::kDeadlineExceeded:
      return "the request timed out";
    case Code::kNotFound:
      return "the requested item does not exist";
    case Code::kAlreadyExists:
      return "such an item already exists";
    case Code::kPermissionDenied:
      return "the request is not allowed";
    case Code::kResourceExhausted:
      return "the request exceeds a limit";
    case Code::kFailedPrecondition:
      return "the request conflicts with the current state";
    case Code::kAborted:
      return "the request conflicts with another one; try again";
    case Code::kUnavailable:
      return "the service is unavailable; try again later";
    case Code::kUnauthenticated:
      return "the request has no valid credentials";
    default:
      return "the server failed to handle the request";
  }
}

// Returns nullopt for an error that the client sees whole and that is no bug.
std::optional<LogLevel> failure_level(const Error& error) {
  const Code code = error.code();
  if (code == Code::kCancelled && !is_outside_error(error)) return std::nullopt;
  if (error.is_server_fault() || code == Code::kInternal || code == Code::kUnknown || code == Code::kDataLoss) {
    return LogLevel::kError;
  }
  const bool is_5xx = status_of(error) >= 500;
  if (is_5xx && (error.has_private_message() || error.cause() != nullptr)) return LogLevel::kWarning;
  return error.has_private_message() ? std::optional(LogLevel::kInfo) : std::nullopt;
}

class FailureLines {
 public:
  /// Returns how many lines were left out before this one, or nullopt if this one must be left out.
  std::optional<std::uint64_t> admit() {
    const auto now = steady_now();
    // Each simulation on a thread starts its clock again.
    if (now < latest_) *this = {};
    latest_ = now;
    if (bucket_.take(now)) return std::exchange(left_out_, 0);
    ++left_out_;
    return std::nullopt;
  }

 private:
  skerry::internal::TokenBucket bucket_{kFailureLinesBurst, kFailureLinesPerSecond};
  skerry::internal::TokenBucket::TimePoint latest_ = skerry::internal::TokenBucket::TimePoint::min();
  std::uint64_t left_out_ = 0;
};

// Returns a public error with this message. The status that a server's fault carries is another server's.
Error restated(const Error& error, std::string message) {
  Error result(code_for_client(error), std::move(message));
  if (is_outside_error(error)) return result;
  for (const auto& [name, value] : error.details()) {
    // These repeat parts of the original message.
    if (name.starts_with(skerry::internal::kListedFieldPrefix)) continue;
    // This reason promises that the request has not run, which only the one who rejected it knows.
    if (name == "reason" && value == kOverloadedReason) continue;
    if (!error.is_server_fault() || name != kStatusDetail) result = std::move(result).with_detail(name, value);
  }
  return result;
}

Task<Response> with_private_messages_shown(Task<Response> handled) {
  Result<Response> response = co_await handled.result();
  if (response) co_return *std::move(response);
  co_return with_message_shown(response.error());
}

}  // namespace

Error blame_for_answer(Error answered) {
  const std::string_view reason = answered.detail("reason");
  const bool is_about_caller = answered.code() == Code::kUnauthenticated ||
                               answered.code() == Code::kResourceExhausted || reason == kOverloadedReason ||
                               reason == kCallerDeniedReason;
  if (is_about_caller) return std::move(answered).as_server_fault();
  // Other gRPC servers put the text of an uncaught exception, or of a failed connection, into such an error.
  if (http_status(answered.code()) >= 500) return std::move(answered).with_private_message();
  return answered;
}

void log_failure(const Error& error) {
  const std::optional<LogLevel> level = failure_level(error);
  if (!level) return;
  // One for each level, so that a flood of 404s hides no 500.
  thread_local std::array<FailureLines, 3> lines;
  const std::optional<std::uint64_t> left_out =
      lines.at(static_cast<std::size_t>(*level) - static_cast<std::size_t>(LogLevel::kInfo)).admit();
  if (!left_out) return;
  const std::string_view message = *level == LogLevel::kInfo ? "a request was refused" : "a request failed";
  if (*left_out == 0) return log::write(*level, message, {{"error", error.to_string()}});
  log::write(*level, message, {{"error", error.to_string()}, {"lines_left_out", *left_out}});
}

Error error_for_client(const Error& error) {
  log_failure(error);
  return error.has_private_message() ? restated(error, std::string(general_message(code_for_client(error)))) : error;
}

Error with_message_shown(const Error& error) {
  return error.has_private_message() ? restated(error, error.message()) : error;
}

Middleware show_private_messages() {
  return [](Request&& request, Next next) { return with_private_messages_shown(next(std::move(request))); };
}

}  // namespace skerry::http::internal
