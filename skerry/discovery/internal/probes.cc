// SPDX-License-Identifier: Apache-2.0
#include "skerry/discovery/internal/probes.h"

#include <chrono>
#include <utility>

#include "grpc/health/v1/health.pb.h"

#include "skerry/async/timeout.h"
#include "skerry/base/internal/text.h"
#include "skerry/grpc/framing.h"
#include "skerry/http/uri.h"
#include "skerry/net/stream.h"
#include "skerry/telemetry/ambient.h"
#include "skerry/telemetry/telemetry.h"

namespace skerry::discovery {
namespace {

constexpr std::size_t kMaxProbeResponseBytes = 64 * 1024;
constexpr std::size_t kMaxQuotedBytes = 200;
constexpr const char* kAnswerDetail = "health_check_answer";

Error unhealthy_answer(std::string message) {
  return Error(Code::kUnavailable, std::move(message)).with_detail(kAnswerDetail, "unhealthy");
}

net::HostPort probed_address(const HealthCheck& check, net::HostPort address) {
  if (check.port != 0) address.port = check.port;
  return address;
}

std::string probed_path(const HealthCheck& check) { return check.path.empty() ? "/ready" : check.path; }

Task<> probe_http(http::Client& client, http::RequestHead head, net::HostPort address) {
  http::Response response = co_await client.send(http::Request(std::move(head)), std::move(address));
  // Reading the body also keeps the connection reusable.
  const std::string body = (co_await response.body.read_all(kMaxProbeResponseBytes).result()).value_or("");
  if (response.status / 100 == 2) co_return;
  const std::string_view quoted = trim_end(std::string_view(body).substr(0, kMaxQuotedBytes), " \t\r\n");
  co_await unhealthy_answer(fmt::format("status {}{}{}", response.status, quoted.empty() ? "" : ": ", quoted));
}

}  // namespace

bool is_unhealthy_answer(const Error& error) { return !error.detail(kAnswerDetail).empty(); }

Task<> probe_instance(ProbeClients clients, HealthCheck check, net::HostPort address, std::string authority) {
  // Checks are frequent and would flood the trace store.
  const telemetry::AttachTelemetry untraced(telemetry::Telemetry::none());
  const net::HostPort target = probed_address(check, std::move(address));
  if (authority.empty()) authority = target.is_unix() ? "localhost" : target.to_string();
  http::RequestHead head{.method = "GET",
                         .target = probed_path(check),
                         .authority = std::move(authority),
                         .scheme = check.tls ? "https" : "http"};
  if (!clients.user_agent.empty()) head.headers.add_validated("user-agent", clients.user_agent);
  if (check.kind == CheckKind::kHttp) {
    co_await probe_http(*clients.http1, std::move(head), target);
  } else if (check.kind == CheckKind::kGrpc) {
    co_await probe_grpc(*clients.http2, std::move(head), target, check.path);
  } else {
    co_await probe_tcp(target);
  }
}

Task<> with_probe_timeout(HealthCheck check, Task<> probing) {
  Result<> probed = co_await with_timeout(std::chrono::milliseconds(check.timeout_ms), std::move(probing)).result();
  if (!probed && probed.error().code() == Code::kDeadlineExceeded) {
    co_await Error::deadline_exceeded("no response within {} ms", check.timeout_ms);
  }
  co_await std::move(probed);
}

std::string describe_probe(const HealthCheck& check, net::HostPort address) {
  const std::string target = probed_address(check, std::move(address)).to_string();
  if (check.kind == CheckKind::kHttp) return "HTTP GET " + target + probed_path(check);
  return (check.kind == CheckKind::kGrpc ? "gRPC " : "TCP ") + target;
}

std::string describe_result(const HealthCheck& check, net::HostPort address, const Result<>& probed) {
  return describe_probe(check, std::move(address)) + (probed ? " passed" : " failed: " + probed.error().message());
}

Task<> probe_tcp(net::HostPort address) { (void)co_await net::connect(std::move(address)); }

Task<ServiceAnswer> probe_service(http::Client& client, std::string expected, net::HostPort address) {
  const telemetry::AttachTelemetry untraced(telemetry::Telemetry::none());
  http::Exchange exchange = co_await client.open(
      {.method = "GET", .target = "/health", .authority = std::move(expected)}, true, std::move(address));
  const http::ResponseHead head = co_await exchange.head();
  ServiceAnswer answer{.name = http::percent_decode(head.headers.get(kServiceHeader).value_or("")).value_or("")};
  if (!answer.name.empty()) co_return answer;
  // Other statuses may come from a limit, a guard or a port with TLS.
  answer.is_other_program = head.status == 404 || head.status / 100 == 2;
  co_return answer;
}

Task<> probe_grpc(http::Client& client, http::RequestHead head, net::HostPort address, std::string service) {
  using Reply = ::grpc::health::v1::HealthCheckResponse;
  head.method = "POST";
  head.target = "/grpc.health.v1.Health/Check";
  head.headers.add_validated("content-type", "application/grpc");
  head.headers.add_validated("te", "trailers");
  ::grpc::health::v1::HealthCheckRequest request;
  request.set_service(service);
  std::string sent;
  grpc::append_frame(sent, false, request.SerializeAsString());
  http::Exchange exchange = co_await client.open(std::move(head), false, std::move(address));
  co_await exchange.write(std::move(sent));
  co_await exchange.finish();
  const http::ResponseHead response = co_await exchange.head();
  http::Body body = std::move(exchange).into_body();
  const std::string received = co_await body.read_all(kMaxProbeResponseBytes);
  const std::string_view status =
      body.trailers().get("grpc-status").value_or(response.headers.get("grpc-status").value_or("none"));
  if (status != "0") co_await unhealthy_answer(fmt::format("the check returned grpc-status {}", status.substr(0, 4)));
  const grpc::Frame frame = co_await grpc::single_frame(received, kMaxProbeResponseBytes);
  Reply reply;
  if (!reply.ParseFromString(std::string(frame.payload)) || reply.status() != Reply::SERVING) {
    co_await unhealthy_answer(fmt::format("the check returned {}", Reply::ServingStatus_Name(reply.status())));
  }
}

}  // namespace skerry::discovery
