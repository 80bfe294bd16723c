// SPDX-License-Identifier: Apache-2.0
//
// Parses YAML into JSON values, so that `skerry.yaml` shares its mapping and error messages with the other layers.
// Plain scalars follow the YAML 1.2 core schema (section 10.3): null, true, false, integers and floats. Quoted scalars
// are strings. In particular, `no` is a string, not false.
//
//   Result<boost::json::value> file = config::parse_yaml(text);
#pragma once

#include <boost/json/fwd.hpp>

#include <cstddef>
#include <string>
#include <string_view>

#include "skerry/base/result.h"

namespace skerry::config {

/// The largest document that `read_yaml_file` and `parse_yaml` accept.
inline constexpr std::size_t kMaxYamlBytes = std::size_t{1} << 20;
/// The maximum number of nodes per document. Each use of an alias counts, so that a small file with nested aliases
/// cannot exhaust memory.
inline constexpr std::size_t kMaxYamlNodes = 100'000;
inline constexpr std::size_t kMaxYamlDepth = 32;

/// Parses one YAML document; an empty one is null. Applies merge keys (`<<`). Accepts UTF-8, UTF-16 and UTF-32. Fails
/// with INVALID_ARGUMENT, with line and column, for a syntax error, a duplicate or non-scalar key, a custom tag, smart
/// quotes or no-break spaces in place of syntax, and values that JSON cannot represent (.inf, .nan). Also fails with
/// INVALID_ARGUMENT for several documents, and with RESOURCE_EXHAUSTED beyond the limits above.
Result<boost::json::value> parse_yaml(std::string_view text);

/// Like `parse_yaml`, but every scalar except null is the string that was written: 1.10 stays "1.10".
Result<boost::json::value> parse_yaml_as_strings(std::string_view text);

/// Reads and parses a file. Errors start with the path. Blocks, so a task should call it through `blocking`.
Result<boost::json::value> read_yaml_file(const std::string& path);

}  // namespace skerry::config
