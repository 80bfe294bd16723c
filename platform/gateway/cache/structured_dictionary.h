// SPDX-License-Identifier: Apache-2.0
//
// Reads a header that is a Structured Fields dictionary (RFC 8941 section 3.2), such as CDN-Cache-Control.
#pragma once

#include <map>
#include <optional>
#include <string_view>

#include "skerry/http/headers.h"

namespace skerry::platform::gateway {

/// The values are as written and without their parameters. A key without a value has "?1", which is true.
using StructuredDictionary = std::map<std::string_view, std::string_view>;

/// Reads all headers called `name`, which must be in lower case. The last of repeated keys counts. Returns nullopt if
/// the syntax is invalid.
std::optional<StructuredDictionary> structured_dictionary(const http::Headers& headers, std::string_view name);

}  // namespace skerry::platform::gateway
