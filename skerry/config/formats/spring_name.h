// SPDX-License-Identifier: Apache-2.0
//
// Spring's relaxed names: max-items, maxItems and MAX_ITEMS are the same.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace skerry::config::internal {

struct NameElement {
  /// As the key of a map. Outside of brackets, Spring drops punctuation other than - and _.
  std::string text;
  /// For comparisons.
  std::string uniform;
  /// Whether it is a number in brackets.
  bool is_index = false;
};

/// Splits "a.b[0][x.y]" into four elements.
std::vector<NameElement> split_property_name(std::string_view name);

/// The uniform elements, with dots between them.
std::string uniform_name(std::string_view name);

/// Whether it is in lower case and has no underscore.
bool is_canonical_name(std::string_view name);

}  // namespace skerry::config::internal
