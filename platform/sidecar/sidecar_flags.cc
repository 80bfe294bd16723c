// SPDX-License-Identifier: Apache-2.0
#include "platform/sidecar/sidecar_flags.h"

#include <sstream>
#include <utility>

#include "platform/project/mtls_settings.h"
#include "platform/project/sidecar_entry.h"
#include "skerry/base/internal/text.h"
#include "skerry/discovery/instance_traits.h"
#include "skerry/service/service.h"

namespace skerry::platform {
namespace {

// "--call-timeout" is also SKERRY_SIDECAR_CALL_TIMEOUT.
template <class T>
void read_flag(Service& app, const std::string& name, T& value, std::string help) {
  std::string variable = "SKERRY_SIDECAR_";
  for (const char c : name.substr(2)) variable += c == '-' ? '_' : to_upper(c);
  value = app.flag(name, value, std::move(help), std::move(variable));
}

Result<discovery::HealthCheck> parse_program_check(const std::string& text) {
  const auto traits = discovery::parse_traits({.check = text.starts_with('/') ? "http:" + text : text});
  // The message names the key of the object that is wrong.
  if (!traits && text.starts_with('{')) return fail(Error(traits.error()).annotate("--health-check"));
  if (traits && traits->check && traits->check->kind != discovery::CheckKind::kTtl && !traits->check->tls) {
    return *traits->check;
  }
  return fail(Error::invalid_argument(
      R"(--health-check: expected tcp, /PATH, grpc, grpc:SERVICE or an object such as {{"kind": "tcp"}}, got '{}')",
      text));
}

}  // namespace

Result<> read_sidecar_flags(Service& app, SidecarSettings& settings) {
  std::string check = "tcp";
  std::string subscriptions;
  std::string trusted = kPlatformIdentity;
  read_flag(app, "--port", settings.port, "Port on which the program listens; 0 picks a free port for PORT");
  read_flag(app, "--loopback-only", settings.loopback_only,
            "Exit if the program listens on all addresses; skerry run sets this");
  read_flag(app, "--api-port", settings.api_port, "Port of the loopback API; 0 picks a free port");
  read_flag(app, "--http-proxy", settings.http_proxy, "Set HTTP_PROXY for the program");
  read_flag(app, "--subscribe", subscriptions, "Events for the program: TOPIC=PATH,... or a YAML list");
  read_flag(app, "--health-check", check, "Health check of the program: tcp, /PATH or grpc");
  read_flag(app, "--start-timeout", settings.start_timeout, "How long the program may take to become healthy");
  read_flag(app, "--stop-timeout", settings.stop_timeout, "Time between SIGTERM and SIGKILL");
  read_flag(app, "--unhealthy-timeout", settings.unhealthy_timeout, "Exit if unhealthy for this long; 0: never");
  read_flag(app, "--request-timeout", settings.request_timeout, "How long the program may take to respond");
  read_flag(app, "--max-concurrent-requests", settings.max_concurrent_requests, "Requests waiting for the program");
  read_flag(app, "--call-timeout", settings.call_timeout, "How long a called service may take to respond");
  read_flag(app, "--call-attempts", settings.call_attempts, "Attempts of a call that is safe to repeat");
  read_flag(app, "--max-concurrent-calls", settings.max_concurrent_calls, "Calls waiting for one service");
  read_flag(app, "--breaker-min-calls", settings.breaker_min_calls, "Calls in 10 s before a breaker opens; 0: never");
  read_flag(app, "--breaker-open-time", settings.breaker_open_time, "How long an open breaker rejects calls");
  read_flag(app, "--auth-headers-from", trusted, "Callers whose x-skerry-auth-* headers are passed on: NAME,...");
  std::istringstream names(trusted);
  for (std::string name; std::getline(names >> std::ws, name, ',');) settings.auth_headers_from.push_back(name);
  if (settings.max_concurrent_requests == 0 || settings.max_concurrent_calls == 0 || settings.call_attempts == 0) {
    return fail(Error::invalid_argument(
        "--max-concurrent-requests, --max-concurrent-calls and --call-attempts must be at least 1"));
  }
  Result<discovery::HealthCheck> health_check = parse_program_check(check);
  if (!health_check) return fail(std::move(health_check));
  settings.health_check = *std::move(health_check);
  Result<std::vector<events::internal::Trigger>> triggers = parse_subscriptions(subscriptions, app.name());
  if (!triggers) return fail(std::move(triggers));
  settings.subscriptions = *std::move(triggers);
  return {};
}

}  // namespace skerry::platform
