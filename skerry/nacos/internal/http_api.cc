// SPDX-License-Identifier: Apache-2.0
#include "skerry/nacos/internal/http_api.h"

#include <utility>

#include "skerry/base/clock.h"
#include "skerry/base/internal/text.h"
#include "skerry/http/client.h"
#include "skerry/nacos/internal/envelope.h"
#include "skerry/telemetry/ambient.h"
#include "skerry/telemetry/log.h"
#include "skerry/telemetry/telemetry.h"

namespace skerry::nacos {
namespace {

constexpr std::size_t kMaxHttpReplyBytes = 1 << 20;
constexpr std::size_t kMaxQuotedReplyBytes = 200;
constexpr std::chrono::minutes kRenewalRetryDelay{1};

}  // namespace

Task<std::string> HttpApi::send(net::HostPort server, std::string method, std::string target, http::Query form) {
  const telemetry::AttachTelemetry untraced(telemetry::Telemetry::none());
  http::Client client({.tls = settings_.tls, .total_timeout = settings_.timeout});
  http::RequestHead head{.method = std::move(method),
                         .target = settings_.context_path + target,
                         .authority = server.to_string(),
                         .scheme = settings_.has_http_tls ? "https" : "http"};
  (void)head.headers.add("content-type", "application/x-www-form-urlencoded");
  Result<http::Response> response =
      co_await client.send(http::Request(std::move(head), form.to_string()), server).result();
  if (!response) co_return Error::unavailable("{}", response.error().message());
  std::string body = co_await response->body.read_all(kMaxHttpReplyBytes);
  const int status = response->status;
  if (status == 200) co_return body;
  Code code = status == 400 ? Code::kInvalidArgument : Code::kUnavailable;
  if (status == 401 || status == 403) code = Code::kPermissionDenied;
  co_return Error::make(code, "status {}: {}", status, utf8_prefix(body, kMaxQuotedReplyBytes))
      .with_detail("status", std::to_string(status));
}

Task<> HttpApi::log_in(net::HostPort server) {
  std::string password = co_await settings_.login.current_password();
  http::Query form;
  form.add("username", settings_.login.username);
  form.add("password", std::move(password));
  Result<std::string> reply = co_await send(server, "POST", "/v3/auth/user/login", form).result();
  if (!reply && (reply.error().detail("status") == "404" || reply.error().detail("status") == "501")) {
    reply = co_await send(server, "POST", "/v1/auth/users/login", form).result();
  }
  if (!reply) {
    const bool is_refused = reply.error().code() == Code::kPermissionDenied;
    co_await Error::make(is_refused ? Code::kPermissionDenied : Code::kUnavailable, "cannot log in as {}: {}{}",
                         settings_.login.username, reply.error().message(),
                         is_refused ? "; check NACOS_USERNAME and NACOS_PASSWORD" : "");
  }
  const boost::json::value json = parse_json_value(*reply).value_or(nullptr);
  std::string granted = LooseJson(json)["accessToken"].text();
  if (granted.empty()) co_await Error::unavailable("the login gave no token; check the port and context_path");
  token_ = std::move(granted);
  renew_at_ = steady_now() + std::chrono::seconds(LooseJson(json)["tokenTtl"].number(18'000)) / 2;
}

Task<std::string> HttpApi::token(net::HostPort server, std::string refused) {
  if (settings_.login.username.empty()) co_return std::string();
  const auto guard = co_await mutex_.lock();
  const bool is_usable = !token_.empty() && token_ != refused;
  if ((is_usable || (token_.empty() && refused.empty())) && steady_now() < renew_at_) co_return std::string(token_);
  const Result<> renewed = co_await log_in(std::move(server)).result();
  if (!renewed) {
    // The server may need no login, so calls go without a token until it refuses one.
    if (!is_usable && renewed.error().code() == Code::kPermissionDenied) {
      token_.clear();
      renew_at_ = std::chrono::steady_clock::time_point::max();
    }
    if (!is_usable) co_return renewed.error();
    renew_at_ = steady_now() + kRenewalRetryDelay;
    log::warning("cannot renew the Nacos token; using the last one", {{"error", renewed.error().message()}});
  }
  co_return std::string(token_);
}

}  // namespace skerry::nacos
