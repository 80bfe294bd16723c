// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/route.h"

#include <algorithm>

#include "platform/gateway/forwarder_limits.h"
#include "platform/gateway/protection/protection_settings.h"
#include "platform/gateway/routing/path.h"
#include "platform/gateway/routing/upstream.h"
#include "platform/gateway/stage/features.h"
#include "platform/settings/objection.h"
#include "skerry/base/internal/text.h"
#include "skerry/http/internal/characters.h"

namespace skerry::platform::gateway {
namespace {

/// For the keys of nginx, Traefik, Envoy, Spring and Kong.
constexpr KeyAdvice kRouteAdvice[] = {
    {" paths prefix pathPrefix location match rule predicates ", "a route matches by path or path_prefix"},
    {" proxy_pass upstream uri target backend cluster ", "a route leads to a service or a url"},
    {" strip_prefix stripPrefix strip_path prefix_rewrite filters ",
     "paths are forwarded unchanged unless you add rewrite: {prefix: /}"}};

bool is_common_method(std::string_view method) {
  constexpr std::string_view kMethods[] = {"GET",     "HEAD",  "POST",  "PUT",      "PATCH",     "DELETE",
                                           "OPTIONS", "QUERY", "PURGE", "PROPFIND", "PROPPATCH", "MKCOL",
                                           "COPY",    "MOVE",  "LOCK",  "UNLOCK",   "REPORT",    "SEARCH"};
  return std::ranges::any_of(
      kMethods, [&](std::string_view known) { return http::internal::equals_ignoring_case(known, method); });
}

/// An empty condition reads as "nothing", but matches everything.
template <class T>
void add_condition(Fields& fields, std::string_view key, T& value, std::string_view text) {
  if (fields.add(key, value, text) && value.empty())
    object_to(fields, key,
              fmt::format("{} is empty, so it does not restrict the route; give it a value or remove it", key));
}

/// Whether no request of the route can reach a service, whose admin paths are for operators.
bool is_web_route(const Fields& fields, const Route& route) {
  for (const char* branch : {"split", "mirror"}) {
    for (const SettingValue& target : entries_of(fields.lookup(branch))) {
      if (member_of(target, "service").is_set()) return false;
    }
  }
  return route.service.empty() && (!route.url.empty() || is_turned_on(fields.lookup("files")));
}

/// Many servers have metrics and a profiler at these paths, but a folder has nothing that was not put there.
void declare_admin_paths(Fields& fields, Route& route) {
  const bool is_set = fields.add("admin_paths", route.admin_paths,
                                 "Also serves `/health`, `/ready`, `/metrics` and `/debug`. Without this key, `files` "
                                 "alone serves all four, a `url` the first two, and a `service` none.");
  if (is_set || !is_web_route(fields, route)) return;
  (route.url.empty() ? route.admin_paths : route.health_paths) = true;
}

Result<> check_written_route(const Route& route) {
  if (route.match_slash && (route.path.empty() || route.path.ends_with("**") || route.path.ends_with("...}")))
    return fail(invalid_field("match_slash", "requires a path without ** or {name...}"));
  if (!route.path_prefix.empty() && !route.path_prefix.starts_with('/')) {
    return fail(invalid_field(
        "path_prefix",
        "expected a literal path that begins with /, such as /api; for a regular expression, add path_regex"));
  }
  if (!route.path_regex.empty() && route.path_prefix.empty())
    return fail(invalid_field("path_regex", "requires a path_prefix: the literal start of its paths, or /"));
  if (route.pattern().empty() && !route.methods.empty()) {
    return fail(invalid_field(
        "methods", "requires a path_prefix or a path; without one, the service's REST paths define the methods"));
  }
  if (route.pattern().empty() && route.service.empty()) {
    return fail(invalid_field("path_prefix", "a route without a service needs one, or a path; / matches every path"));
  }
  return {};
}

}  // namespace

std::string Route::conditions() const {
  std::string text;
  for (const std::string& method : methods) text.append(method).append(&method == &methods.back() ? " " : ",");
  for (const std::string& host : hosts) text.append(host).append(&host == &hosts.back() ? "" : ",");
  text.append(path.empty() ? path_prefix : "=" + path);
  if (match_slash) text.append(" exactly");
  if (!path_regex.empty()) text.append(" ~").append(path_regex);
  // A value may be a secret, so only a short checksum of the values appears.
  std::uint32_t checksum = 0;
  const std::size_t plain_size = text.size();
  for (const auto& [mark, wanted] : {std::pair(" ", &match_headers), std::pair(" ?", &match_query),
                                     std::pair(" ~", &match_headers_regex), std::pair(" ~?", &match_query_regex)}) {
    for (const auto& [key, value] : *wanted) {
      text.append(mark).append(key);
      for (const unsigned char byte : value + '\n') checksum = (checksum ^ byte) * 16'777'619;
    }
  }
  return text.size() == plain_size ? text : fmt::format("{} {:08x}", text, checksum);
}

std::chrono::milliseconds Route::usual_deadline(std::chrono::milliseconds of_gateway) const {
  // As in nginx. Long polling needs more than the 25 seconds of Socket.IO.
  constexpr std::chrono::milliseconds kWebServerDeadline{60'000};
  const bool is_for_web = !url.empty() && of_gateway == kDefaultDeadline;
  return is_for_web ? kWebServerDeadline : of_gateway;
}

bool Route::sends_clients_host() const {
  // An https URL is usually another company's server, which expects its own name.
  constexpr std::string_view kHttps = "https:";
  return preserve_host &&
         (sets_preserve_host || !equals_ignoring_case(std::string_view(url).substr(0, kHttps.size()), kHttps));
}

bool Route::hides(std::string_view canonical) const {
  return !admin_paths && is_internal_path(canonical) && !(health_paths && is_health_path(canonical));
}

void Route::declare(Fields& fields) {
  fields.name("route");
  fields.use_defaults();
  fields.advise(kRouteAdvice);
  fields.add("name", name, "A unique name for metrics, logs and `skerry ctl gateway`. Defaults to the path.");
  add_condition(fields, "hosts", hosts,
                "Host names such as `shop.example` or `*.shop.example`. Defaults to every host.");
  add_condition(
      fields, "path_prefix", path_prefix,
      "Matches this literal path and everything below it. Without it and `path`, the service's REST paths are used.");
  add_condition(fields, "path", path,
                "Matches a whole path. `{name}` and `*` match one segment; a final `{name...}` or `**` matches the "
                "rest. The last may be `{name}:verb`. Write a literal `*`, brace or space percent-encoded.");
  fields.add("match_slash", match_slash, "With `path`: tells `/a` from `/a/`, which otherwise match alike.");
  add_condition(
      fields, "path_regex", path_regex,
      "With `path_prefix`: an RE2 expression that the whole path must match. Its groups are parameters. It sees the "
      "decoded bytes, except `%2F`, `%5C`, `%3B` and `%25`, and may ignore a final slash. A longer prefix wins over "
      "it. One that never matches draws no warning, so try it with `skerry gateway explain`.");
  add_condition(
      fields, "methods", methods,
      "The allowed methods; `GET` implies `HEAD`. Defaults to all. Other methods get 405, not a shorter prefix's "
      "route. A CORS preflight is routed by the method that it announces. CONNECT and TRACE are never routed.");
  add_condition(fields, "match_headers", match_headers,
                "Headers that the request must have. A final `*` matches any rest of a value. A CORS preflight has "
                "none, so it needs a route without them.");
  add_condition(fields, "match_query", match_query,
                "Query parameters that the request must have, matched like headers.");
  add_condition(fields, "match_headers_regex", match_headers_regex,
                "Headers whose whole value must match an RE2 expression.");
  add_condition(fields, "match_query_regex", match_query_regex,
                "Query parameters whose whole value must match an RE2 expression.");
  declare_upstream(fields, *this);
  sets_preserve_host = fields.lookup("preserve_host").is_written();
  if (sets_preserve_host) preserve_host = false;
  fields.add("preserve_host", preserve_host,
             "Sends the client's `Host` upstream, instead of the service's name or the URL's host. For an `https` URL, "
             "the default is `false`.");
  fields.add("grpc", grpc, "With `false`, requests that claim to be gRPC get the same limits and timeouts as others.");
  declare_admin_paths(fields, *this);
  deadline = fields.duration_or("deadline", "deadline_ms", deadline,
                                "The timeout for the response to start: 15s, for a `url` 60s, and none for gRPC.");
  fields.check(check_written_route(*this));
  for (const std::string& method : methods) {
    if (!is_common_method(method))
      fields.warn(fmt::format("\"{}\" is not a common HTTP method; check its spelling", method));
  }
  if (url.ends_with('/') && path_prefix != "/") {
    fields.warn("the url's trailing slash does not strip the prefix; rewrite: {prefix: /} does");
  }
  for (const Feature& feature : all_features()) {
    if (feature.route_settings != nullptr) feature.route_settings(fields, settings);
  }
  const std::optional<TimeoutSettings>& timeouts = settings.get<ProtectionKeys>().timeouts;
  if (timeouts && timeouts->first_byte > deadline.value_or(usual_deadline(kDefaultDeadline)))
    fields.warn("the deadline expires before timeouts.first_byte; raise deadline_ms or deadline");
}

}  // namespace skerry::platform::gateway
