// SPDX-License-Identifier: Apache-2.0
//
// Patterns and kinds of header names, in every spelling that an upstream may accept.
#pragma once

#include <algorithm>
#include <string_view>

#include "skerry/http/internal/header_spelling.h"

namespace skerry::platform::gateway {

using http::internal::reads_as_header;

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
