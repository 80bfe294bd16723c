// SPDX-License-Identifier: Apache-2.0
#include "platform/hosting/port_access.h"

#include <optional>
#include <utility>

#include "skerry/async/blocking.h"
#include "skerry/auth/internal/port_guard.h"
#include "skerry/http/middleware.h"
#include "skerry/http/uri.h"
#include "skerry/process/options.h"

namespace skerry::platform {
namespace {

Task<http::Response> admit_admin_request(std::string token, bool is_exposed, http::Request request, http::Next next) {
  // Monitoring may reach a loopback listener through a proxy, under any name.
  const bool is_monitoring = request.path() == "/metrics" || request.path() == "/health" || request.path() == "/ready";
  if (!is_exposed && !is_monitoring) co_await auth::internal::PortGuard().check_site(request);
  if (request.method != "GET" && request.method != "HEAD") {
    if (is_exposed && token.empty()) {
      co_return Error::permission_denied(
          "this admin listener accepts changes only if the server and its client have the same token in {}",
          kAdminTokenVariable);
    }
    co_await auth::internal::PortGuard(token).check_token(request);
  }
  co_return co_await next(std::move(request));
}

}  // namespace

Result<std::string> token_in_variable(const char* variable) {
  std::string text = process_variable(variable).value_or("");
  if (text.empty()) return text;
  return auth::internal::parse_port_token(text, variable);
}

Task<PortToken> port_token(const char* variable, bool is_exposed, std::filesystem::path directory) {
  std::string token = co_await token_in_variable(variable);
  if (!token.empty() || !is_exposed) co_return PortToken{std::move(token), variable};
  const std::filesystem::path file = directory / kTokenFile;
  token = co_await blocking([&file] { return auth::internal::load_port_token(file); });
  co_return PortToken{std::move(token), file.string()};
}

Result<http::Handler> guard_admin_changes(http::Handler handler, const net::Address& address) {
  Result<std::string> token = token_in_variable(kAdminTokenVariable);
  if (!token) return fail(std::move(token));
  const auto check = [secret = *std::move(token), is_exposed = !address.is_loopback()](http::Request request,
                                                                                       http::Next next) {
    return admit_admin_request(secret, is_exposed, std::move(request), next);
  };
  return http::wrap(check, std::move(handler));
}

Result<std::vector<std::string>> allowed_hosts_of(std::vector<std::string> given, const std::string& listen) {
  for (const std::string& host : given) {
    const Result<http::Authority> parsed = http::Authority::parse(host);
    if (parsed && !parsed->port && !host.contains('*')) continue;
    return fail(
        Error::invalid_argument("--allowed-host: expected a host name without scheme, port or *, got \"{}\"", host));
  }
  const Result<net::HostPort> own = net::HostPort::parse(listen);
  if (own && own->host != "localhost" && !net::Address::from_ip(own->host, 0)) given.push_back(own->host);
  return given;
}

}  // namespace skerry::platform
