// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/alerts/rules/rule_group.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>

#include "platform/collector/logs/loki/log_metrics.h"
#include "skerry/base/clock.h"
#include "skerry/http/uri.h"

namespace skerry::platform::collector::alerts {
namespace {

constexpr std::string_view kAlertsMetric = "ALERTS";
constexpr std::string_view kForStateMetric = "ALERTS_FOR_STATE";

bool is_same_rule(const Rule& left, const Rule& right) {
  const auto is_same_label = [](const auto& one, const auto& other) {
    return one.first == other.first && one.second.text() == other.second.text();
  };
  return left.name == right.name && left.is_alert == right.is_alert &&
         std::ranges::equal(left.labels, right.labels, is_same_label);
}

Result<std::vector<promql::Series>> query_vector(const SeriesStorage& storage, const promql::Expression& expression,
                                                 Timestamp time, const promql::QueryOptions& options) {
  if (expression.type() != promql::ValueType::kVector && expression.type() != promql::ValueType::kScalar) {
    return fail(Error::invalid_argument("the result is neither an instant vector nor a scalar"));
  }
  Result<promql::QueryResult> result = promql::instant_query(storage, expression, time, options);
  if (!result) return fail(std::move(result));
  return std::move(result->series);
}

Result<TemplateValue> query_for_template(const SeriesStorage& storage, const std::string& text, Timestamp time,
                                         const promql::QueryOptions& options) {
  const Result<promql::Expression> expression = promql::Expression::parse(text);
  if (!expression) return fail(expression.error());
  Result<std::vector<promql::Series>> result = query_vector(storage, *expression, time, options);
  if (!result) return fail(std::move(result));
  std::vector<TemplateValue> samples;
  for (promql::Series& series : *result) {
    samples.push_back(sample_value(std::move(series.labels), series.samples.front().value));
  }
  return list_value(std::move(samples));
}

Result<std::vector<promql::Series>> query_logs(const Logql& query, Timestamp time, const RuleEnvironment& environment) {
  if (environment.logs == nullptr) return fail(Error::failed_precondition("there is no log store"));
  return evaluate_log_metrics(*environment.logs, query, {.start = time * 1'000'000}, environment.query.cancelled);
}

// A broken template must not hide the alert, so its error takes its place.
void expand_into(Labels& labels, const RuleTemplates& templates, const TemplateData& data,
                 const TemplateEnvironment& environment) {
  for (const auto& [name, text] : templates) {
    const Result<std::string> value = text.expand(data, environment);
    labels.set(name, value ? *value : fmt::format("<error expanding template: {}>", value.error().message()));
  }
}

// Rules may share a name and differ in their labels, such as the severity.
bool may_come_from(const Rule& rule, const Labels& labels) {
  const auto agrees = [&](const auto& label) {
    return label.second.text().contains("{{") || labels.get(label.first) == label.second.text();
  };
  return labels.get(kAlertNameLabel) == rule.name && std::ranges::all_of(rule.labels, agrees);
}

Error duplicate_labels(const Labels& labels) {
  return Error::failed_precondition("several results have the labels {} once the rule's labels are applied",
                                    labels.to_string());
}

}  // namespace

struct RuleGroup::Evaluation {
  SeriesStorage& storage;
  const RuleEnvironment& environment;
  Timestamp now;
  /// The time of queries and of written samples.
  Timestamp query_time;
  std::vector<Alert> alerts = {};

  void report(const Rule& rule, const Labels& labels, const ActiveAlert& alert, bool resolved) {
    if (!alert.fired_at) return;
    alerts.push_back(
        {.labels = labels,
         .annotations = alert.annotations,
         .starts_at = *alert.fired_at,
         .resolved_at = resolved ? now : 0,
         .generator_url = http::add_query(environment.external_url + (rule.log_query ? "/loki" : "") + "/api/v1/query",
                                          {{"query", rule.query_text()}})});
    for (const Label& label : environment.external_labels) {
      if (labels.get(label.name).empty()) alerts.back().labels.set(label.name, label.value);
    }
  }

  /// Writes the output, and a stale marker for each series of `written` that it lacks.
  Result<> write(const Output& output, std::set<Labels>& written) const {
    std::vector<LabelledSample> samples;
    for (const auto& [labels, one] : output) samples.push_back({&labels, {query_time, one.value}, one.histogram.get()});
    for (const Labels& labels : written) {
      if (!output.contains(labels)) samples.push_back({&labels, {query_time, stale_marker()}});
    }
    if (samples.empty()) return {};
    if (auto stored = storage.append(std::string(kRulesService), samples); !stored) return fail(std::move(stored));
    std::erase_if(written, [&](const Labels& labels) { return !output.contains(labels); });
    for (const auto& series : output) written.insert(series.first);
    return {};
  }
};

void RuleGroup::redefine(RuleGroupDefinition definition) {
  interval_ = definition.interval;
  query_offset_ = definition.query_offset;
  limit_ = definition.limit;
  std::vector<RuleState> old_rules = std::exchange(rules_, {});
  std::vector<std::set<Labels>> old_written = std::exchange(written_, {});
  for (Rule& rule : definition.rules) {
    RuleState& state = rules_.emplace_back(RuleState{.rule = std::move(rule)});
    written_.emplace_back();
    const auto old =
        std::ranges::find_if(old_rules, [&](const RuleState& other) { return is_same_rule(other.rule, state.rule); });
    if (old == old_rules.end()) continue;
    const auto series = old_written.begin() + (old - old_rules.begin());
    state.alerts = std::move(old->alerts);
    written_.back() = std::move(*series);
    old_written.erase(series);
    old_rules.erase(old);
  }
  for (RuleState& state : old_rules) removed_rules_.push_back(std::move(state));
  for (std::set<Labels>& series : old_written) removed_series_.merge(series);
}

Result<> RuleGroup::restore(const SeriesStorage& storage, Timestamp now) {
  // The last evaluation may be an interval before the outage, and this one an interval after it.
  const TimeRange range{now - (kForOutageTolerance + 2 * interval_ + query_offset_).count(), now};
  const auto remember = [this](const Labels& series, std::span<const Sample> samples) -> Result<> {
    if (samples.empty()) return {};
    const Sample& last = samples.back();
    // This also rules out a stale marker, which means that the alert had ended.
    if (!(last.value >= 0 && last.value < 1e12)) return {};
    Labels labels = series;
    labels.set(kMetricNameLabel, "");
    interrupted_[labels] = {static_cast<Timestamp>(last.value) * 1000, last.time + query_offset_.count()};
    return {};
  };
  for (RuleState& state : rules_) {
    if (!state.rule.is_alert) continue;
    const std::array matchers{Matcher::equal(std::string(kMetricNameLabel), std::string(kForStateMetric)),
                              Matcher::equal(std::string(kAlertNameLabel), state.rule.name)};
    if (Result<> selected = storage.select(matchers, range, remember); !selected) return selected;
    if (state.rule.keep_firing_for.count() > 0) resume_firing(state);
  }
  return {};
}

// When the condition was last true is not stored, so keep_firing_for counts from the next evaluation.
void RuleGroup::resume_firing(RuleState& state) {
  std::erase_if(interrupted_, [&state](const auto& entry) {
    const auto& [labels, before] = entry;
    const Timestamp fired_at = before.active_at + state.rule.pending_for.count();
    if (before.last_seen < fired_at || !may_come_from(state.rule, labels)) return false;
    ActiveAlert& alert = state.alerts[labels];
    alert.active_at = before.active_at;
    alert.fired_at = fired_at;
    return true;
  });
}

std::vector<Alert> RuleGroup::evaluate(SeriesStorage& storage, Timestamp now, const RuleEnvironment& environment) {
  Evaluation evaluation{storage, environment, now, now - query_offset_.count()};
  for (const RuleState& state : std::exchange(removed_rules_, {})) {
    for (const auto& [labels, alert] : state.alerts) evaluation.report(state.rule, labels, alert, true);
  }
  for (std::size_t i = 0; i < rules_.size(); ++i) {
    RuleState& state = rules_[i];
    const auto start = steady_now();
    const Result<> evaluated = evaluate_rule(i, evaluation);
    state.error = evaluated ? "" : evaluated.error().message();
    state.evaluated_at = now;
    state.evaluation_time = steady_now() - start;
    for (const auto& [labels, alert] : state.alerts) evaluation.report(state.rule, labels, alert, false);
    std::erase_if(removed_series_, [&](const Labels& labels) { return written_[i].contains(labels); });
  }
  // After a failure, the next evaluation tries again.
  (void)evaluation.write({}, removed_series_);
  if (++evaluations_ == kRestoringEvaluations) interrupted_.clear();
  return std::move(evaluation.alerts);
}

Result<> RuleGroup::evaluate_rule(std::size_t index, Evaluation& evaluation) {
  RuleState& state = rules_[index];
  Result<std::vector<promql::Series>> result =
      state.rule.log_query ? query_logs(*state.rule.log_query, evaluation.query_time, evaluation.environment)
                           : query_vector(evaluation.storage, state.rule.expression, evaluation.query_time,
                                          evaluation.environment.query);
  if (!result) return fail(std::move(result));
  const Result<Output> output = state.rule.is_alert ? update_alerts(state, *std::move(result), evaluation)
                                                    : record(state.rule, *std::move(result));
  if (!output) return fail(output.error());
  return evaluation.write(*output, written_[index]);
}

Result<RuleGroup::Output> RuleGroup::record(const Rule& rule, std::vector<promql::Series> result) const {
  if (limit_ > 0 && result.size() > limit_) {
    return fail(Error::resource_exhausted("{} series exceed the limit of {}", result.size(), limit_));
  }
  Output output;
  for (promql::Series& series : result) {
    series.labels.set(kMetricNameLabel, rule.name);
    for (const auto& [name, value] : rule.labels) series.labels.set(name, value.text());
    const OutputValue value{series.samples.front().value, series.histograms.empty() ? nullptr : series.histograms[0]};
    if (!output.emplace(series.labels, value).second) {
      return fail(duplicate_labels(series.labels));
    }
  }
  return output;
}

Timestamp RuleGroup::activation_time(const Rule& rule, const Labels& labels, Timestamp now) {
  const auto before = interrupted_.extract(labels);
  if (before.empty()) return now;
  const Timestamp spent = before.mapped().last_seen - before.mapped().active_at;
  // The outage does not count as time spent pending.
  return spent >= rule.pending_for.count() ? before.mapped().active_at : now - spent;
}

Result<RuleGroup::Output> RuleGroup::update_alerts(RuleState& state, std::vector<promql::Series> result,
                                                   Evaluation& evaluation) {
  const Rule& rule = state.rule;
  const Timestamp now = evaluation.now;
  if (const std::size_t limit = limit_ > 0 ? limit_ : kMaxAlertsPerRule; result.size() > limit) {
    // As in Prometheus, a rule over its limit has no alerts.
    for (const auto& [labels, alert] : std::exchange(state.alerts, {})) evaluation.report(rule, labels, alert, true);
    return fail(Error::resource_exhausted(
        "{} alerts exceed the limit of {}; aggregate them, or raise the group's `limit`", result.size(), limit));
  }
  const TemplateEnvironment environment{now, evaluation.environment.external_url, [&](const std::string& text) {
                                          return query_for_template(evaluation.storage, text, evaluation.query_time,
                                                                    evaluation.environment.query);
                                        }};
  std::map<Labels, ActiveAlert> current;
  for (promql::Series& series : result) {
    const TemplateData data{series.labels, series.samples.front().value, evaluation.environment.external_labels};
    Labels labels = std::move(series.labels);
    labels.set(kMetricNameLabel, "");
    expand_into(labels, rule.labels, data, environment);
    labels.set(kAlertNameLabel, rule.name);
    ActiveAlert alert{.value = data.value};
    expand_into(alert.annotations, rule.annotations, data, environment);
    const auto known = state.alerts.find(labels);
    alert.active_at =
        known != state.alerts.end() ? std::min(known->second.active_at, now) : activation_time(rule, labels, now);
    if (known != state.alerts.end()) alert.fired_at = known->second.fired_at;
    if (!alert.fired_at && now - alert.active_at >= rule.pending_for.count()) alert.fired_at = now;
    if (!current.emplace(labels, std::move(alert)).second) return fail(duplicate_labels(labels));
  }
  for (auto& [labels, alert] : state.alerts) {
    if (current.contains(labels) || !alert.fired_at) continue;
    alert.keep_firing_since = alert.keep_firing_since.value_or(now);
    if (now - *alert.keep_firing_since < rule.keep_firing_for.count() &&
        current.size() < std::max(limit_, kMaxAlertsPerRule)) {
      current.emplace(labels, std::move(alert));
    } else {
      evaluation.report(rule, labels, alert, true);
    }
  }
  state.alerts = std::move(current);
  Output output;
  for (const auto& [labels, alert] : state.alerts) {
    Labels series = labels;
    series.set(kMetricNameLabel, kForStateMetric);
    const Timestamp active_seconds = alert.active_at / 1000;
    output.emplace(series, OutputValue{static_cast<double>(active_seconds)});
    series.set(kMetricNameLabel, kAlertsMetric);
    series.set("alertstate", alert.fired_at ? "firing" : "pending");
    output.emplace(std::move(series), OutputValue{1});
  }
  return output;
}

}  // namespace skerry::platform::collector::alerts
