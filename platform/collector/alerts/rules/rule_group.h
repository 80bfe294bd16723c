// SPDX-License-Identifier: Apache-2.0
//
// RuleGroup evaluates the rules of one group in order, as Prometheus does: it stores recorded series, moves alerts
// from pending to firing to resolved, and writes the series ALERTS and ALERTS_FOR_STATE.
#pragma once

#include <chrono>
#include <cstddef>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "platform/collector/alerts/alert.h"
#include "platform/collector/alerts/rules/rule_file.h"

namespace skerry::platform::collector {
class LogStore;
}

namespace skerry::platform::collector::alerts {

/// The quota that recorded series and ALERTS count against.
inline constexpr std::string_view kRulesService = "rules";
inline constexpr std::size_t kMaxAlertsPerRule = 10'000;
/// `for` is restored after an outage of at most this length.
inline constexpr std::chrono::hours kForOutageTolerance{1};
/// A restored alert must be active again within this many evaluations, since rates need new samples first.
inline constexpr std::size_t kRestoringEvaluations = 4;

struct RuleEnvironment {
  Labels external_labels = {};
  std::string external_url = {};
  promql::QueryOptions query = {};
  /// If null, rules on logs fail.
  const LogStore* logs = nullptr;
};

/// A pending or firing alert.
struct ActiveAlert {
  Labels annotations;
  double value = 0;
  Timestamp active_at = 0;
  /// Unset while it is pending.
  std::optional<Timestamp> fired_at;
  /// Set while only keep_firing_for holds it.
  std::optional<Timestamp> keep_firing_since;
};

struct RuleState {
  Rule rule;
  std::map<Labels, ActiveAlert> alerts = {};
  /// Unset before the first evaluation.
  std::optional<Timestamp> evaluated_at = {};
  std::chrono::duration<double> evaluation_time{0};
  /// Why the last evaluation failed; empty if it succeeded.
  std::string error = {};
};

/// Not thread-safe. The member functions that take a storage block.
class RuleGroup {
 public:
  explicit RuleGroup(RuleGroupDefinition definition) { redefine(std::move(definition)); }

  /// Replaces the rules. A rule with the same name and labels keeps its alerts; the next evaluation resolves the
  /// alerts, and ends the series, of the others.
  void redefine(RuleGroupDefinition definition);
  /// Reads ALERTS_FOR_STATE, so that alerts that were active before a restart do not wait for all of `for` again,
  /// and those of a rule with keep_firing_for go on firing.
  Result<> restore(const SeriesStorage& storage, Timestamp now);
  /// Returns the alerts that fire, and those that this evaluation resolved. A rule that fails keeps its alerts.
  std::vector<Alert> evaluate(SeriesStorage& storage, Timestamp now, const RuleEnvironment& environment);

  const std::vector<RuleState>& rules() const { return rules_; }

 private:
  struct Evaluation;
  struct OutputValue {
    double value = 0;
    HistogramPtr histogram = nullptr;
  };
  using Output = std::map<Labels, OutputValue>;
  struct Interrupted {
    Timestamp active_at = 0;
    Timestamp last_seen = 0;
  };

  Result<> evaluate_rule(std::size_t index, Evaluation& evaluation);
  Result<Output> record(const Rule& rule, std::vector<promql::Series> result) const;
  Result<Output> update_alerts(RuleState& state, std::vector<promql::Series> result, Evaluation& evaluation);
  void resume_firing(RuleState& state);
  Timestamp activation_time(const Rule& rule, const Labels& labels, Timestamp now);

  std::chrono::milliseconds interval_{0};
  std::chrono::milliseconds query_offset_{0};
  std::size_t limit_ = 0;
  std::vector<RuleState> rules_;
  /// The series that each rule wrote last.
  std::vector<std::set<Labels>> written_;
  /// What removed rules have left behind.
  std::vector<RuleState> removed_rules_;
  std::set<Labels> removed_series_;
  std::map<Labels, Interrupted> interrupted_;
  std::size_t evaluations_ = 0;
};

}  // namespace skerry::platform::collector::alerts
