// SPDX-License-Identifier: Apache-2.0
//
// Splits C++ into as much of its tokens as finding calls and string literals needs. Pure.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

namespace skerry::testing::sql_scan {

struct SourceToken {
  /// A mark is one character of punctuation.
  enum class Kind : std::uint8_t { kWord, kString, kOther, kMark };
  Kind kind = Kind::kMark;
  /// Never empty. A string has its prefix and quotes, but no suffix.
  std::string_view text;
};

/// Leaves out white space and comments. The tokens point into `source`, which need not be valid C++.
std::vector<SourceToken> source_tokens(std::string_view source);

}  // namespace skerry::testing::sql_scan
