// SPDX-License-Identifier: Apache-2.0
//
// CGI, PHP and WSGI read X_User and X.User as X-User, so a check of a header's name must cover those spellings.
#pragma once

#include <algorithm>
#include <string_view>

#include "skerry/http/internal/characters.h"

namespace skerry::platform::gateway {

/// Compares names, ignoring case and treating all punctuation alike.
inline bool reads_as_header(std::string_view name, std::string_view other) {
  const auto folded = [](char character) {
    const char lower = http::internal::to_lower(character);
    return (lower >= 'a' && lower <= 'z') || (lower >= '0' && lower <= '9') ? lower : '-';
  };
  return std::ranges::equal(name, other, {}, folded, folded);
}

/// Like reads_as_header(), but a final "*" in the pattern matches any rest.
inline bool header_name_matches(std::string_view pattern, std::string_view name) {
  if (pattern.ends_with('*')) {
    pattern.remove_suffix(1);
    name = name.substr(0, pattern.size());
  }
  return reads_as_header(name, pattern);
}

/// Whether the header describes one connection or message rather than the request, so that no setting can pass it on.
inline bool is_framing_header(std::string_view name) {
  constexpr std::string_view kNames[] = {
      "host", "content-length", "transfer-encoding", "connection", "keep-alive", "upgrade", "te", "expect"};
  return std::ranges::any_of(kNames, [&](std::string_view known) { return reads_as_header(name, known); });
}

}  // namespace skerry::platform::gateway
