// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/alerts/rules/rule_unit_tests.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <re2/re2.h>

#include <algorithm>
#include <cmath>
#include <map>
#include <utility>

#include "platform/collector/alerts/prometheus_values.h"
#include "platform/collector/alerts/rules/rule_group.h"
#include "platform/collector/metrics/promql/literals.h"
#include "platform/collector/metrics/promql/memory_storage.h"

namespace skerry::platform::collector::alerts {
namespace {

using std::chrono::milliseconds;

Result<> expand_series_term(const std::string& term, std::vector<std::optional<double>>& values) {
  static const re2::RE2 kTerm(R"((_|stale|[+-]?(?:[\d.]+(?:[eE][+-]?\d+)?|(?i:inf|nan))))"
                              R"((?:([+-][\d.]+(?:[eE][+-]?\d+)?)?x(\d{1,9}))?)");
  std::string first;
  std::string step;
  std::string times;
  const bool matches = re2::RE2::FullMatch(term, kTerm, &first, &step, &times);
  std::optional<double> value = first == "stale" ? stale_marker() : promql::parse_float(first);
  const std::optional<double> increment = step.empty() ? 0 : promql::parse_float(step);
  if (!matches || (!value && first != "_") || !increment) {
    return fail(
        Error::invalid_argument("invalid value {}; expected a form such as 5, 1+2x10, 3x5, _, _x4 or stale", term));
  }
  // 3x5 is six samples, but _x5 is five gaps.
  const std::size_t count = times.empty() ? 1 : std::stoul(times) + (value ? 1 : 0);
  if (values.size() + count > kMaxTestSteps) return fail(Error::resource_exhausted("over {} values", kMaxTestSteps));
  for (std::size_t i = 0; i < count; ++i) {
    values.push_back(value);
    if (value && !step.empty()) *value += *increment;
  }
  return {};
}

Labels read_series_name(const SettingValue& field) {
  std::string text = field.text();
  Labels labels;
  if (text.find_first_not_of("{} ") == std::string::npos) return labels;
  for (const Matcher& matcher : field.take(promql::parse_selector(text)).value_or(std::vector<Matcher>())) {
    if (matcher.type() != Matcher::Type::kEqual) field.refuse("expected a series such as up{job=\"api\"}");
    labels.set(matcher.name(), matcher.value());
  }
  return labels;
}

// The last digits depend on the order in which an engine adds.
bool is_same_value(double left, double right) {
  if (left == right || (std::isnan(left) && std::isnan(right))) return true;
  return std::abs(left - right) <= 1e-14 * std::min(std::abs(left), std::abs(right));
}

std::string listed(std::vector<std::string> lines) {
  std::ranges::sort(lines);
  return lines.empty() ? " nothing" : fmt::format("\n    {}", fmt::join(lines, "\n    "));
}

/// One entry of `tests`.
class RuleUnitTest {
 public:
  RuleUnitTest(SettingValue test, std::string name, const std::vector<RuleGroupDefinition>& groups,
               milliseconds interval)
      : test_(std::move(test)), name_(std::move(name)), groups_(groups.begin(), groups.end()), interval_(interval) {
    test_.expect_keys({"name", "interval", "start_timestamp", "input_series", "alert_rule_test", "promql_expr_test",
                       "external_labels", "external_url"});
    start_ = read_time(test_["start_timestamp"]);
    environment_ = {read_labels(test_["external_labels"]), test_["external_url"].text(), {.subquery_step = interval}};
  }

  std::vector<std::string> run() {
    load_series();
    std::multimap<milliseconds, SettingValue> alert_tests;
    milliseconds last{0};
    for (const SettingValue& test : test_["alert_rule_test"].elements()) {
      last = std::max(last, alert_tests.emplace(read_duration(test["eval_time"]), test)->first);
    }
    const std::vector<SettingValue> query_tests = test_["promql_expr_test"].elements();
    for (const SettingValue& test : query_tests) last = std::max(last, read_duration(test["eval_time"]));
    if (std::cmp_greater(last / interval_, kMaxTestSteps)) {
      test_.refuse(fmt::format("more than {} evaluations; raise evaluation_interval", kMaxTestSteps));
      return {};
    }
    auto next = alert_tests.begin();
    for (milliseconds time{0}; time <= last; time += interval_) {
      if (!evaluate(time)) return failures_;
      for (; next != alert_tests.end() && next->first < time + interval_; ++next) check_alerts(next->second);
    }
    for (const SettingValue& test : query_tests) check_query(test);
    return failures_;
  }

 private:
  void load_series() {
    const milliseconds spacing = read_duration(test_["interval"], interval_);
    if (spacing <= milliseconds(0) || spacing > std::chrono::years(1)) {
      return test_["interval"].refuse("expected 1ms to 1y");
    }
    std::size_t total = 0;
    for (const SettingValue& series : test_["input_series"].elements()) {
      series.expect_keys({"series", "values"});
      const Labels labels = read_series_name(series["series"]);
      const auto values = series["values"].take(expand_series_values(series["values"].text()));
      if (!values) return;
      total += values->size();
      if (total > kMaxTestSteps) return series.refuse(fmt::format("the test has over {} samples", kMaxTestSteps));
      Timestamp time = start_;
      for (const std::optional<double>& value : *values) {
        if (value) storage_.add(labels, {time, *value});
        time += spacing.count();
      }
    }
  }

  bool evaluate(milliseconds time) {
    for (RuleGroup& group : groups_) {
      group.evaluate(storage_, start_ + time.count(), environment_);
      for (const RuleState& state : group.rules()) {
        if (state.error.empty()) continue;
        failures_.push_back(fmt::format("{}: the rule {} failed at {}: {}", name_, state.rule.name,
                                        promql::format_duration(time), state.error));
        return false;
      }
    }
    return true;
  }

  void report(const SettingValue& test, std::string_view subject, std::string_view expected, std::string_view got) {
    failures_.push_back(fmt::format("{}: {} at {}\n  expected:{}\n  got:{}", name_, subject,
                                    promql::format_duration(read_duration(test["eval_time"])), expected, got));
  }

  void check_alerts(const SettingValue& test) {
    test.expect_keys({"eval_time", "alertname", "exp_alerts"});
    const std::string name = test["alertname"].required_text();
    const auto describe = [](const Labels& labels, const Labels& annotations) {
      return labels.to_string() + " with the annotations " + annotations.to_string();
    };
    std::vector<std::string> expected;
    for (const SettingValue& alert : test["exp_alerts"].elements()) {
      alert.expect_keys({"exp_labels", "exp_annotations"});
      Labels labels = read_labels(alert["exp_labels"]);
      labels.set(kAlertNameLabel, name);
      expected.push_back(describe(labels, read_labels(alert["exp_annotations"])));
    }
    std::vector<std::string> firing;
    for (const RuleGroup& group : groups_) {
      for (const RuleState& state : group.rules()) {
        for (const auto& [labels, alert] : state.alerts) {
          if (state.rule.name == name && alert.fired_at) firing.push_back(describe(labels, alert.annotations));
        }
      }
    }
    if (listed(expected) != listed(firing)) report(test, name, listed(expected), listed(firing));
  }

  void check_query(const SettingValue& test) {
    test.expect_keys({"expr", "eval_time", "exp_samples"});
    const auto expression = test["expr"].take(promql::Expression::parse(test["expr"].required_text()));
    if (!expression) return;
    if (expression->type() == promql::ValueType::kMatrix || expression->type() == promql::ValueType::kString) {
      return test["expr"].refuse("expected an instant vector or a scalar");
    }
    using Samples = std::multimap<Labels, double>;
    Samples expected;
    for (const SettingValue& sample : test["exp_samples"].elements()) {
      sample.expect_keys({"labels", "value"});
      expected.emplace(read_series_name(sample["labels"]), read_number(sample["value"]));
    }
    const auto describe = [](const Samples& samples) {
      std::vector<std::string> lines;
      for (const auto& [labels, value] : samples) {
        lines.push_back(promql::series_text(labels) + " " + promql::format_float(value));
      }
      return listed(std::move(lines));
    };
    const Result<promql::QueryResult> result = promql::instant_query(
        storage_, *expression, start_ + read_duration(test["eval_time"]).count(), environment_.query);
    if (!result) return report(test, expression->text(), describe(expected), " " + result.error().message());
    Samples got;
    for (const promql::Series& series : result->series) got.emplace(series.labels, series.samples.front().value);
    const auto is_same = [](const auto& one, const auto& other) {
      return one.first == other.first && is_same_value(one.second, other.second);
    };
    if (!std::ranges::equal(expected, got, is_same))
      report(test, expression->text(), describe(expected), describe(got));
  }

  const SettingValue test_;
  const std::string name_;
  std::vector<RuleGroup> groups_;
  const milliseconds interval_;
  Timestamp start_ = 0;
  RuleEnvironment environment_;
  promql::MemoryStorage storage_;
  std::vector<std::string> failures_;
};

std::vector<RuleGroupDefinition> read_tested_groups(const SettingValue& root, const std::filesystem::path& folder) {
  std::vector<std::string> order;
  for (const SettingValue& name : root["group_eval_order"].elements()) order.push_back(name.text());
  // A group that is not listed comes first, as in promtool.
  std::multimap<std::ptrdiff_t, RuleGroupDefinition> ordered;
  for (const SettingValue& pattern : root["rule_files"].elements()) {
    const auto paths = pattern.take(match_rule_files((folder / pattern.required_text()).string()));
    if (paths && paths->empty()) pattern.refuse("no file matches");
    for (const std::string& path : paths.value_or(std::vector<std::string>())) {
      for (RuleGroupDefinition& group :
           pattern.take(read_rule_file(path)).value_or(std::vector<RuleGroupDefinition>())) {
        const auto place = std::ranges::find(order, group.name);
        ordered.emplace(place == order.end() ? 0 : place - order.begin(), std::move(group));
      }
    }
  }
  std::vector<RuleGroupDefinition> groups;
  for (auto& entry : ordered) groups.push_back(std::move(entry.second));
  return groups;
}

}  // namespace

Result<std::vector<std::optional<double>>> expand_series_values(std::string_view text) {
  std::vector<std::optional<double>> values;
  while (!text.empty()) {
    const std::string term(text.substr(0, text.find_first_of(" \t\n")));
    text.remove_prefix(std::min(text.size(), term.size() + 1));
    if (term.empty()) continue;
    if (term.starts_with("{{")) return fail(Error::invalid_argument("native histograms are not supported"));
    if (Result<> expanded = expand_series_term(term, values); !expanded) return fail(std::move(expanded));
  }
  return values;
}

Result<std::vector<std::string>> run_rule_unit_tests(std::string_view text, const std::filesystem::path& folder) {
  const Result<SettingsDocument> document = SettingsDocument::from_yaml(text);
  if (!document) return fail(document.error());
  const SettingValue root = document->root();
  root.expect_keys({"rule_files", "evaluation_interval", "group_eval_order", "fuzzy_compare", "tests"});
  milliseconds interval = read_duration(root["evaluation_interval"]);
  if (interval == milliseconds(0)) interval = std::chrono::minutes(1);
  const std::vector<RuleGroupDefinition> groups = read_tested_groups(root, folder);
  const std::vector<SettingValue> tests = root["tests"].elements();
  std::vector<std::string> failures;
  for (std::size_t i = 0; i < tests.size() && document->check(); ++i) {
    std::string name = tests[i]["name"].is_set() ? tests[i]["name"].text() : fmt::format("tests[{}]", i);
    for (std::string& failure : RuleUnitTest(tests[i], std::move(name), groups, interval).run()) {
      failures.push_back(std::move(failure));
    }
  }
  if (Result<> valid = document->check(); !valid) return fail(std::move(valid));
  return failures;
}

}  // namespace skerry::platform::collector::alerts
