// SPDX-License-Identifier: Apache-2.0
//
// Evaluates PromQL on the query port. A server without Prometheus's API, such as Jaeger, has no series.
#pragma once

#include <chrono>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "platform/dashboard/api/period.h"
#include "platform/dashboard/api/query_proxy.h"

namespace skerry::platform::dashboard {

struct MetricSeries {
  std::map<std::string, std::string> labels;
  /// The finite values, by time. Never empty.
  std::map<std::chrono::sys_seconds, double> values;

  std::string label(const std::string& name) const;
  double last() const { return values.rbegin()->second; }
};

/// Since when each series of `expression` has had values without a gap, as a result of format_time, by its labels.
/// Looks back an hour, in steps of 15 s; series that began within the last step are missing.
using SeriesOnsets = std::map<std::map<std::string, std::string>, std::string>;
Task<SeriesOnsets> query_onsets(QueryProxy* query, std::string expression);

struct MetricRange {
  std::chrono::sys_seconds from;
  std::chrono::sys_seconds to;
  std::chrono::seconds step;

  /// The range of this length that ends now.
  static MetricRange last(std::chrono::seconds length, std::chrono::seconds step);
  /// About this many steps, the last of which is at the end of the period.
  static MetricRange over(Period period, int steps);
};

Task<std::vector<MetricSeries>> query_range(QueryProxy* query, std::string expression, MetricRange range);
Task<std::vector<MetricSeries>> query_now(QueryProxy* query, std::string expression);
Task<std::vector<MetricSeries>> query_at(QueryProxy* query, std::string expression, std::chrono::sys_seconds time);

/// When each series of `expression` began, by its labels. A series that is older than `period` seems to begin there.
using SeriesStarts = std::map<std::map<std::string, std::string>, std::chrono::sys_seconds>;
Task<SeriesStarts> query_starts(QueryProxy* query, std::string expression, Period period);

/// PromQL's rate() divides by its whole window, even if the series is younger. This corrects its result.
double rate_while_measured(double rate, std::chrono::seconds window, std::chrono::seconds age);

/// Four times the default interval of scrapes and of span metrics.
inline constexpr std::chrono::seconds kMinRateWindow{60};

/// PromQL for a quantile of a histogram: of its native form where there is one, and otherwise of its buckets.
/// `matchers` and `by` are lists, which may be empty.
std::string quantile_expression(double quantile, std::string_view metric, std::string_view matchers,
                                std::string_view by, std::chrono::seconds window);

/// PromQL for the growth of each series of a counter. Unlike increase(), it also sees a first value.
std::string growth_expression(std::string_view counter, std::chrono::seconds window);

/// A PromQL string literal.
std::string promql_literal(std::string_view text);

}  // namespace skerry::platform::dashboard
