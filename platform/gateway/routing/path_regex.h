// SPDX-License-Identifier: Apache-2.0
//
// PathRegex is a regular expression that a whole path or value must match. RE2 takes time in proportion to the
// text's length, whatever the expression. Immutable and thread-safe.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "skerry/base/result.h"

namespace re2 {
class RE2;
}

namespace skerry::platform::gateway {

class PathRegex {
 public:
  /// Fails with INVALID_ARGUMENT for an expression that is malformed or too large.
  static Result<std::shared_ptr<const PathRegex>> make(const std::string& text);
  /// Matches the paths that end in a segment with this suffix. `name`, if any, captures what precedes the suffix.
  static Result<std::shared_ptr<const PathRegex>> for_suffix(std::string_view name, std::string_view suffix);
  ~PathRegex();

  /// `key` is a routing key. Like a route's `path`, the expression also matches with one more slash at the end.
  bool matches(std::string_view key) const;
  /// For a header or a query parameter, in which a final slash counts.
  bool matches_value(std::string_view value) const;
  bool matches_in_any_case(std::string_view key) const;
  /// Groups go by their name, or else by their number.
  bool has_group(std::string_view name) const;
  /// The groups' names and their parts of `key`, which must match.
  std::vector<std::pair<std::string, std::string_view>> groups(std::string_view key) const;
  /// Equal for expressions that are known to match the same paths.
  const std::string& identity() const { return identity_; }

 private:
  PathRegex(const std::string& text, std::string identity);
  static Result<std::shared_ptr<const PathRegex>> compile(const std::string& text, std::string identity);

  const std::unique_ptr<const re2::RE2> exact_;
  const std::unique_ptr<const re2::RE2> any_case_;
  const std::string identity_;
  std::vector<std::string> names_;
};

}  // namespace skerry::platform::gateway
