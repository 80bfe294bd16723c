// SPDX-License-Identifier: Apache-2.0
//
// Appends an entry to a list in a hand-written YAML file, in the file's own style, and keeps its comments and layout.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "skerry/base/result.h"

namespace skerry::platform::scaffold {

struct YamlEntry {
  /// The keys from the root to the list; at least one.
  std::vector<std::string> path;
  /// Each is "key: value" on one line, and valid both in a block and in braces.
  std::vector<std::string> fields;
  /// Whether the entry is written in braces even in a block list.
  bool is_one_line = false;
};

/// Creates the keys that are missing. Fails unless the result parses to exactly the old document plus the entry, which
/// rules out lists that an alias shares, for example.
Result<std::string> append_to_yaml(std::string_view text, const YamlEntry& entry);

/// `lines`, whose separator is LF, with the line ending of the first line of `file`.
std::string with_line_endings_of(std::string_view file, std::string_view lines);

}  // namespace skerry::platform::scaffold
