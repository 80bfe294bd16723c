// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/cookie.h"

#include <algorithm>

#include "skerry/http/internal/characters.h"

namespace skerry::http {
namespace {

// RFC 6265 section 4.1.1: cookie-octet.
bool is_cookie_value(std::string_view value) {
  return std::ranges::all_of(value, [](char character) {
    return character > 0x20 && character < 0x7f && !internal::contains("\",;\\", character);
  });
}

bool is_attribute_value(std::string_view value) {
  return std::ranges::all_of(value,
                             [](char character) { return character >= 0x20 && character < 0x7f && character != ';'; });
}

Result<> check(const Cookie& cookie) {
  const auto refuse = [&](std::string_view problem) {
    return fail(Error::invalid_argument("invalid cookie {}: {}", cookie.name, problem));
  };
  if (!internal::is_token(cookie.name))
    return fail(Error::invalid_argument("invalid cookie name: expected an HTTP token"));
  if (!is_cookie_value(cookie.value)) return refuse("the value has invalid characters; use percent_encode()");
  if (cookie.name.size() + cookie.value.size() > kMaxCookieBytes)
    return refuse("name and value exceed the browser limit of 4096 bytes");
  if (!cookie.path.starts_with('/') || !is_attribute_value(cookie.path)) return refuse("invalid Path attribute");
  if (!cookie.domain.empty() && !internal::all_of_class(cookie.domain, internal::kHostCharacter)) {
    return refuse("invalid Domain attribute");
  }
  if (cookie.same_site == SameSite::kNone && !cookie.secure) return refuse("SameSite=None requires Secure");
  const bool for_host = cookie.name.starts_with("__Host-");
  if ((for_host || cookie.name.starts_with("__Secure-")) && !cookie.secure)
    return refuse("the __Host- and __Secure- prefixes require Secure");
  if (for_host && (cookie.path != "/" || !cookie.domain.empty()))
    return refuse("the __Host- prefix requires Path=/ and no Domain");
  return {};
}

std::string_view same_site_name(SameSite same_site) {
  switch (same_site) {
    case SameSite::kStrict:
      return "Strict";
    case SameSite::kNone:
      return "None";
    case SameSite::kLax:
      break;
  }
  return "Lax";
}

}  // namespace

Result<> set_cookie(Response& response, const Cookie& cookie) {
  if (Result<> checked = check(cookie); !checked) return checked;
  std::string text = fmt::format("{}={}; Path={}", cookie.name, cookie.value, cookie.path);
  if (!cookie.domain.empty()) text.append("; Domain=").append(cookie.domain);
  if (cookie.max_age) text.append("; Max-Age=").append(std::to_string(cookie.max_age->count()));
  if (cookie.secure) text.append("; Secure");
  if (cookie.http_only) text.append("; HttpOnly");
  text.append("; SameSite=").append(same_site_name(cookie.same_site));
  return response.headers.add("set-cookie", text);
}

Result<> delete_cookie(Response& response, Cookie cookie) {
  cookie.value.clear();
  cookie.max_age = std::chrono::seconds(0);
  return set_cookie(response, cookie);
}

std::vector<std::pair<std::string_view, std::string_view>> parse_cookies(const Headers& headers) {
  std::vector<std::pair<std::string_view, std::string_view>> cookies;
  for (std::string_view field : headers.get_all("cookie")) {
    while (!field.empty()) {
      const std::size_t semicolon = std::min(field.find(';'), field.size());
      const std::string_view pair = internal::trim(field.substr(0, semicolon));
      field.remove_prefix(std::min(semicolon + 1, field.size()));
      const std::size_t equals = pair.find('=');
      if (equals == std::string_view::npos || equals == 0) continue;
      std::string_view value = internal::trim(pair.substr(equals + 1));
      if (value.size() >= 2 && value.starts_with('"') && value.ends_with('"'))
        value = value.substr(1, value.size() - 2);
      cookies.emplace_back(internal::trim(pair.substr(0, equals)), value);
    }
  }
  return cookies;
}

}  // namespace skerry::http
