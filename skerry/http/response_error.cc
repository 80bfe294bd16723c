// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/response_error.h"

#include <algorithm>
#include <limits>
#include <map>

#include "skerry/base/clock.h"
#include "skerry/base/internal/number.h"
#include "skerry/base/json.h"
#include "skerry/http/conditional.h"
#include "skerry/http/http_error.h"
#include "skerry/http/internal/client_error.h"
#include "skerry/http/internal/outside_hosts.h"
#include "skerry/resilience/retry_after.h"

namespace skerry::http {
namespace {

constexpr int kMinErrorStatus = 400;
/// Limits on the error body that is read, and on the part used as the message.
constexpr std::size_t kMaxErrorBodyBytes = 64 * 1024;
constexpr std::size_t kMaxMessageBytes = 200;

/// What error_response writes.
struct AnsweredError {
  std::string code;
  std::string message;
  std::map<std::string, std::string> details;
  static constexpr std::array<std::string_view, 2> kRequiredFields{"code", "message"};
};
BOOST_DESCRIBE_STRUCT(AnsweredError, (), (code, message, details))

struct ErrorBody {
  AnsweredError error;
  static constexpr std::array<std::string_view, 1> kRequiredFields{"error"};
};
BOOST_DESCRIBE_STRUCT(ErrorBody, (), (error))

/// Problem details (RFC 9457), with the members that problem_details adds.
struct AnsweredProblem {
  std::string detail;
  std::string code;
  std::string reason;
  std::string trace_id;
  std::vector<std::map<std::string, std::string>> errors;
  static constexpr std::array<std::string_view, 3> kRequiredFields{"detail", "code", "trace_id"};
};
BOOST_DESCRIBE_STRUCT(AnsweredProblem, (), (detail, code, reason, trace_id, errors))

Result<ErrorBody> parse_error_body(const std::string& body) {
  Result<AnsweredProblem> problem = parse_json<AnsweredProblem>(body);
  if (!problem) return parse_json<ErrorBody>(body);
  AnsweredError error{.code = problem->code, .message = problem->detail, .details = {}};
  if (!problem->reason.empty()) error.details["reason"] = problem->reason;
  if (!problem->errors.empty()) error.details["field"] = problem->errors.front()["field"];
  return ErrorBody{std::move(error)};
}

std::optional<Code> code_named(std::string_view name) {
  for (int number = 1; number <= static_cast<int>(Code::kUnauthenticated); ++number) {
    if (const Code code = code_from_number(number); code_name(code) == name) return code;
  }
  return std::nullopt;
}

Error error_in(int status, const std::string& body) {
  if (Result<ErrorBody> answer = parse_error_body(body)) {
    if (const std::optional<Code> code = code_named(answer->error.code)) {
      Error error(*code, std::move(answer->error.message));
      for (auto& [name, value] : answer->error.details) error = std::move(error).with_detail(name, std::move(value));
      return error;
    }
  }
  std::string message = fmt::format("the server returned {} {}", status, reason_phrase(status));
  const std::string_view text = std::string_view(body).substr(0, kMaxMessageBytes);
  // The first lines of an HTML page are not informative.
  if (!text.empty() && !text.starts_with('<')) message.append(": ").append(text);
  // Nobody wrote this body for the caller's own client. It may be a stack trace.
  return Error(code_of_status(status), std::move(message)).with_private_message();
}

}  // namespace

Task<Response> error_for_status(Response response) {
  if (response.status < kMinErrorStatus) co_return std::move(response);
  const Result<std::string> body = co_await response.body.read_all(kMaxErrorBodyBytes).result();
  Error error = with_status(error_in(response.status, body.value_or(std::string())), response.status);
  if (const auto host = response.headers.get(internal::kOutsideHeader)) {
    error = internal::as_outside_error(std::move(error), *host);
  }
  error = internal::blame_for_answer(std::move(error));
  const std::optional<std::chrono::nanoseconds> pause = internal::wanted_pause(response.headers);
  co_return pause ? retry_after(*pause, std::move(error)) : std::move(error);
}

namespace internal {

std::optional<std::chrono::nanoseconds> wanted_pause(const Headers& headers) {
  const std::optional<std::string_view> text = headers.get("retry-after");
  if (!text) return std::nullopt;
  // A longer one would overflow.
  constexpr std::chrono::seconds kLongest{std::numeric_limits<std::uint32_t>::max()};
  if (!text->empty() && text->find_first_not_of("0123456789") == std::string_view::npos)
    return std::chrono::seconds(parse_number<std::uint32_t>(*text).value_or(kLongest.count()));
  const std::optional<std::chrono::sys_seconds> date = parse_http_date(*text);
  if (!date) return std::nullopt;
  const auto now = system_now();
  const auto second = std::chrono::floor<std::chrono::seconds>(now);
  return std::max<std::chrono::nanoseconds>(std::clamp(*date - second, -kLongest, kLongest) - (now - second), {});
}

}  // namespace internal
}  // namespace skerry::http
