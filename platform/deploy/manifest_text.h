// SPDX-License-Identifier: Apache-2.0
//
// Builds manifests from YAML patterns, and writes them as YAML.
#pragma once

#include <boost/json/value.hpp>

#include <array>
#include <map>
#include <span>
#include <string>
#include <string_view>

namespace skerry::platform::deploy {

namespace json = boost::json;

json::value fill_pattern(std::string_view pattern, std::span<const json::value> values);

/// Parses the pattern and replaces the scalars $0 to $9. A key or element whose value is null or an empty list is left
/// out.
template <class... Values>
json::value from_pattern(std::string_view pattern, const Values&... values) {
  const std::array<json::value, sizeof...(Values)> all{json::value(values)...};
  return fill_pattern(pattern, all);
}

/// Null if there are no pairs.
json::value mapping_of(const std::map<std::string, std::string>& pairs);

inline constexpr std::size_t kDigestLength = 10;
/// Hexadecimal digits that change with the value.
std::string digest_of(const json::value& value);

/// Block style. Quotes every string that YAML 1.1, which kubectl reads, might take for something else.
std::string yaml_text(const json::value& document);

}  // namespace skerry::platform::deploy
