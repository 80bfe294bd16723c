// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/analysis/jaeger_monitor.h"

#include <fmt/format.h>

#include <utility>
#include <vector>

#include "platform/collector/analysis/parameters.h"
#include "platform/collector/metrics/promql/engine.h"
#include "platform/collector/metrics/promql/literals.h"
#include "skerry/base/internal/rfc3339.h"
#include "skerry/base/json_writer.h"

namespace skerry::platform::collector {
namespace {

/// As in Prometheus.
constexpr std::int64_t kMaxMonitorSteps = 11'000;

struct MonitorQuery {
  /// The label matchers that select the services and span kinds.
  std::string filter;
  bool by_operation = false;
  TimeRange range;
  std::int64_t step = 0;
  std::int64_t rate_window = 0;

  std::string sum_of_rates(std::string_view metric, std::string_view more_labels = "",
                           std::string_view more_matchers = "") const {
    return fmt::format("sum by (service{}{}) (rate({}{{{}{}}}[{}ms]))", by_operation ? ", span_name" : "", more_labels,
                       metric, filter, more_matchers, rate_window);
  }
};

std::string any_of_pattern(const std::vector<std::string_view>& values) {
  std::string pattern;
  for (const std::string_view value : values) {
    if (!pattern.empty()) pattern += '|';
    for (const char c : value) {
      if (std::string_view("\\.+*?()|[]{}^$").contains(c)) pattern += '\\';
      pattern += c;
    }
  }
  return promql_string(pattern);
}

Result<MonitorQuery> read_monitor_query(const AnalysisRequest& request) {
  Parameters parameters(request.query);
  parameters.required("service");
  std::vector<std::string_view> kinds;
  for (const std::string_view name : request.query.get_all("spanKind")) {
    int kind = OtlpSpan::SpanKind_MAX;
    while (kind > 0 && span_kind_name(kind) != name) --kind;
    if (kind == 0 && name != "unspecified") parameters.reject("spanKind", "a span kind such as server or client");
    kinds.emplace_back(OtlpSpan::SpanKind_Name(kind));
  }
  if (kinds.empty()) kinds.emplace_back("SPAN_KIND_SERVER");
  const std::string by_operation = parameters.text("groupByOperation");
  if (!by_operation.empty() && by_operation != "true" && by_operation != "false") {
    parameters.reject("groupByOperation", "true or false");
  }
  const Timestamp end = parameters.number("endTs", 0, kMaxAnalysisTime).value_or(request.now);
  const std::int64_t lookback = parameters.number("lookback", 0, kMaxAnalysisTime).value_or(3'600'000);
  MonitorQuery query{.filter = fmt::format("service=~{},span_kind=~{}",
                                           any_of_pattern(request.query.get_all("service")), any_of_pattern(kinds)),
                     .by_operation = by_operation == "true",
                     .range = {end - lookback, end},
                     .step = parameters.number("step", 1, kMaxAnalysisTime).value_or(5'000),
                     .rate_window = parameters.number("ratePer", 1, kMaxAnalysisTime).value_or(600'000)};
  if (lookback / query.step > kMaxMonitorSteps)
    parameters.reject("step", fmt::format("at most {} steps", kMaxMonitorSteps));
  if (!parameters.status()) return fail(parameters.status().error());
  return query;
}

// A google.protobuf.Timestamp in JSON.
std::string monitor_time(Timestamp time) {
  if (time % 1000 == 0) return format_rfc3339<std::chrono::seconds>(time / 1000);
  return format_rfc3339<std::chrono::milliseconds>(time);
}

// Returns an OpenMetrics MetricFamily in protobuf's JSON.
Result<std::string> metric_family(const AnalysisRequest& request, const MonitorQuery& query, std::string_view name,
                                  std::string_view help, const std::string& text) {
  Result<promql::Expression> expression = promql::Expression::parse(text);
  if (!expression) return fail(std::move(expression));
  Result<promql::QueryResult> result =
      promql::range_query(request.series, *expression, query.range, std::chrono::milliseconds(query.step));
  if (!result) return fail(std::move(result));
  JsonWriter json;
  json.begin_object().key("name").value(fmt::format("service_{}{}", query.by_operation ? "operation_" : "", name));
  json.key("type").value("GAUGE").key("help").value(help).key("metrics").begin_array();
  for (const promql::Series& series : result->series) {
    json.begin_object().key("labels").begin_array();
    for (const Label& label : series.labels) {
      json.begin_object().key("name").value(label.name == "service" ? "service_name" : "operation");
      json.key("value").value(label.value).end_object();
    }
    json.end_array().key("metricPoints").begin_array();
    for (const Sample& sample : series.samples) {
      json.begin_object().key("gaugeValue").begin_object().key("doubleValue").value(sample.value).end_object();
      json.key("timestamp").value(monitor_time(sample.time)).end_object();
    }
    json.end_array().end_object();
  }
  json.end_array().end_object();
  return std::move(json).text();
}

}  // namespace

Result<std::string> monitor_calls_endpoint(const AnalysisRequest& request) {
  Result<MonitorQuery> query = read_monitor_query(request);
  if (!query) return fail(std::move(query));
  return metric_family(request, *query, "call_rate", "Calls per second",
                       query->sum_of_rates("traces_spanmetrics_calls_total"));
}

Result<std::string> monitor_errors_endpoint(const AnalysisRequest& request) {
  Result<MonitorQuery> query = read_monitor_query(request);
  if (!query) return fail(std::move(query));
  const std::string calls = query->sum_of_rates("traces_spanmetrics_calls_total");
  const std::string errors =
      query->sum_of_rates("traces_spanmetrics_calls_total", "", ",status_code=\"STATUS_CODE_ERROR\"");
  return metric_family(request, *query, "error_rate", "The share of calls that failed",
                       fmt::format("({0} or 0 * {1}) / {1}", errors, calls));
}

Result<std::string> monitor_latencies_endpoint(const AnalysisRequest& request) {
  Result<MonitorQuery> query = read_monitor_query(request);
  if (!query) return fail(std::move(query));
  Parameters parameters(request.query);
  const double quantile = promql::parse_float(parameters.text("quantile")).value_or(-1);
  if (!(quantile >= 0 && quantile <= 1)) parameters.reject("quantile", "a number from 0 to 1");
  if (!parameters.status()) return fail(parameters.status().error());
  return metric_family(request, *query, "latencies",
                       fmt::format("The {} quantile of durations, in milliseconds", quantile),
                       fmt::format("1000 * histogram_quantile({}, {})", quantile,
                                   query->sum_of_rates("traces_spanmetrics_latency_bucket", ", le")));
}

Result<std::string> monitor_min_step_endpoint(const AnalysisRequest&) {
  return std::string(R"({"data":1,"total":0,"limit":0,"offset":0,"errors":null})");
}

}  // namespace skerry::platform::collector
