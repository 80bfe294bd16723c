// SPDX-License-Identifier: Apache-2.0
//
// PathPattern is a route's `path` or `path_prefix`, split into segments.
#pragma once

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "platform/gateway/route.h"
#include "platform/gateway/routing/path_regex.h"

namespace skerry::platform::gateway {

/// Bounds the recursion of a lookup.
inline constexpr std::size_t kMaxPatternSegments = 256;

struct PathPattern {
  struct Segment {
    /// A routing key, or the name of a variable, which is empty for "*".
    std::string text;
    bool is_variable = false;
    bool operator==(const Segment&) const = default;
  };
  std::vector<Segment> segments;
  /// Whether the pattern also covers the paths below it, and the variable that receives them, if any.
  bool is_prefix = false;
  std::string rest_name;
  /// Whether the path must end in a slash, or must not.
  std::optional<bool> final_slash = std::nullopt;
  /// A further condition on the path, from `path_regex` or a final ":verb". Usually null.
  std::shared_ptr<const PathRegex> regex = nullptr;

  /// Fails with INVALID_ARGUMENT for a malformed or ambiguous pattern, and for an admin path.
  static Result<PathPattern> of(const Route& route);
};

/// Removes "/a" from "/a/b" and returns "a". Returns an empty segment at the end of the path.
inline std::string_view take_segment(std::string_view& path) {
  if (path.empty()) return path;
  const std::string_view segment = path.substr(1, std::min(path.find('/', 1), path.size()) - 1);
  path.remove_prefix(segment.size() + 1);
  return segment;
}

}  // namespace skerry::platform::gateway
