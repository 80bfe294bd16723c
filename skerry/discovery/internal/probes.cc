// SPDX-License-Identifier: Apache-2.0
#include "skerry/discovery/internal/probes.h"

#include <utility>

#include "grpc/health/v1/health.pb.h"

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

}  // namespace

bool is_unhealthy_answer(const Error& error) { return !error.detail(kAnswerDetail).empty(); }

Task<> probe_tcp(net::HostPort address) { (void)co_await net::connect(std::move(address)); }

Task<std::string> probe_service(http::Client& client, std::string expected, net::HostPort address) {
  const telemetry::AttachTelemetry untraced(telemetry::Telemetry::none());
  http::Exchange exchange = co_await client.open(
      {.method = "GET", .target = "/health", .authority = std::move(expected)}, true, std::move(address));
  const http::ResponseHead head = co_await exchange.head();
  co_return http::percent_decode(head.headers.get(kServiceHeader).value_or("")).value_or("");
}

Task<> probe_http(http::Client& client, http::RequestHead head, net::HostPort address) {
  http::Response response = co_await client.send(http::Request(std::move(head)), std::move(address));
  // Reading the body also keeps the connection reusable.
  const std::string body = (co_await response.body.read_all(kMaxProbeResponseBytes).result()).value_or("");
  if (response.status / 100 == 2) co_return;
  co_await unhealthy_answer(
      fmt::format("status {}{}{}", response.status, body.empty() ? "" : ": ", body.substr(0, kMaxQuotedBytes)));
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
