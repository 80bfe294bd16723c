// SPDX-License-Identifier: Apache-2.0
//
// Splits SCHEME://AUTHORITY/PATH?QUERY for any scheme. Nothing is decoded or validated, because each scheme has its own
// rules, and "#" is an ordinary character. For HTTP, use http::Uri.
#pragma once

#include <cstddef>
#include <optional>
#include <string_view>

#include "skerry/base/internal/text.h"

namespace skerry {

/// Views into the URL, without the separators. A missing part is empty.
struct UrlParts {
  std::string_view scheme;
  /// May hold credentials and several hosts.
  std::string_view authority;
  std::string_view path;
  std::string_view query;
};

/// Returns nullopt if there is no "://".
constexpr std::optional<UrlParts> split_url(std::string_view url) {
  const std::size_t mark = url.find("://");
  if (mark == std::string_view::npos) return std::nullopt;
  std::string_view query = url.substr(mark + 3);
  std::string_view path = take_until(query, '?');
  const std::string_view authority = take_until(path, '/');
  return UrlParts{.scheme = url.substr(0, mark), .authority = authority, .path = path, .query = query};
}

/// Removes "CREDENTIALS@" from the front of an authority, and returns the credentials. They end at the last "@".
constexpr std::optional<std::string_view> take_credentials(std::string_view& authority) {
  const std::size_t at = authority.rfind('@');
  if (at == std::string_view::npos) return std::nullopt;
  const std::string_view credentials = authority.substr(0, at);
  authority.remove_prefix(at + 1);
  return credentials;
}

}  // namespace skerry
