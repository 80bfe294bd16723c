// SPDX-License-Identifier: Apache-2.0
#include "skerry/config/centres/http_servers.h"

#include "skerry/async/timeout.h"
#include "skerry/base/internal/text.h"
#include "skerry/base/json.h"
#include "skerry/etcd/connect.h"
#include "skerry/telemetry/ambient.h"
#include "skerry/telemetry/telemetry.h"

namespace skerry::config::internal {
namespace {

constexpr std::size_t kMaxQuotedBytes = 200;

http::ClientOptions centre_http_options(std::shared_ptr<net::TlsClient> tls) {
  http::ClientOptions options{.tls = std::move(tls)};
  options.backoff.max = etcd::kReconnectMax;
  return options;
}

}  // namespace

Result<std::unique_ptr<HttpServers>> HttpServers::make(const http::internal::ServerUrl& url, std::string credentials) {
  if (url.servers.empty()) return fail(Error::invalid_argument("expected {}://HOST:PORT", url.scheme));
  const auto tls = url.tls_by_scheme();
  if (!tls) return fail(tls.error());
  const auto timeout = url.duration("timeout", std::chrono::seconds(10));
  if (!timeout) return fail(timeout.error());
  return std::make_unique<HttpServers>(url.servers, *tls, *timeout, std::move(credentials));
}

HttpServers::HttpServers(std::vector<net::HostPort> servers, std::shared_ptr<net::TlsClient> tls,
                         std::chrono::milliseconds timeout, std::string credentials)
    : servers_(std::move(servers)),
      scheme_(tls ? "https" : "http"),
      timeout_(timeout),
      credentials_(std::move(credentials)),
      http_(centre_http_options(std::move(tls))) {}

Task<HttpReply> HttpServers::exchange(net::HostPort server, http::RequestHead head, std::string body) {
  const telemetry::AttachTelemetry untraced(telemetry::Telemetry::none());
  head.authority = server.to_string();
  head.scheme = scheme_;
  http::Response response = co_await http_.send(http::Request(std::move(head), std::move(body)), server);
  std::string text = co_await response.body.read_all(kMaxJsonBytes);
  const int status = response.status;
  if (status == 200 || status == 404) co_return HttpReply{status == 200, std::move(response.headers), std::move(text)};
  if (status == 401 || status == 403) co_return Error::permission_denied("status {}; check {}", status, credentials_);
  co_return Error::unavailable("status {}: {}", status, utf8_prefix(text, kMaxQuotedBytes));
}

Task<HttpReply> HttpServers::call(http::RequestHead head, std::string body, std::chrono::milliseconds hold,
                                  Absence absence) {
  const std::size_t first = current_;
  std::optional<Error> refusal;
  for (std::size_t tried = 0;; ++tried) {
    const std::size_t server = (first + tried) % servers_.size();
    Result<HttpReply> reply = co_await with_timeout(timeout_ + hold, exchange(servers_[server], head, body)).result();
    if (reply && !reply->found && absence == Absence::kFault) {
      reply = fail(
          Error::unavailable("status 404 for {}; check the path, the label and the server's repository", head.target));
    }
    if (reply) {
      current_ = server;
      co_return *std::move(reply);
    }
    const Error error = std::move(reply).error().annotate(servers_[server].to_string());
    // One server alone can refuse a valid login, as while the password is being changed.
    if (error.code() == Code::kPermissionDenied) refusal = error;
    if (tried + 1 == servers_.size()) co_return refusal.value_or(error);
  }
}

}  // namespace skerry::config::internal
