// SPDX-License-Identifier: Apache-2.0
//
// Removes some cookies or query parameters from a request, and leaves the others as they are.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "skerry/http/headers.h"

namespace skerry::platform::gateway {

using NameFilter = std::function<bool(std::string_view name)>;

void remove_cookies_if(http::Headers& headers, const NameFilter& is_removed);
/// Names are compared, and values returned, after decoding.
std::vector<std::string> take_query_parameters(std::string& target, const NameFilter& is_removed);

}  // namespace skerry::platform::gateway
