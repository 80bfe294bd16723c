// SPDX-License-Identifier: Apache-2.0
//
// Parses the syntax of Go's text/template package (https://pkg.go.dev/text/template) into a tree.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "platform/collector/templates/template_functions.h"
#include "skerry/base/result.h"

namespace skerry::platform::collector {

/// The nesting limit of blocks, parentheses and template calls.
inline constexpr std::size_t kMaxTemplateDepth = 64;

struct TemplatePipeline;

struct TemplateOperand {
  enum class Kind : std::uint8_t { kConstant, kDot, kVariable, kFunction, kPipeline };
  Kind kind = Kind::kConstant;
  TemplateValue constant;
  /// Of the variable or function.
  std::string name;
  std::shared_ptr<const TemplatePipeline> pipeline;
  /// As in $sample.Labels.job.
  std::vector<std::string> fields;
};

struct TemplatePipeline {
  /// The variables before := or =.
  std::vector<std::string> variables;
  bool declares = true;
  /// Each command is a function and its arguments, or a single operand.
  std::vector<std::vector<TemplateOperand>> commands;
};

struct TemplateNode {
  enum class Kind : std::uint8_t { kText, kAction, kIf, kWith, kRange, kCall, kBreak, kContinue };
  Kind kind = Kind::kText;
  /// The text, or the name of the called template.
  std::string text;
  TemplatePipeline pipeline;
  std::vector<TemplateNode> body;
  std::vector<TemplateNode> otherwise;
};

struct TemplateTree {
  std::vector<TemplateNode> nodes;
  std::map<std::string, std::vector<TemplateNode>> definitions;
  /// The names of the templates that it calls.
  std::set<std::string> calls;
};

/// `variables` are defined from the start, like `$`. Fails with INVALID_ARGUMENT, also for an unknown function or
/// variable.
Result<TemplateTree> parse_template(std::string_view text, const TemplateDialect& dialect,
                                    std::vector<std::string> variables = {});

}  // namespace skerry::platform::collector
