// SPDX-License-Identifier: Apache-2.0
//
// Prometheus's rule files (https://prometheus.io/docs/prometheus/latest/configuration/recording_rules/),
// and those of Loki's ruler, which differ only in the language of their expressions.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "platform/collector/alerts/templates/rule_template.h"
#include "platform/collector/metrics/promql/engine.h"
#include "skerry/base/result.h"

namespace skerry::platform::collector {
struct Logql;
}

namespace skerry::platform::collector::alerts {

/// The number of files that one pattern may match.
inline constexpr std::size_t kMaxRuleFiles = 1000;

enum class RuleLanguage : std::uint8_t { kPromql, kLogql };

using RuleTemplates = std::map<std::string, RuleTemplate>;

struct Rule {
  /// The name of the alert, or of the recorded metric.
  std::string name;
  bool is_alert = false;
  promql::Expression expression;
  /// `for`.
  std::chrono::milliseconds pending_for{0};
  std::chrono::milliseconds keep_firing_for{0};
  /// Includes the labels of the group. A recording rule's labels are not expanded.
  RuleTemplates labels = {};
  RuleTemplates annotations = {};
  /// For a rule on logs, the query to evaluate instead of `expression`, and its text.
  std::shared_ptr<const Logql> log_query = nullptr;
  std::string log_query_text = {};

  const std::string& query_text() const { return log_query != nullptr ? log_query_text : expression.text(); }
};

struct RuleGroupDefinition {
  std::string name;
  /// Zero means the default interval.
  std::chrono::milliseconds interval{0};
  std::chrono::milliseconds query_offset{0};
  /// The maximum number of alerts or series per rule. Zero means no limit.
  std::size_t limit = 0;
  std::vector<Rule> rules = {};
};

/// Fails with INVALID_ARGUMENT, naming the line, the field and the cause.
Result<std::vector<RuleGroupDefinition>> parse_rule_file(std::string_view text,
                                                         RuleLanguage language = RuleLanguage::kPromql);
/// Reads and parses a file. Errors start with the path. Blocks.
Result<std::vector<RuleGroupDefinition>> read_rule_file(const std::string& path,
                                                        RuleLanguage language = RuleLanguage::kPromql);
/// Returns the sorted paths that match a shell pattern. A path without wildcards is returned even if it does not exist.
Result<std::vector<std::string>> match_rule_files(const std::string& pattern);

}  // namespace skerry::platform::collector::alerts
