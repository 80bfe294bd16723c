// SPDX-License-Identifier: Apache-2.0
//
// Runs a parsed Go template.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "platform/collector/templates/template_parser.h"

namespace skerry::platform::collector {

inline constexpr std::size_t kMaxTemplateQueries = 100;

/// Appends the text in such a way that it means nothing in the markup of the output.
using TemplateEscape = void (*)(std::string& output, std::string_view text);

struct TemplateInput {
  TemplateValue dot;
  /// Those that the parser was told of.
  std::vector<std::pair<std::string, TemplateValue>> variables = {};
  /// For the result of each action, unless that is a constant or comes from safeHtml. May be null.
  TemplateEscape escape = nullptr;
  /// Defines the templates that the tree itself does not. May be null.
  const TemplateTree* library = nullptr;
};

/// `dialect` must be the one that the tree was parsed with.
Result<std::string> expand_template(const TemplateTree& tree, const TemplateDialect& dialect, TemplateInput input,
                                    const TemplateEnvironment& environment);

}  // namespace skerry::platform::collector
