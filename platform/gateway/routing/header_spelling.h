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

}  // namespace skerry::platform::gateway
