// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/message.h"

#include <fmt/ranges.h>

#include "skerry/http/cookie.h"
#include "skerry/http/http_error.h"
#include "skerry/http/internal/error_responses.h"
#include "skerry/http/transport/error_fields.h"
#include "skerry/http/uri.h"
#include "skerry/resilience/retry_after.h"

namespace skerry::http {
namespace {

/// The error detail that lists a path's allowed methods.
constexpr std::string_view kAllowDetail = "allow";

Response with_type(std::string_view type, std::string body, int status) {
  Response response(status, std::move(body));
  response.headers.add_validated("content-type", type);
  return response;
}

}  // namespace

std::string Request::param(std::string_view name) const {
  for (const auto& [candidate, value] : parameters) {
    if (candidate == name) return value;
  }
  return {};
}

Result<std::optional<std::string>> Request::query_param(std::string_view name) const {
  Result<Query> parsed = Query::parse(query());
  if (!parsed) return fail(std::move(parsed));
  const std::optional<std::string_view> value = parsed->get(name);
  if (!value) return std::nullopt;
  return std::string(*value);
}

std::optional<std::string_view> Request::cookie(std::string_view name) const {
  for (const auto& [candidate, value] : parse_cookies(headers)) {
    if (candidate == name) return value;
  }
  return std::nullopt;
}

Response Response::stream(int status, Headers headers, BodyProducer producer) {
  Response response(status);
  response.headers = std::move(headers);
  response.producer = std::move(producer);
  return response;
}

Response text(std::string body, int status) { return with_type("text/plain; charset=utf-8", std::move(body), status); }

Response json(std::string body, int status) { return with_type("application/json", std::move(body), status); }

Response error_response(const Error& error) {
  return internal::error_response_in(internal::current_error_format(), error);
}

Response not_found(const Request& request) { return error_response(internal::no_route(request)); }

Response method_not_allowed(const Request& request, const std::vector<std::string>& allow) {
  return error_response(internal::wrong_method(request, allow));
}

namespace internal {

void add_error_fields(Headers& headers, const Error& error) {
  if (const std::string_view allow = error.detail(kAllowDetail); !allow.empty() && !headers.contains("allow")) {
    (void)headers.set("allow", allow);
  }
  const std::string_view challenge = error.detail(kChallengeDetail);
  if (error.code() == Code::kUnauthenticated && !challenge.empty() && !headers.contains("www-authenticate")) {
    (void)headers.set("www-authenticate", challenge);
  }
  const std::optional<std::chrono::nanoseconds> delay = retry_after(error);
  if (!delay || headers.contains("retry-after")) return;
  headers.add_validated("retry-after", std::to_string(std::chrono::ceil<std::chrono::seconds>(*delay).count()));
}

Error no_route(const Request& request) { return http_error(404, "no route for {} {}", request.method, request.path()); }

Error wrong_method(const Request& request, const std::vector<std::string>& allow) {
  return http_error(405, "method {} is not allowed for this path", request.method)
      .with_detail(std::string(kAllowDetail), fmt::format("{}", fmt::join(allow, ", ")));
}

}  // namespace internal

}  // namespace skerry::http
