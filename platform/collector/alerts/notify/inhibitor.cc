// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/alerts/notify/inhibitor.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <tuple>

#include "platform/collector/alerts/notify/alert_matchers.h"
#include "platform/collector/alerts/notify/problem_alerts.h"
#include "platform/collector/alerts/rules/generated_rules.h"
#include "platform/collector/metrics/promql/literals.h"

namespace skerry::platform::collector::alerts {
namespace {

/// The platform's alerts, and how the IDs of the problems begin that say the same.
constexpr auto kRepeatedProblems =
    std::to_array<std::pair<std::string_view, std::string_view>>({{"CollectorCannotWrite", "disk/"},
                                                                  {"CollectorDiskLow", "disk/"},
                                                                  {"CollectorDropsSamples", "disk/"},
                                                                  {"ServiceDropsTelemetry", "disk/"},
                                                                  {"RulesFailing", "disk/"},
                                                                  {"RulesLate", "machine/"},
                                                                  {"ConfigurationStale", "config/rejected/"},
                                                                  {"OutboxStuck", "events/outbox/"},
                                                                  {"TaskOutboxStuck", "queues/outbox/"}});

bool repeats_problem(const Labels& labels, const Alert& problem) {
  if (is_generated_alert(labels)) {
    const std::string_view service = labels.get("service");
    // Only a service's own trouble can explain that it is down, or why nothing is measured.
    const bool may_be_victim = !labels.get(kLongWindowLabel).empty();
    if (may_be_victim && problem.labels.get("severity") != "critical") return false;
    const std::string victims = fmt::format(", {}, ", problem.annotations.get(kVictimsAnnotation));
    const std::string ids = fmt::format("\n{}\n", problem.annotations.get(kProblemIdsAnnotation));
    if (!may_be_victim)
      return ids.contains(fmt::format("\nservice/down/{}\n", service)) ||
             ids.contains(fmt::format("\nregistry/{}\n", service));
    return problem.labels.get("service") == service || victims.contains(fmt::format(", {}, ", service));
  }
  if (labels.get(kAlertNameLabel) == "ConsumerStuck") {
    return fmt::format("\n{}\n", problem.annotations.get(kProblemIdsAnnotation))
        .contains(fmt::format("\nevents/lag/{}\n", labels.get("group")));
  }
  const auto* repeated =
      std::ranges::find(kRepeatedProblems, labels.get(kAlertNameLabel), [](const auto& one) { return one.first; });
  return repeated != kRepeatedProblems.end() && fmt::format("\n{}", problem.annotations.get(kProblemIdsAnnotation))
                                                    .contains(fmt::format("\n{}", repeated->second));
}

Labels only_labels(const Labels& labels, const std::vector<std::string>& names) {
  Labels kept;
  for (const std::string& name : names) kept.set(name, labels.get(name));
  return kept;
}

std::chrono::milliseconds window_label(const Labels& labels, std::string_view name) {
  const std::chrono::milliseconds window =
      promql::parse_duration(labels.get(name)).value_or(std::chrono::milliseconds(0));
  return std::min<std::chrono::milliseconds>(window, std::chrono::years(2));
}

// The lower, the more urgent.
std::chrono::milliseconds rank_of(const Labels& labels) {
  if (labels.get(kAlertNameLabel) == kMetricsAbsentAlert) return std::chrono::milliseconds::max();
  return window_label(labels, kLongWindowLabel);
}

}  // namespace

bool is_generated_alert(const Labels& labels) {
  const std::string_view name = labels.get(kAlertNameLabel);
  if (labels.get("service").empty()) return false;
  if (name == kErrorBurnAlert || name == kLatencyBurnAlert) return !labels.get(kLongWindowLabel).empty();
  return name == kServiceDownAlert || name == kMetricsAbsentAlert;
}

Inhibitor::Inhibitor(const AlertSettings& settings)
    : has_generated_rules_(settings.generated_rules.enabled),
      base_lag_(settings.generated_rules.rate_window + 2 * settings.evaluation_interval),
      longest_lag_(base_lag_) {
  for (const InhibitRule& rule : settings.inhibit_rules) {
    rules_.push_back({parse_alert_matchers(rule.source_matchers).value(),
                      parse_alert_matchers(rule.target_matchers).value(), rule.equal});
  }
  for (const BurnRateWindow& window : settings.generated_rules.windows) {
    longest_lag_ = std::max(longest_lag_, window.short_ + base_lag_);
  }
}

void Inhibitor::set_calls(const CallGraph& calls) {
  dependencies_.clear();
  for (const auto& [service, callees] : calls) {
    std::set<std::string>& reached = dependencies_[service];
    for (std::vector<std::string> open(callees.begin(), callees.end()); !open.empty();) {
      const auto [name, is_new] = reached.insert(std::move(open.back()));
      open.pop_back();
      const auto next = calls.find(*name);
      if (is_new && next != calls.end()) open.insert(open.end(), next->second.begin(), next->second.end());
    }
  }
}

void Inhibitor::set_sources(const std::vector<SharedAlert>& alerts) {
  causes_.clear();
  problems_.clear();
  for (Rule& rule : rules_) rule.sources.clear();
  for (const SharedAlert& alert : alerts) {
    if (is_generated_alert(alert->labels) && alert->labels.get(kAlertNameLabel) != kMetricsAbsentAlert) {
      causes_.push_back({alert, rank_of(alert->labels)});
    }
    if (has_generated_rules_ && is_problem_alert(alert->labels)) problems_.push_back(alert);
    for (Rule& rule : rules_) {
      if (!alert->is_firing() || !matches_all(rule.source, alert->labels)) continue;
      rule.sources.emplace(only_labels(alert->labels, rule.equal), alert);
    }
  }
}

SharedAlert Inhibitor::inhibited_by(const Alert& alert, Timestamp now) const {
  for (const Rule& rule : rules_) {
    if (!matches_all(rule.target, alert.labels)) continue;
    // Alerts that match both sides do not inhibit each other, or themselves.
    const bool is_source_too = matches_all(rule.source, alert.labels);
    const auto [first, last] = rule.sources.equal_range(only_labels(alert.labels, rule.equal));
    for (auto source = first; source != last; ++source) {
      if (!is_source_too || !matches_all(rule.target, source->second->labels)) return source->second;
    }
  }
  if (SharedAlert problem = problem_behind(alert, now)) return problem;
  return is_generated_alert(alert.labels) ? cause_of(alert, now) : nullptr;
}

Timestamp Inhibitor::lag_of(const Alert& alert) const {
  return (window_label(alert.labels, kShortWindowLabel) + base_lag_).count();
}

SharedAlert Inhibitor::problem_behind(const Alert& alert, Timestamp now) const {
  for (const SharedAlert& problem : problems_) {
    const bool is_recent = problem->is_firing() || now - problem->resolved_at < lag_of(alert);
    if (is_recent && repeats_problem(alert.labels, *problem)) return problem;
  }
  return nullptr;
}

SharedAlert Inhibitor::cause_of(const Alert& alert, Timestamp now) const {
  const std::string service(alert.labels.get("service"));
  const std::chrono::milliseconds rank = rank_of(alert.labels);
  // Being down or unmeasured is never the fault of another service.
  const bool is_burn_rate = !alert.labels.get(kLongWindowLabel).empty();
  const Timestamp lag = is_burn_rate ? lag_of(alert) : 0;
  for (const Cause& cause : causes_) {
    const Alert& source = *cause.alert;
    if (cause.rank > rank || (!source.is_firing() && now - source.resolved_at >= lag)) continue;
    const std::string other(source.labels.get("service"));
    if (other != service) {
      if (is_burn_rate && depends_on(service, other) && !depends_on(other, service)) return cause.alert;
    } else if (std::tie(cause.rank, source.starts_at, source.labels) < std::tie(rank, alert.starts_at, alert.labels)) {
      if (source.labels.get(kAlertNameLabel) != alert.labels.get(kAlertNameLabel) || cause.rank < rank) {
        return cause.alert;
      }
    }
  }
  return nullptr;
}

bool Inhibitor::depends_on(const std::string& service, const std::string& other) const {
  const auto found = dependencies_.find(service);
  return found != dependencies_.end() && found->second.contains(other);
}

}  // namespace skerry::platform::collector::alerts
