// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/cors.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <memory>

#include "skerry/base/check.h"
#include "skerry/http/http1/framing.h"
#include "skerry/http/internal/characters.h"
#include "skerry/http/internal/guard_collector.h"

namespace skerry::http {
namespace {

/// The options, formatted as header values.
struct Policy {
  std::vector<std::string> origins;
  bool every_origin = false;
  bool credentials = false;
  std::string methods;
  std::string allowed_headers;
  std::string exposed_headers;
  std::string max_age;
};

Policy make_policy(const CorsOptions& options) {
  Policy policy{.origins = options.origins,
                .every_origin = std::ranges::find(options.origins, "*") != options.origins.end(),
                .credentials = options.credentials,
                .methods = fmt::format("{}", fmt::join(options.methods, ", ")),
                .allowed_headers = fmt::format("{}", fmt::join(options.allowed_headers, ", ")),
                .exposed_headers = fmt::format("{}", fmt::join(options.exposed_headers, ", ")),
                .max_age = std::to_string(options.max_age.count())};
  SKERRY_CHECK(!policy.every_origin || !policy.credentials,
               "CORS: origin \"*\" with credentials would let any site act as the user; list the allowed origins");
  for (const std::string& value : {policy.methods, policy.allowed_headers, policy.exposed_headers}) {
    SKERRY_CHECK(is_valid_field_value(value), "CORS: a method or header name contains an invalid character");
  }
  return policy;
}

bool covers_origin(std::string_view pattern, std::string_view origin) {
  const std::size_t scheme_end = pattern.find("://*.");
  if (scheme_end == std::string_view::npos) return pattern == origin;
  const std::string_view start = pattern.substr(0, pattern.find('*', scheme_end));
  const std::string_view end = pattern.substr(start.size() + 1);
  if (origin.size() < pattern.size() || !origin.starts_with(start) || !origin.ends_with(end)) return false;
  const std::string_view labels = origin.substr(start.size(), origin.size() - start.size() - end.size());
  return labels.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-.") == std::string_view::npos;
}

/// Allows the origin to read the response. `origin` comes from the policy or from a header value.
void allow_origin(const Policy& policy, std::string_view origin, Headers& headers) {
  if (!policy.every_origin) headers.add_validated("vary", "origin");
  const auto covers = [origin](const std::string& pattern) { return covers_origin(pattern, origin); };
  const bool allowed = policy.every_origin || std::ranges::any_of(policy.origins, covers);
  if (!allowed || origin.empty()) return;
  (void)headers.set("access-control-allow-origin", policy.every_origin ? "*" : origin);
  if (policy.credentials) (void)headers.set("access-control-allow-credentials", "true");
}

/// A browser compares methods case-sensitively, and reads "*" as a literal name if it sends credentials.
std::string allowed_methods(const Policy& policy, std::string_view asked) {
  const bool is_listed = internal::list_contains(policy.methods, asked);
  const bool is_covered = policy.credentials && internal::list_contains(policy.methods, "*");
  if (!internal::is_token(asked) || !(is_listed ? !policy.methods.contains(asked) : is_covered)) return policy.methods;
  return std::string(asked);
}

/// Even without credentials, a browser does not let "*" cover Authorization.
std::string allowed_headers(const Policy& policy, const Headers& request) {
  constexpr std::string_view kAsked = "access-control-request-headers";
  const bool needs_names = policy.credentials || internal::list_contains(request, kAsked, "authorization");
  if (!needs_names || !internal::list_contains(policy.allowed_headers, "*")) return policy.allowed_headers;
  return fmt::format("{}", fmt::join(request.get_all(kAsked), ", "));
}

std::string exposed_headers(const Policy& policy, const Headers& response) {
  std::string names = policy.exposed_headers;
  if (!policy.credentials || !internal::list_contains(names, "*")) return names;
  for (const Headers::Field field : response) {
    if (field.name != "set-cookie") names.append(", ").append(field.name);
  }
  return names;
}

Response answer_preflight(const Policy& policy, std::string_view origin, const Headers& request) {
  Response response(204);
  allow_origin(policy, origin, response.headers);
  if (!response.headers.contains("access-control-allow-origin")) return response;
  const std::string methods = allowed_methods(policy, *request.get("access-control-request-method"));
  const std::string headers = allowed_headers(policy, request);
  response.headers.add_validated("access-control-allow-methods", methods);
  if (!headers.empty()) response.headers.add_validated("access-control-allow-headers", headers);
  if (methods != policy.methods || headers != policy.allowed_headers)
    response.headers.add_validated("vary", "access-control-request-method, access-control-request-headers");
  response.headers.add_validated("access-control-max-age", policy.max_age);
  return response;
}

Task<Response> answer(std::shared_ptr<const Policy> policy, Request request, Next next) {
  const std::string origin(request.headers.get("origin").value_or(""));
  const bool preflight = request.method == "OPTIONS" && request.headers.contains("access-control-request-method");
  if (preflight) co_return answer_preflight(*policy, origin, request.headers);
  Response response = co_await next.respond(std::move(request));
  allow_origin(*policy, origin, response.headers);
  if (!policy->exposed_headers.empty() && response.headers.contains("access-control-allow-origin")) {
    (void)response.headers.set("access-control-expose-headers", exposed_headers(*policy, response.headers));
  }
  co_return std::move(response);
}

}  // namespace

Middleware cors(const CorsOptions& options) {
  return internal::no_guard<internal::HttpOnly>(
      [policy = std::make_shared<const Policy>(make_policy(options))](Request&& request, Next next) {
        return answer(policy, std::move(request), next);
      });
}

}  // namespace skerry::http
