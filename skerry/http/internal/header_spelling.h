// SPDX-License-Identifier: Apache-2.0
//
// CGI, PHP and WSGI read X_User and X.User as X-User, so a proxy's check of a header's name must cover those spellings.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

#include "skerry/http/headers.h"
#include "skerry/http/internal/characters.h"

namespace skerry::http::internal {

/// Compares names, ignoring case and treating all punctuation alike.
inline bool reads_as_header(std::string_view name, std::string_view other) {
  const auto folded = [](char character) {
    const char lower = to_lower(character);
    return (lower >= 'a' && lower <= 'z') || (lower >= '0' && lower <= '9') ? lower : '-';
  };
  return std::ranges::equal(name, other, {}, folded, folded);
}

/// Returns whether any header was removed.
template <class Predicate>
bool remove_headers_if(Headers& headers, const Predicate& is_removed) {
  std::vector<std::string> names;
  for (const Headers::Field field : headers) {
    if (is_removed(field.name)) names.emplace_back(field.name);
  }
  for (const std::string& name : names) headers.remove(name);
  return !names.empty();
}

}  // namespace skerry::http::internal
