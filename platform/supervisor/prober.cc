// SPDX-License-Identifier: Apache-2.0
#include "platform/supervisor/prober.h"

#include <utility>

#include "skerry/async/timeout.h"
#include "skerry/discovery/internal/probes.h"
#include "skerry/http/response_error.h"
#include "skerry/telemetry/telemetry.h"

namespace skerry::platform {
namespace {

constexpr std::size_t kMaxAdminBodyBytes = std::size_t{32} << 20;

Task<std::string> read_admin_body(http::Client* client, std::string url) {
  http::Response response = co_await http::error_for_status(co_await client->get(std::move(url)));
  co_return co_await response.body.read_all(kMaxAdminBodyBytes);
}

}  // namespace

std::string Prober::describe(const discovery::HealthCheck& check, const std::string& address) {
  const Result<net::HostPort> target = net::HostPort::parse(address);
  return target ? discovery::describe_probe(check, *target) : "the probe of " + address;
}

Task<> Prober::probe(discovery::HealthCheck check, std::string address) {
  const net::HostPort target = co_await net::HostPort::parse(address);
  Task<> probing = discovery::probe_instance({&http1_, &http2_}, check, target);
  Result<> probed = co_await discovery::with_probe_timeout(std::move(check), std::move(probing)).result();
  if (probed || probed.error().code() == Code::kDeadlineExceeded) co_return co_await std::move(probed);
  const bool has_answered = discovery::is_unhealthy_answer(probed.error());
  co_await Error(has_answered ? Code::kFailedPrecondition : Code::kUnavailable, probed.error().message());
}

Task<std::string> Prober::read(std::string address, std::string path, std::chrono::seconds timeout) {
  const telemetry::AttachTelemetry untraced(telemetry::Telemetry::none());
  co_return co_await with_timeout(timeout, read_admin_body(&http1_, "http://" + address + path));
}

Task<bool> Prober::admits_changes(std::string address, std::chrono::seconds timeout) {
  constexpr int kUnauthorized = 401;
  const telemetry::AttachTelemetry untraced(telemetry::Telemetry::none());
  const net::HostPort target = co_await net::HostPort::parse(address);
  http::Request request({.method = "POST", .target = "/health", .authority = address});
  const http::Response response = co_await with_timeout(timeout, http1_.send(std::move(request), target));
  co_return response.status != kUnauthorized;
}

}  // namespace skerry::platform
