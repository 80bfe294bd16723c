// SPDX-License-Identifier: Apache-2.0
//
// Finds the places in a YAML text that messages such as "services[0].name: expected ..." are about.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace skerry::platform {

struct LocatedMessage {
  /// Both start at 1. Columns count characters.
  int line = 1;
  int column = 1;
  std::string message;

  /// "FILE: line 3, column 5: MESSAGE". `file` may be empty.
  std::string in_file(std::string_view file) const;
};

/// Places each message at the deepest key or list entry of its path that is written, following aliases and merge keys.
/// Returns them in the order of the text. Precondition: config::parse_yaml_as_strings() accepts `yaml`.
std::vector<LocatedMessage> locate_messages(std::string_view yaml, const std::vector<std::string>& messages);

}  // namespace skerry::platform
