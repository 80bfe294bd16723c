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

std::string probed_address(const discovery::HealthCheck& check, const std::string& address) {
  return check.port == 0 ? address : fmt::format("{}:{}", address.substr(0, address.rfind(':')), check.port);
}

std::string probed_path(const discovery::HealthCheck& check) { return check.path.empty() ? "/ready" : check.path; }

Task<std::string> read_admin_body(http::Client* client, std::string url) {
  http::Response response = co_await http::error_for_status(co_await client->get(std::move(url)));
  co_return co_await response.body.read_all(kMaxAdminBodyBytes);
}

}  // namespace

std::string Prober::describe(const discovery::HealthCheck& check, const std::string& address) {
  const std::string target = probed_address(check, address);
  if (check.kind == discovery::CheckKind::kHttp) return "HTTP GET " + target + probed_path(check);
  return (check.kind == discovery::CheckKind::kGrpc ? "gRPC " : "TCP ") + target;
}

Task<> Prober::probe(discovery::HealthCheck check, std::string address) {
  const telemetry::AttachTelemetry untraced(telemetry::Telemetry::none());
  const std::chrono::milliseconds limit(check.timeout_ms);
  Result<> probed = co_await with_timeout(limit, ask(std::move(check), std::move(address))).result();
  if (probed) co_return;
  if (probed.error().code() == Code::kDeadlineExceeded) {
    co_await Error::deadline_exceeded("no response within {} ms", limit.count());
  }
  const bool has_answered = discovery::is_unhealthy_answer(probed.error());
  co_await Error(has_answered ? Code::kFailedPrecondition : Code::kUnavailable, probed.error().message());
}

Task<> Prober::ask(discovery::HealthCheck check, std::string address) {
  const net::HostPort target = co_await net::HostPort::parse(probed_address(check, address));
  http::RequestHead head{.method = "GET",
                         .target = probed_path(check),
                         .authority = target.is_unix() ? "localhost" : target.to_string(),
                         .scheme = check.tls ? "https" : "http"};
  head.headers.add_validated("user-agent", "skerry-health-check");
  if (check.kind == discovery::CheckKind::kHttp) {
    co_await discovery::probe_http(http1_, std::move(head), target);
  } else if (check.kind == discovery::CheckKind::kGrpc) {
    co_await discovery::probe_grpc(http2_, std::move(head), target, check.path);
  } else {
    co_await discovery::probe_tcp(target);
  }
}

Task<std::string> Prober::read(std::string address, std::string path, std::chrono::seconds timeout) {
  const telemetry::AttachTelemetry untraced(telemetry::Telemetry::none());
  co_return co_await with_timeout(timeout, read_admin_body(&http1_, "http://" + address + path));
}

}  // namespace skerry::platform
