// SPDX-License-Identifier: Apache-2.0
//
// Parses Java's properties format into a tree, with Spring's convention for keys: `a.b` is a field of an object, `a[0]`
// an element of an array, and `a[x.y]` a field whose name contains dots.
#pragma once

#include <boost/json/fwd.hpp>

#include <string_view>

#include "skerry/base/result.h"

namespace skerry::config::internal {

/// The text without leading and trailing spaces and tabs.
std::string_view without_blanks(std::string_view text);

/// Every value is a string. Unlike Java, drops unescaped blanks at the end of a value and rejects a repeated key.
/// Precondition: the text is UTF-8 with LF line endings. Fails with INVALID_ARGUMENT, with the line.
Result<boost::json::value> parse_properties(std::string_view text);

/// As Java reads them: one object with the whole keys. The last of several values counts, with its final blanks.
Result<boost::json::value> parse_flat_properties(std::string_view text);

}  // namespace skerry::config::internal
