// SPDX-License-Identifier: Apache-2.0
//
// The characters allowed in a request target, sent or received, in both HTTP versions.
#pragma once

#include <algorithm>
#include <string_view>

#include "skerry/base/utf8.h"
#include "skerry/http/internal/characters.h"

namespace skerry::http::internal {

/// The query may have more than the path: browsers leave backslashes in it unescaped, and curl also leaves quotes,
/// angle brackets and UTF-8. None of these affects framing or routing.
inline bool has_only_target_characters(std::string_view target) {
  if (all_of_class(target, kTargetCharacter)) return true;
  return all_of_class(target.substr(0, target.find('?')), kTargetCharacter) && is_utf8(target) &&
         std::ranges::none_of(target, [](unsigned char c) { return c <= ' ' || c == 0x7f || c == '#'; });
}

}  // namespace skerry::http::internal
