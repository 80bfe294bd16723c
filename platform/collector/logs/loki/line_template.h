// SPDX-License-Identifier: Apache-2.0
//
// LineTemplate is the Go template of a line_format or label_format stage, with Loki's functions.
#pragma once

#include <chrono>
#include <cstddef>
#include <memory>
#include <string>
#include <string_view>

#include "platform/collector/logs/loki/line_labels.h"
#include "skerry/base/result.h"

namespace skerry::platform::collector {

struct TemplateTree;

/// Twice the longest line that can be stored.
inline constexpr std::size_t kMaxFormattedLineBytes = 2 * 1024 * 1024;
inline constexpr std::size_t kMaxLineTemplateSteps = 10'000;
inline constexpr std::chrono::seconds kMaxLineTemplateTime{10};

/// Immutable, thread-safe and cheap to copy.
class LineTemplate {
 public:
  static Result<LineTemplate> parse(std::string_view text);
  Result<std::string> expand(const LogLine& line, const LineLabels& labels) const;

 private:
  std::shared_ptr<const TemplateTree> tree_;
};

}  // namespace skerry::platform::collector
