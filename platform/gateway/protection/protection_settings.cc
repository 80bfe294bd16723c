// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/protection/protection_settings.h"

#include <algorithm>
#include <utility>

#include "platform/gateway/stage/range_checks.h"
#include "platform/gateway/stage/sockets.h"
#include "skerry/base/internal/text.h"
#include "skerry/http/headers.h"
#include "skerry/http/uri.h"

namespace skerry::platform::gateway {
namespace {

constexpr std::uint32_t kMaxRetryAttempts = 10;

void add_statuses(Fields& fields, std::vector<int>& statuses, std::string_view text) {
  fields.add("statuses", statuses, text);
  for (const int status : statuses) fields.check(check_range("statuses", status, 200, 599));
}

}  // namespace

void HealthCheckSettings::declare(Fields& fields) {
  const bool has_path = fields.add("path", path, "The target of the GET request.");
  if (!path.starts_with('/') || std::ranges::any_of(path, [](char c) { return c <= ' ' || c > '~'; })) {
    fields.check(fail(invalid_field("path", "expected a path such as /health")));
  }
  fields.add("grpc", grpc, "Calls grpc.health.v1.Health/Check instead.");
  if (fields.add("grpc_service", grpc_service, "The service to ask about, instead of the server. Implies `grpc`.")) {
    grpc = true;
  }
  if (grpc && has_path) fields.check(fail(invalid_field("path", "a gRPC check has no path")));
  add_positive(fields, "port", port, "The port to check, if it differs from the instance's.");
  add_statuses(fields, statuses, "The statuses that count as healthy. By default, 200 to 399.");
  add_positive(fields, "interval", interval, "The pause between two rounds of checks.");
  add_positive(fields, "timeout", timeout, "How long one check may take.");
  add_positive(fields, "unhealthy_threshold", unhealthy_threshold,
               "Consecutive failures that make an instance unhealthy.");
  add_positive(fields, "healthy_threshold", healthy_threshold, "Consecutive passes that make it healthy again.");
}

void OutlierSettings::declare(Fields& fields) {
  add_positive(fields, "consecutive_failures", consecutive_failures,
               "Failed requests in a row that eject an instance.");
  add_statuses(fields, statuses, "The statuses that count as failures, besides timeouts and connection errors.");
  add_positive(fields, "base_ejection_time", base_ejection_time, "The nth ejection in a row lasts n times this long.");
  add_positive(fields, "max_ejection_time", max_ejection_time, "The longest ejection.");
  add_in_range(fields, "max_ejection_percent", max_ejection_percent, 0, 100,
               "The share of instances that may be ejected at once.");
  add_positive(fields, "abandoned_after", abandoned_after,
               "A request that has waited this long counts as failed even if its client gives up.");
}

void RetryBudgetSettings::declare(Fields& fields) {
  add_in_range(fields, "percent", percent, 1, 100, "The retries that 100 successful requests earn.");
  add_positive(fields, "burst", burst, "The most retries that can be saved up. The budget starts full.");
}

void UpstreamSettings::declare(Fields& fields) {
  fields.add("addresses", addresses,
             "Fixed instances as `host:port` or `unix:/path`, instead of the registry or the URL's host.");
  for (const net::HostPort& address : addresses) check_socket_address(fields, "addresses", address.host);
  add_positive(fields, "connect_timeout", connect_timeout,
               "The timeout for connecting to one instance. By default, 2s.");
  add_positive(fields, "idle_timeout", idle_timeout,
               "How long an unused connection is kept. By default 50s, or less if the server announces a timeout. Keep "
               "it below the server's, or a POST can meet a closing connection.");
  add_positive(fields, "max_connections", max_connections,
               "Replaces `max_connections_per_instance` or `max_connections_per_url`.");
  if (fields.add("host", host, "The `Host` that the upstream gets, whatever its routes say.") &&
      !http::is_valid_authority(host)) {
    fields.refuse("host", "expected a host name, with or without a port");
  }
  if (fields.add("preserve_host", preserve_host, "Replaces the `preserve_host` of its routes.") && !host.empty())
    fields.refuse("preserve_host", "set either host or preserve_host");
  fields.add("health_check", health_check,
             "Active health checks. A new instance counts as healthy. A check that all instances fail is ignored.");
  fields.add("outlier_detection", outlier_detection,
             "Passive health checks. Failures that one client causes eject an instance only for that client. On unless "
             "set to false.");
  add_in_range(fields, "panic_threshold", panic_threshold, 0, 100,
               "If a smaller percentage of instances is healthy, the checks are ignored.");
  add_positive(fields, "max_dns_addresses", max_dns_addresses,
               "The most addresses of the URL's host that get requests. The host is looked up every 5 s, and its last "
               "addresses are kept while that fails.");
  fields.add("retry_budget", retry_budget, "Limits the retries of all routes to this upstream.");
}

void UpstreamKeys::declare(Fields& fields) {
  fields.add("upstreams", upstreams,
             "Settings by service name or route URL. `\"*\"` is for upstreams that are not listed.");
  for (auto& [name, settings] : std::exchange(upstreams, {})) {
    if (name == "*" && !settings.addresses.empty()) {
      fields.check(fail(invalid_field("upstreams.*.addresses", "name the upstream that has these addresses")));
    }
    const bool has_socket = is_socket_url(name) || std::ranges::any_of(settings.addresses, &net::HostPort::is_unix);
    if (has_socket && settings.health_check && settings.health_check->port)
      fields.check(fail(invalid_field("upstreams", name + " has a socket, so its health_check cannot have a port")));
    // The same form as a route's URL, which has neither a default port nor a final slash.
    const Result<http::Uri> url = http::Uri::parse(name);
    const std::string key = url ? url->scheme + "://" + url->authority() : name;
    if (!upstreams.emplace(key, std::move(settings)).second) {
      fields.check(fail(invalid_field("upstreams", key + " is listed twice; remove one")));
    }
  }
}

UpstreamSettings UpstreamKeys::of(const std::string& upstream) const {
  // The settings for all others are written for HTTP, and their health check would fail.
  for (const std::string& name : {upstream, upstream.starts_with(kTcpScheme) ? upstream : "*"}) {
    if (const auto found = upstreams.find(name); found != upstreams.end()) return found->second;
  }
  return {};
}

void RetrySettings::declare(Fields& fields) {
  add_in_range(fields, "attempts", attempts, 1, kMaxRetryAttempts,
               "The most attempts, including the first. By default, 3.");
  fields.add("methods", methods, "The methods that may be repeated after an upstream has seen the request.");
  for (std::string& method : methods) {
    if (method == "*" || !http::is_valid_field_name(method)) {
      fields.check(fail(invalid_field("methods", "expected methods such as GET")));
    }
    method = upper_case(method);
  }
  add_statuses(fields, statuses, "The statuses to retry, besides broken connections and first-byte timeouts.");
  add_positive(fields, "backoff", backoff,
               "The first delay after such a status. It doubles up to tenfold, with jitter.");
  fields.add_size("max_body_bytes", max_body_bytes,
                  "The largest body that is kept in memory for a retry. It needs a `Content-Length`.");
}

void TimeoutSettings::declare(Fields& fields) {
  add_positive(fields, "first_byte", first_byte,
               "How long one attempt waits for the response to start. Set it below your clients' timeouts, because a "
               "request that they abandon counts against no instance.");
  add_positive(fields, "idle", idle,
               "How long a response body, a gRPC stream or a WebSocket may be silent. The default is "
               "`stream_idle_timeout`, and none for gRPC.");
}

void BreakerSettings::declare(Fields& fields) {
  fields.add("per_instance", per_instance, "Whether the route has a breaker for each instance, or one for all.");
  add_in_range(fields, "failure_percent", failure_percent, 1, 100,
               "The share of failed requests that opens the circuit.");
  add_positive(fields, "min_requests", min_requests, "The circuit stays closed while the window has fewer requests.");
  add_positive(fields, "window", window, "How far back requests are counted.");
  add_positive(fields, "open_time", open_time, "How long the circuit stays open before it admits probes.");
  add_positive(fields, "probes", probes, "The successful requests that close the circuit again.");
  add_statuses(fields, statuses, "The statuses that count as failures, besides timeouts and connection errors.");
}

void ProtectionKeys::declare(Fields& fields) {
  fields.add("retry", retry,
             "Which requests are sent again. One that no instance has seen is always tried up to three times. A retry "
             "prefers another instance. On unless set to false.");
  fields.add("timeouts", timeouts, "Upstream timeouts, besides `deadline`.");
  fields.add("circuit_breaker", circuit_breaker,
             "Stops sending this route's requests where most of them fail. A body that breaks off counts as a failure. "
             "If one client address has caused six of the last eight, only that address is rejected.");
}

}  // namespace skerry::platform::gateway
