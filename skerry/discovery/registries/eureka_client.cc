// SPDX-License-Identifier: Apache-2.0
#include "skerry/discovery/registries/eureka_client.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "skerry/async/timeout.h"
#include "skerry/base/clock.h"
#include "skerry/base/encoding.h"
#include "skerry/discovery/instance_traits.h"
#include "skerry/discovery/internal/settings.h"
#include "skerry/discovery/registries/retry_pause.h"
#include "skerry/etcd/connect.h"
#include "skerry/telemetry/ambient.h"
#include "skerry/telemetry/telemetry.h"

namespace skerry::discovery {
namespace {

constexpr std::uint16_t kEurekaPort = 8761;
constexpr std::chrono::minutes kEurekaReturnDelay{5};

http::ClientOptions eureka_http_options(const EurekaSettings& settings) {
  http::ClientOptions options{.tls = settings.tls, .decompress_bytes_max = kMaxEurekaReplyBytes};
  options.backoff.max = etcd::kReconnectMax;
  return options;
}

}  // namespace

Result<EurekaSettings> EurekaSettings::from(RegistryUrl url, const RegistryUrl::Environment& environment) {
  Result<> known = url.allow_only({"username", "password_file", "ca_file", "cert_file", "key_file", "check", "timeout",
                                   "refresh_interval", "renew_interval", "max_services"});
  if (!known) return fail(std::move(known));
  if (url.servers.empty() || url.path.contains(',')) {
    return fail(Error::invalid_argument("expected {}://HOST:PORT,HOST:PORT/PATH", url.scheme));
  }
  url.set_default_port(kEurekaPort);
  Result<std::shared_ptr<net::TlsClient>> tls = url.tls_by_scheme();
  if (!tls) return fail(std::move(tls));
  Result<http::internal::ServerLogin> login = url.login("EUREKA", environment);
  if (!login) return fail(std::move(login));
  const std::string check = url.parameter("check", "tcp");
  const Result<InstanceTraits> traits = parse_traits({.check = check == "none" ? "" : check});
  if (!traits || (traits->check && traits->check->kind == CheckKind::kTtl)) {
    return fail(Error::invalid_argument("check: expected none, tcp, http:/PATH, grpc, or such a check as JSON"));
  }
  EurekaSettings settings{url.servers, url.path.empty() ? "/eureka" : "/" + url.path, *tls, *login, traits->check};
  for (const auto& [name, value] :
       {std::pair("timeout", &settings.timeout), std::pair("refresh_interval", &settings.refresh_interval),
        std::pair("renew_interval", &settings.renew_interval)}) {
    const Result<std::chrono::milliseconds> read = url.duration(name, *value);
    if (!read) return fail(read.error());
    *value = *read;
  }
  return settings;
}

EurekaClient::EurekaClient(EurekaSettings settings)
    : settings_(std::move(settings)), http_(eureka_http_options(settings_)) {}

Task<EurekaReply> EurekaClient::exchange(std::size_t server, std::string method, std::string target, std::string body) {
  const std::string password = co_await settings_.login.current_password();
  const telemetry::AttachTelemetry untraced(telemetry::Telemetry::none());
  http::RequestHead head{.method = method,
                         .target = settings_.path + target,
                         .authority = settings_.servers[server].to_string(),
                         .scheme = settings_.tls ? "https" : "http"};
  (void)head.headers.add("accept", "application/json");
  if (!body.empty()) (void)head.headers.add("content-type", "application/json");
  if (!settings_.login.username.empty()) {
    (void)head.headers.add("authorization", "Basic " + base64_encode(settings_.login.username + ":" + password));
  }
  http::Response response =
      co_await http_.send(http::Request(std::move(head), std::move(body)), settings_.servers[server]);
  const int status = response.status;
  EurekaReply reply{.found = status / 100 == 2, .server = server};
  reply.body = co_await response.body.read_all(kMaxEurekaReplyBytes);
  if (status == 404 && (method == "POST" || target == "/apps")) {
    co_return Error::unavailable("there is no API at {}; check the path in the URL", settings_.path);
  }
  if (reply.found || status == 404 || (status == 403 && target == "/apps/delta")) co_return reply;
  if (status == 403 && method == "GET") {
    co_return Error::unavailable("status 403; either the server has just started empty, or this user may not read");
  }
  if (status / 100 == 3) {
    co_return Error::unavailable("status {}, a redirect; check the URL, and that the server takes Basic authentication",
                                 status);
  }
  if (status == 401 || status == 403) {
    co_return Error::permission_denied(
        "status {}; check EUREKA_USERNAME and EUREKA_PASSWORD{}", status,
        method == "GET" ? "" : ", and that the server exempts its API from CSRF protection");
  }
  const Code code = status == 400 ? Code::kFailedPrecondition : Code::kUnavailable;
  co_return with_asked_pause(response.headers, Error::make(code, "status {}: {}", status, as_reason(reply.body)));
}

Task<EurekaReply> EurekaClient::call(std::string method, std::string target, std::string body) {
  const std::size_t count = settings_.servers.size();
  std::size_t server = steady_now() < return_at_.load() ? current_.load() : 0;
  std::optional<Error> refusal;
  for (std::size_t tried = 1;; ++tried) {
    Result<EurekaReply> reply =
        co_await with_timeout(settings_.timeout, exchange(server, method, target, body)).result();
    if (reply) {
      was_accepted_ = true;
      co_return *std::move(reply);
    }
    const Code code = reply.error().code();
    const bool is_refused = code == Code::kPermissionDenied || code == Code::kFailedPrecondition;
    Error error = Error::make(is_refused ? code : Code::kUnavailable, "Eureka at {}: {}",
                              settings_.servers[server].to_string(), reply.error().message());
    if (const auto pause = retry_after(reply.error())) error = retry_after(*pause, std::move(error));
    if (is_refused) refusal = error;
    if (tried == count) co_return refusal.value_or(error).as_server_fault();
    current_ = server = (server + 1) % count;
    return_at_ = steady_now() + kEurekaReturnDelay;
  }
}

Task<std::optional<EurekaEntry>> EurekaClient::read(std::string path) {
  const EurekaReply reply = co_await call("GET", std::move(path));
  std::optional<EurekaEntry> entry;
  if (reply.found) entry = co_await parse_eureka_entry(reply.body);
  co_return entry;
}

Task<std::int64_t> EurekaClient::write(Instance instance) {
  // Eureka confirms a registration but ignores it if the listed one has a later time stamp, as from a faster clock.
  const std::optional<EurekaEntry> listed = co_await read(eureka_path(name_of(instance)));
  const std::int64_t listed_ms =
      listed ? std::min(listed->changed_ms, std::numeric_limits<std::int64_t>::max() - 1) : 0;
  const std::int64_t now = system_now().time_since_epoch() / std::chrono::milliseconds(1);
  last_change_ms_ = std::max(now, last_change_ms_ + 1);
  const std::int64_t changed_ms = std::max(last_change_ms_.load(), listed_ms + 1);
  std::string body = co_await eureka_registration(instance, settings_.renew_interval, changed_ms);
  (void)co_await call("POST", eureka_path(instance.service), std::move(body));
  co_return changed_ms;
}

}  // namespace skerry::discovery
