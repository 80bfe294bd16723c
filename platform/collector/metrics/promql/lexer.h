// SPDX-License-Identifier: Apache-2.0
//
// Splits a PromQL expression into tokens.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "skerry/base/result.h"

namespace skerry::platform::collector::promql {

struct Token {
  /// Keywords are identifiers, and a duration is a number of seconds.
  enum class Kind : std::uint8_t { kEnd, kIdentifier, kNumber, kString, kSymbol };

  Kind kind = Kind::kEnd;
  std::size_t position = 0;
  /// As written; points into the expression.
  std::string_view text = {};
  /// A string without its quotes and escapes, an identifier in lower case, or a symbol.
  std::string value = {};
  double number = 0;
};

/// The last token is always kEnd.
Result<std::vector<Token>> tokenize(std::string_view expression);

/// Returns INVALID_ARGUMENT with the line and column of the byte at `position`.
Error parse_error(std::string_view expression, std::size_t position, std::string_view message);

}  // namespace skerry::platform::collector::promql
