// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/logs/loki/log_range.h"

#include <algorithm>
#include <cmath>
#include <functional>
#include <limits>
#include <numeric>
#include <span>
#include <utility>

#include "platform/collector/logs/log_searcher.h"
#include "platform/collector/logs/log_time.h"
#include "platform/collector/metrics/promql/statistics.h"
#include "skerry/base/clock.h"
#include "skerry/base/internal/text.h"

namespace skerry::platform::collector {
namespace {

constexpr double kNoLogValue = std::numeric_limits<double>::quiet_NaN();

struct UnwrappedValue {
  /// With the offset added.
  std::int64_t time = 0;
  double value = 0;
};

LokiLabels series_of(const LineLabels& labels, const LogRange& range) {
  LokiLabels series;
  if (range.grouping && !range.grouping->without) {
    for (const std::string& name : range.grouping->names) {
      if (std::string value = labels.get(name); !value.empty()) series.emplace(name, std::move(value));
    }
    return series;
  }
  series = labels.all();
  if (range.unwrap) series.erase(range.unwrap->label);
  if (!range.grouping) return series;
  for (const std::string& name : range.grouping->names) series.erase(name);
  return series;
}

// The number of steps before `time`.
std::size_t steps_before(const LogSteps& steps, std::int64_t time) {
  if (time <= steps.start) return 0;
  return std::min(steps.count, static_cast<std::size_t>((time - steps.start - 1) / steps.step + 1));
}

std::size_t memory_of_series(const LokiLabels& labels, const LogSteps& steps) {
  constexpr std::size_t kOverheadBytes = 128;
  std::size_t bytes = kOverheadBytes + steps.count * sizeof(double);
  for (const auto& [name, value] : labels) bytes += kOverheadBytes + name.size() + value.size();
  return bytes;
}

Result<> check_range_budget(const LogRangeBudget& budget) {
  if (budget.cancelled != nullptr && *budget.cancelled) return fail(Error::cancelled("the query was cancelled"));
  if (budget.bytes <= kMaxLogSeriesBytes) return {};
  return fail(Error::invalid_argument(
      "the query's series exceed {} bytes; use a longer step or a shorter time range, or aggregate with sum by (...)",
      kMaxLogSeriesBytes));
}

/// Receives a line that passes, and the steps [first, end) for which it counts.
using RangeVisitor =
    std::function<Result<>(const LogLine& line, LineLabels& labels, std::size_t first, std::size_t end)>;

Result<> scan_range(const LogStore& store, const LogRange& range, const LogSteps& steps, const LogRangeBudget& budget,
                    const RangeVisitor& visit) {
  LogQuery query = range.pipeline.candidates(steps.start - range.offset - range.range + 1,
                                             steps.at(steps.count - 1) - range.offset + 1);
  query.deadline = budget.deadline;
  Result<> visited;
  Result<> scanned = scan_in_time(store, std::move(query), [&](const LogLine& line) {
    const std::size_t first = steps_before(steps, line.time + range.offset);
    const std::size_t end = steps_before(steps, line.time + range.offset + range.range);
    LineLabels labels(line);
    if (first != end && range.pipeline.run(line, labels)) visited = visit(line, labels, first, end);
    if (visited) visited = check_range_budget(budget);
    return visited.has_value();
  });
  return scanned ? visited : scanned;
}

double divisor_of(const LogRange& range) {
  return range.function.ends_with("rate") ? static_cast<double>(range.range) / kLogTicksPerSecond : 1;
}

Result<LogSeries> count_lines(const LogStore& store, const LogRange& range, const LogSteps& steps,
                              LogRangeBudget& budget) {
  const bool counts_bytes = range.function.starts_with("bytes");
  LogSeries series;
  // During the scan, a series holds the changes from one step to the next.
  const auto count = [&](const LogLine&, LineLabels& labels, std::size_t first, std::size_t end) -> Result<> {
    const auto [entry, is_new] = series.try_emplace(series_of(labels, range), steps.count + 1);
    if (is_new) budget.bytes += memory_of_series(entry->first, steps);
    const double weight = counts_bytes ? static_cast<double>(labels.message().size()) : 1;
    entry->second[first] += weight;
    entry->second[end] -= weight;
    return {};
  };
  if (Result<> scanned = scan_range(store, range, steps, budget, count); !scanned) return fail(std::move(scanned));
  for (auto& [labels, values] : series) {
    values.pop_back();
    std::partial_sum(values.begin(), values.end(), values.begin());
    for (double& value : values) value = value == 0 ? kNoLogValue : value / divisor_of(range);
  }
  return series;
}

template <class Statistic>
double statistic_of(std::span<const UnwrappedValue> window) {
  Statistic statistic;
  for (const UnwrappedValue& one : window) statistic.add(one.value);
  return statistic.result();
}

double reduce_window(const LogRange& range, std::span<const UnwrappedValue> window) {
  const std::string_view name = std::string_view(range.function).substr(0, range.function.find('_'));
  if (window.empty()) return kNoLogValue;
  if (name == "first") return window.front().value;
  if (name == "last") return window.back().value;
  if (name == "avg") return statistic_of<promql::Mean>(window);
  if (name == "min") return statistic_of<promql::Minimum>(window);
  if (name == "max") return statistic_of<promql::Maximum>(window);
  if (name == "stdvar") return statistic_of<promql::Variance>(window);
  if (name == "stddev") return statistic_of<promql::StandardDeviation>(window);
  if (name == "absent") return 1;
  if (name != "quantile") return statistic_of<promql::Sum>(window) / divisor_of(range);
  std::vector<double> values(window.size());
  std::ranges::transform(window, values.begin(), &UnwrappedValue::value);
  return promql::quantile_of(range.quantile, values);
}

/// Empty for a line that does not count.
Result<std::optional<double>> unwrap_line(const LogRange::Unwrap& unwrap, const LogLine& line, LineLabels& labels) {
  constexpr std::size_t kMaxQuotedBytes = 100;
  const std::string text = labels.get(unwrap.label);
  const std::optional<double> value = parse_label_value(unwrap.conversion, text);
  if (!value) labels.set_error("SampleExtractionErr", "the label cannot be converted");
  if (text.empty() || !unwrap.filters.run(line, labels)) return std::optional<double>();
  if (value || labels.get(kErrorLabel).empty()) return value;
  return fail(
      Error::invalid_argument("cannot unwrap {}=\"{}\"; use duration() or bytes() for a value with a unit, or add | "
                              "__error__=\"\" to skip such lines",
                              unwrap.label, utf8_prefix(text, kMaxQuotedBytes)));
}

Result<LogSeries> reduce_lines(const LogStore& store, const LogRange& range, const LogSteps& steps,
                               LogRangeBudget& budget) {
  std::map<LokiLabels, std::vector<UnwrappedValue>> found;
  const auto collect = [&](const LogLine& line, LineLabels& labels, std::size_t, std::size_t) -> Result<> {
    const Result<std::optional<double>> value = unwrap_line(*range.unwrap, line, labels);
    if (!value) return fail(value.error());
    if (!*value) return {};
    const auto [entry, is_new] = found.try_emplace(series_of(labels, range));
    if (is_new) budget.bytes += memory_of_series(entry->first, steps);
    const std::size_t before = entry->second.capacity();
    entry->second.push_back({line.time + range.offset, **value});
    budget.bytes += (entry->second.capacity() - before) * sizeof(UnwrappedValue);
    return {};
  };
  if (Result<> scanned = scan_range(store, range, steps, budget, collect); !scanned) return fail(std::move(scanned));
  LogSeries series;
  while (!found.empty()) {
    auto entry = found.extract(found.begin());
    std::vector<UnwrappedValue>& all = entry.mapped();
    std::ranges::sort(all, {}, &UnwrappedValue::time);
    std::vector<double>& values = series.try_emplace(std::move(entry.key()), steps.count).first->second;
    for (std::size_t step = 0; step < steps.count; ++step) {
      const auto first = std::ranges::upper_bound(all, steps.at(step) - range.range, {}, &UnwrappedValue::time);
      const auto end = std::ranges::upper_bound(all, steps.at(step), {}, &UnwrappedValue::time);
      values[step] = reduce_window(range, {first, end});
      if (first == end) continue;
      if (steady_now() > budget.deadline) return fail(log_query_timeout());
      if (Result<> allowed = check_range_budget(budget); !allowed) return fail(std::move(allowed));
    }
    budget.bytes -= all.capacity() * sizeof(UnwrappedValue);
  }
  return series;
}

// As in PromQL, the result has the labels that the selector demands with =.
LogSeries absence_in(const LogSeries& present, const LogRange& range, const LogSteps& steps) {
  LokiLabels labels;
  const std::vector<LabelCondition>& selector = range.pipeline.stages.front().condition.operands;
  for (const LabelCondition& one : selector) {
    if (one.matcher && one.matcher->type() == Matcher::Type::kEqual &&
        std::ranges::count(selector, one.name, &LabelCondition::name) == 1) {
      labels[one.name] = one.matcher->value();
    }
  }
  std::vector<double> values(steps.count, 1);
  for (const auto& entry : present) {
    std::ranges::transform(entry.second, values.begin(),
                           [](double count) { return std::isnan(count) ? 1 : kNoLogValue; });
  }
  return {{std::move(labels), std::move(values)}};
}

}  // namespace

Result<LogSeries> LogRange::evaluate(const LogStore& store, const LogSteps& steps, LogRangeBudget& budget) const {
  Result<LogSeries> series =
      unwrap ? reduce_lines(store, *this, steps, budget) : count_lines(store, *this, steps, budget);
  if (series && function == "absent_over_time") return absence_in(*series, *this, steps);
  return series;
}

}  // namespace skerry::platform::collector
