// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/auth/login_cookies.h"

#include <algorithm>
#include <utility>

#include "platform/gateway/headers/request_parts.h"
#include "skerry/auth/internal/crypto.h"
#include "skerry/base/internal/number.h"
#include "skerry/base/internal/text.h"
#include "skerry/http/uri.h"

namespace skerry::platform::gateway {
namespace {

constexpr std::string_view kLoginCookieMarker = "skerry-auth-";
/// Per browser. Abandoned logins would otherwise grow the Cookie header until requests fail.
constexpr std::size_t kMaxPendingLogins = 4;
/// More than the largest max_header_bytes needs.
constexpr std::size_t kMaxSessionParts = 32;
/// For the number of a part and its dot, and for the attributes, which some browsers count.
constexpr std::size_t kPartOverheadBytes = 100;

bool has_secure_callback(const OidcSettings& settings) {
  return http::Uri::parse(settings.redirect_url)->scheme == "https";
}

}  // namespace

std::string session_cookie_name(const std::string& provider, const OidcSettings& settings) {
  // The prefix keeps other subdomains from planting the cookie.
  return fmt::format("{}{}{}", has_secure_callback(settings) ? "__Host-" : "", kLoginCookieMarker, provider);
}

void remove_login_cookies(http::Headers& headers) {
  remove_cookies_if(headers, [](std::string_view name) { return name.contains(kLoginCookieMarker); });
}

LoginCookies::LoginCookies(const std::string& provider, const OidcSettings& settings, std::size_t max_header_bytes)
    : name_(session_cookie_name(provider, settings)),
      secret_(settings.cookie_secret.value),
      client_(settings.issuer + ' ' + settings.client_id),
      is_secure_(has_secure_callback(settings)),
      max_session_bytes_(std::max(max_header_bytes / 4 * 3, http::kMaxCookieBytes)) {}

std::string LoginCookies::seal(std::string_view name, std::string_view plain) const {
  return auth::internal::seal(secret_, fmt::format("{} {}", name, client_), plain);
}

std::string LoginCookies::unseal(std::string_view name, std::string_view text) const {
  return auth::internal::unseal(secret_, fmt::format("{} {}", name, client_), text).value_or("");
}

std::string LoginCookies::part_name(std::size_t part) const {
  return part == 0 ? name_ : fmt::format("{}.{}", name_, part);
}

std::string LoginCookies::pending_name(std::string_view state) const {
  return fmt::format("{}.login.{}", name_, state);
}

std::string LoginCookies::sealed_session(const http::Request& request) const {
  std::string_view first = request.cookie(name_).value_or("");
  if (!first.contains('.')) return std::string(first);
  const std::size_t parts = std::min(parse_number<std::size_t>(take_until(first, '.')).value_or(0), kMaxSessionParts);
  std::string sealed(first);
  for (std::size_t part = 1; part < parts; ++part) sealed.append(request.cookie(part_name(part)).value_or(""));
  return sealed;
}

std::optional<LoginSession> LoginCookies::open_session(std::string_view sealed) const {
  Result<LoginSession> session = parse_json<LoginSession>(unseal(name_, sealed));
  if (!session || session->expires <= login_time()) return std::nullopt;
  return *std::move(session);
}

Result<> LoginCookies::set_session(const http::Request& request, http::Response& response,
                                   const LoginSession& session) const {
  const std::string sealed = seal(name_, to_json(session));
  const std::size_t part_bytes =
      http::kMaxCookieBytes - std::min(name_.size() + kPartOverheadBytes, http::kMaxCookieBytes / 2);
  const std::size_t parts = (sealed.size() + part_bytes - 1) / part_bytes;
  if (sealed.size() > max_session_bytes_ || parts > kMaxSessionParts) {
    return fail(Error::internal(
        "the session needs {} bytes of cookies, and may have {}; list the needed claims in session_claims, or raise "
        "gateway.max_header_bytes",
        sealed.size(), max_session_bytes_));
  }
  for (std::size_t part = 0; part < parts; ++part) {
    http::Cookie piece = cookie(part_name(part));
    piece.value =
        (part == 0 && parts > 1 ? fmt::format("{}.", parts) : "") + sealed.substr(part * part_bytes, part_bytes);
    piece.max_age = std::chrono::seconds(std::max<std::int64_t>(session.expires - login_time(), 1));
    if (Result<> set = http::set_cookie(response, piece); !set) return set;
  }
  return delete_parts(request, response, parts);
}

Result<> LoginCookies::delete_session(const http::Request& request, http::Response& response) const {
  Result<> deleted = http::delete_cookie(response, cookie(name_));
  return deleted ? delete_parts(request, response, 1) : deleted;
}

Result<> LoginCookies::delete_parts(const http::Request& request, http::Response& response, std::size_t first) const {
  for (std::size_t part = first; part < kMaxSessionParts; ++part) {
    if (!request.cookie(part_name(part))) continue;
    if (Result<> deleted = http::delete_cookie(response, cookie(part_name(part))); !deleted) return deleted;
  }
  return {};
}

Result<> LoginCookies::set_pending(const http::Request& request, http::Response& response, std::string_view state,
                                   std::string_view json, std::chrono::seconds lifetime) const {
  http::Cookie login = cookie(pending_name(state));
  login.value = seal(login.name, json);
  login.max_age = lifetime;
  Result<> set = http::set_cookie(response, login);
  // Browsers send the oldest cookie first.
  auto sent = http::parse_cookies(request.headers);
  std::erase_if(sent, [prefix = pending_name("")](const auto& one) { return !one.first.starts_with(prefix); });
  for (std::size_t i = 0; set && i + kMaxPendingLogins <= sent.size(); ++i)
    set = http::delete_cookie(response, cookie(std::string(sent[i].first)));
  return set;
}

std::string LoginCookies::pending(const http::Request& request, std::string_view state) const {
  const std::string name = pending_name(state);
  return unseal(name, request.cookie(name).value_or(""));
}

Result<> LoginCookies::delete_pending(http::Response& response, std::string_view state) const {
  return http::delete_cookie(response, cookie(pending_name(state)));
}

}  // namespace skerry::platform::gateway
