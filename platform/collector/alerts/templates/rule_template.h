// SPDX-License-Identifier: Apache-2.0
//
// RuleTemplate is a label or an annotation of an alerting rule: a Go template that sees $labels, $value,
// $externalLabels and $externalURL, as in Prometheus.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "platform/collector/metrics/labels.h"
#include "platform/collector/templates/template_parser.h"
#include "skerry/base/result.h"

namespace skerry::platform::collector::alerts {

/// The element of the query result that the alert is about.
struct TemplateData {
  Labels labels;
  double value = 0;
  Labels external_labels = {};
};

/// Immutable, thread-safe and cheap to copy.
class RuleTemplate {
 public:
  /// Fails with INVALID_ARGUMENT.
  static Result<RuleTemplate> parse(std::string text);

  const std::string& text() const { return text_; }
  Result<std::string> expand(const TemplateData& data, const TemplateEnvironment& environment) const;

 private:
  std::string text_;
  /// Null if the text has no action.
  std::shared_ptr<const TemplateTree> tree_;
};

}  // namespace skerry::platform::collector::alerts
