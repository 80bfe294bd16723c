// SPDX-License-Identifier: Apache-2.0
//
// Sets, deletes and parses cookies (RFC 6265). The defaults are secure: a cookie is only sent over TLS or to localhost,
// is hidden from scripts, and is not sent with cross-site POST requests.
//
//   co_await http::set_cookie(response, {.name = "session", .value = id, .max_age = 24h});
//   std::optional<std::string_view> session = request.cookie("session");
//   co_await http::delete_cookie(response, {.name = "session"});
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "skerry/http/message.h"

namespace skerry::http {

/// The maximum combined size of name and value. Browsers silently drop larger cookies.
inline constexpr std::size_t kMaxCookieBytes = 4096;

enum class SameSite : std::uint8_t {
  kLax,     ///< Sent when following a link from another site, but not by its forms or scripts.
  kStrict,  ///< Never sent with cross-site requests.
  kNone,    ///< Sent with all requests; requires `secure`.
};

struct Cookie {
  std::string name;
  /// Printable ASCII except space, double quote, comma, semicolon and backslash. Encode other characters, for example
  /// with percent_encode.
  std::string value = {};
  /// The path prefix for which the client sends the cookie.
  std::string path = "/";
  /// The domain that receives the cookie, including subdomains. If empty, only the host that set it does.
  std::string domain = {};
  /// The cookie's lifetime. With nullopt, it lasts until the browser closes.
  std::optional<std::chrono::seconds> max_age = std::nullopt;
  bool secure = true;
  bool http_only = true;
  SameSite same_site = SameSite::kLax;
};

/// Adds the cookie to the response. Fails with INVALID_ARGUMENT, adding nothing, if a browser would reject it: invalid
/// characters, excessive size, SameSite=None without `secure`, or a `__Host-` or `__Secure-` name without the
/// attributes that the prefix requires.
Result<> set_cookie(Response& response, const Cookie& cookie);

/// Tells the client to delete the cookie. Name, path and domain must match those that it was set with.
Result<> delete_cookie(Response& response, Cookie cookie);

/// Returns the cookies of all Cookie headers, in order. Skips malformed pairs, which another application may have set.
/// The views point into `headers`.
std::vector<std::pair<std::string_view, std::string_view>> parse_cookies(const Headers& headers);

}  // namespace skerry::http
