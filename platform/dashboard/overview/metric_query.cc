// SPDX-License-Identifier: Apache-2.0
#include "platform/dashboard/overview/metric_query.h"

#include <boost/json/value.hpp>

#include <algorithm>
#include <charconv>
#include <cmath>
#include <utility>

#include "platform/dashboard/api_group.h"
#include "skerry/base/clock.h"
#include "skerry/base/json_writer.h"

namespace skerry::platform::dashboard {
namespace {

struct MatrixSeries {
  std::map<std::string, std::string> metric;
  /// Pairs of Unix seconds and a number in a string.
  std::vector<std::vector<boost::json::value>> values;
};
BOOST_DESCRIBE_STRUCT(MatrixSeries, (), (metric, values))

struct MatrixData {
  std::vector<MatrixSeries> result;
};
BOOST_DESCRIBE_STRUCT(MatrixData, (), (result))

struct MatrixResponse {
  MatrixData data;
};
BOOST_DESCRIBE_STRUCT(MatrixResponse, (), (data))

MetricSeries finite_series(MatrixSeries given) {
  MetricSeries series{.labels = std::move(given.metric), .values = {}};
  for (const std::vector<boost::json::value>& point : given.values) {
    if (point.size() != 2 || !point[1].is_string()) continue;
    const Result<std::int64_t> time = from_json<std::int64_t>(point[0]);
    const std::string_view text = point[1].get_string();
    double value = NAN;
    std::from_chars(text.data(), text.data() + text.size(), value);
    if (time && std::isfinite(value)) series.values[std::chrono::sys_seconds(std::chrono::seconds(*time))] = value;
  }
  return series;
}

}  // namespace

std::string MetricSeries::label(const std::string& name) const {
  const auto found = labels.find(name);
  return found == labels.end() ? std::string() : found->second;
}

MetricRange MetricRange::last(std::chrono::seconds length, std::chrono::seconds step) {
  const auto now = std::chrono::ceil<std::chrono::seconds>(system_now());
  return {now - length / step * step, now, step};
}

MetricRange MetricRange::over(Period period, int steps) {
  const std::chrono::seconds step = std::max(period.length() / steps, std::chrono::seconds(1));
  return {period.to - period.length() / step * step, period.to, step};
}

Task<std::vector<MetricSeries>> query_range(QueryProxy* query, std::string expression, MetricRange range) {
  const std::string target =
      fmt::format("/api/v1/query_range?query={}&start={}&end={}&step={}", http::percent_encode(expression),
                  range.from.time_since_epoch().count(), range.to.time_since_epoch().count(), range.step.count());
  Result<MatrixResponse> response = co_await query->get<MatrixResponse>(target).result();
  std::vector<MetricSeries> found;
  if (!response && response.error().code() == Code::kNotFound) co_return found;
  if (!response) co_return std::move(response).error();
  for (MatrixSeries& given : response->data.result) {
    MetricSeries series = finite_series(std::move(given));
    if (!series.values.empty()) found.push_back(std::move(series));
  }
  co_return found;
}

Task<std::vector<MetricSeries>> query_now(QueryProxy* query, std::string expression) {
  return query_range(query, std::move(expression), MetricRange::last({}, std::chrono::seconds(1)));
}

Task<std::vector<MetricSeries>> query_at(QueryProxy* query, std::string expression, std::chrono::sys_seconds time) {
  return query_range(query, std::move(expression), {time, time, std::chrono::seconds(1)});
}

Task<SeriesOnsets> query_onsets(QueryProxy* query, std::string expression) {
  constexpr std::chrono::seconds kStep{15};
  // On fixed times, so that the result does not move from one call to the next.
  auto to = std::chrono::floor<std::chrono::seconds>(system_now());
  to -= to.time_since_epoch() % kStep;
  const MetricRange range{to - std::chrono::hours(1), to, kStep};
  const std::vector<MetricSeries> found = co_await query_range(query, std::move(expression), range);
  SeriesOnsets onsets;
  for (const MetricSeries& series : found) {
    auto last_without = to;
    while (series.values.contains(last_without)) last_without -= kStep;
    if (last_without < to) onsets[series.labels] = format_time(last_without);
  }
  co_return onsets;
}

Task<SeriesStarts> query_starts(QueryProxy* query, std::string expression, Period period) {
  constexpr int kSteps = 100;
  const MetricRange range = MetricRange::over(period, kSteps);
  const std::vector<MetricSeries> found = co_await query_range(query, std::move(expression), range);
  SeriesStarts starts;
  for (const MetricSeries& series : found) starts[series.labels] = series.values.begin()->first - range.step;
  co_return starts;
}

double rate_while_measured(double rate, std::chrono::seconds window, std::chrono::seconds age) {
  // Over a shorter time, a single request would look like a flood.
  constexpr std::chrono::seconds kShortest{10};
  return rate * static_cast<double>(window.count()) /
         static_cast<double>(std::min(std::max(age, kShortest), window).count());
}

std::string quantile_expression(double quantile, std::string_view metric, std::string_view matchers,
                                std::string_view by, std::chrono::seconds window) {
  return fmt::format(
      "(histogram_quantile({0}, sum by ({1}) (rate({2}{{{3}}}[{4}s]))) >= 0 or "
      "histogram_quantile({0}, sum by (le, {1}) (rate({2}_bucket{{{3}}}[{4}s]))))",
      quantile, by, metric, matchers, window.count());
}

std::string growth_expression(std::string_view counter, std::chrono::seconds window) {
  return fmt::format("{0} - last_over_time({0}[10m] offset {1}s) >= 0 or {0} + 0", counter, window.count());
}

std::string promql_literal(std::string_view text) {
  JsonWriter json;
  return std::move(json.value(text)).text();
}

}  // namespace skerry::platform::dashboard
