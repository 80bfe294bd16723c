// SPDX-License-Identifier: Apache-2.0
#include "platform/dashboard/performance/performance_routes.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <cmath>
#include <map>
#include <set>
#include <utility>

#include "platform/dashboard/api/stored_lines.h"
#include "platform/dashboard/incident_report.h"
#include "platform/dashboard/overview/metric_query.h"
#include "platform/dashboard/performance/counted_increase.h"
#include "platform/dashboard/performance/request_figures.h"
#include "skerry/base/internal/number.h"
#include "skerry/base/internal/text.h"

namespace skerry::platform::dashboard {
namespace {

constexpr std::chrono::minutes kPerformancePeriod{15};
constexpr std::size_t kMaxSlowQueryLines = 5000;

struct OperationFigures {
  std::string operation;
  /// "server", "consumer", "client", "producer" or "internal".
  std::string kind = {};
  std::optional<double> calls = {};
  std::optional<double> failures = {};
  std::optional<double> total_seconds = {};
  std::optional<double> p50_seconds = {};
  std::optional<double> p99_seconds = {};
};
BOOST_DESCRIBE_STRUCT(OperationFigures, (), (operation, kind, calls, failures, total_seconds, p50_seconds, p99_seconds))

struct OperationList {
  std::vector<OperationFigures> operations;
};
BOOST_DESCRIBE_STRUCT(OperationList, (), (operations))

struct SlowStatement {
  std::string statement;
  std::string service = {};
  std::string instance = {};
  std::int64_t count = 0;
  double total_seconds = 0;
  /// Of its slowest run.
  double max_seconds = 0;
  std::string time = {};
  std::string trace_id = {};
};
BOOST_DESCRIBE_STRUCT(SlowStatement, (),
                      (statement, service, instance, count, total_seconds, max_seconds, time, trace_id))

struct SlowStatements {
  std::vector<SlowStatement> statements;
  /// Whether only the latest part of the period was counted.
  bool more = false;
};
BOOST_DESCRIBE_STRUCT(SlowStatements, (), (statements, more))

Task<OperationList> read_operations(QueryProxy* query, PeriodQuery asked) {
  if (asked.text("service").empty()) co_return invalid_field("service", "is required");
  // As on the map, without the library's calls to the registry and the questions that tools ask of any gRPC server.
  const std::string service = "service=" + promql_literal(asked.text("service")) +
                              R"(, span_name!~"(etcdserverpb|grpc[.]health|grpc[.]reflection)[.].*")";
  const std::chrono::seconds window = std::max(asked.period.length(), kMinRateWindow);
  constexpr std::string_view kBy = "span_name, span_kind";
  const auto increase = [&](std::string_view metric, std::string_view more = "") {
    const std::string selector = fmt::format("traces_spanmetrics_{}{{{}{}}}", metric, service, more);
    return fmt::format("sum by ({}) ({})", kBy, counted_increase(selector, window));
  };
  const auto quantile = [&](double share) {
    return quantile_expression(share, "traces_spanmetrics_latency", service, kBy, window);
  };
  const std::vector<std::pair<std::optional<double> OperationFigures::*, std::string>> columns{
      {&OperationFigures::calls, increase("calls_total")},
      {&OperationFigures::failures, increase("calls_total", R"(, status_code="STATUS_CODE_ERROR")")},
      {&OperationFigures::total_seconds, increase("latency_sum")},
      {&OperationFigures::p50_seconds, quantile(0.5)},
      {&OperationFigures::p99_seconds, quantile(0.99)}};
  std::map<std::map<std::string, std::string>, OperationFigures> rows;
  for (const auto& [field, expression] : columns) {
    const std::vector<MetricSeries> found = co_await query_at(query, expression, asked.period.to);
    for (const MetricSeries& series : found) {
      OperationFigures& row = rows[series.labels];
      const std::string kind = series.label("span_kind");
      row.operation = series.label("span_name");
      row.kind = lower_case(kind.substr(kind.rfind('_') + 1));
      row.*field = series.last();
    }
  }
  OperationList list;
  for (auto& [labels, row] : rows) {
    if (row.calls > 0) list.operations.push_back(std::move(row));
  }
  std::ranges::sort(list.operations, std::greater(), &OperationFigures::total_seconds);
  co_return list;
}

Task<SlowStatements> read_statements(QueryProxy* query, PeriodQuery asked) {
  std::string filters = asked.period.query() + "&level=warning&text=slow%20query";
  if (!asked.text("service").empty()) filters += "&service=" + http::percent_encode(asked.text("service"));
  const StoredLines found = co_await read_stored_lines(query, filters, kMaxSlowQueryLines);
  std::map<std::pair<std::string, std::string>, SlowStatement> rows;
  for (const StoredLine& line : found.lines) {
    const double seconds = parse_number<double>(line.field("duration_ms")).value_or(-1) / 1000;
    if (line.message != "slow query" || !std::isfinite(seconds) || seconds < 0) continue;
    const SlowStatement first{line.field("statement"), line.service, line.instance};
    SlowStatement& row = rows.try_emplace({first.statement, first.instance}, first).first->second;
    row.total_seconds += seconds;
    if (++row.count > 1 && seconds <= row.max_seconds) continue;
    row.max_seconds = seconds;
    row.time = line.time;
    row.trace_id = line.trace_id;
  }
  SlowStatements list{.statements = {}, .more = found.next_cursor.has_value()};
  for (auto& entry : rows) list.statements.push_back(std::move(entry.second));
  std::ranges::sort(list.statements, std::greater(), &SlowStatement::total_seconds);
  co_return list;
}

Task<ResourceList> read_resources(QueryProxy* query, PeriodQuery asked) {
  using Field = std::optional<double> InstanceResources::*;
  static const std::map<std::string, Field> gauges{
      {"process_resident_memory_bytes", &InstanceResources::memory_bytes},
      {"process_threads", &InstanceResources::threads},
      {"process_open_fds", &InstanceResources::open_files},
      {"skerry_runtime_tasks", &InstanceResources::tasks},
      {"http_server_active_requests", &InstanceResources::requests_in_flight},
      {"skerry_sql_connections", &InstanceResources::sql_connections},
      {"skerry_sql_idle_connections", &InstanceResources::sql_idle_connections},
      {"skerry_sql_max_connections", &InstanceResources::sql_max_connections},
      {"skerry_sql_waiting_calls", &InstanceResources::sql_waiting_calls}};
  const std::string job = asked.text("service").empty() ? R"(job!="")" : "job=" + promql_literal(asked.text("service"));
  std::vector<std::string_view> names;
  for (const auto& entry : gauges) names.push_back(entry.first);
  const std::vector<MetricSeries> levels = co_await query_at(
      query,
      fmt::format(R"(sum by (__name__, job, instance, version) ({{__name__=~"{}", {}}}))", fmt::join(names, "|"), job),
      asked.period.to);
  // irate, because rate() would understate a process that is younger than the window.
  const std::vector<MetricSeries> busy = co_await query_at(
      query, fmt::format("sum by (job, instance) (irate(process_cpu_seconds_total{{{}}}[5m]))", job), asked.period.to);
  std::map<std::pair<std::string, std::string>, InstanceResources> rows;
  for (const MetricSeries& series : levels) {
    const InstanceResources first{series.label("job"), series.label("instance"), series.label("version")};
    InstanceResources& row = rows.try_emplace({first.service, first.instance}, first).first->second;
    if (row.version.empty()) row.version = first.version;
    if (const auto gauge = gauges.find(series.label("__name__")); gauge != gauges.end())
      row.*gauge->second = series.last();
  }
  for (const MetricSeries& series : busy) {
    const auto row = rows.find({series.label("job"), series.label("instance")});
    if (row != rows.end()) row->second.cpu_cores = series.last();
  }
  ResourceList list{format_time(asked.period.to)};
  std::set<std::string> measured;
  for (const auto& [key, row] : rows) {
    if (row.memory_bytes) measured.insert(row.service);
  }
  // An SDK may report the same processes under ids of its own.
  for (auto& [key, row] : rows) {
    if (row.memory_bytes || !measured.contains(row.service)) list.instances.push_back(std::move(row));
  }
  co_return list;
}

// In a unity build, GCC 16 crashes if the frame holds a pointer to a function that returns a type of this file.
template <auto read>
Task<http::Response> answer_with(QueryProxy* query, http::Request request) {
  PeriodQuery asked = co_await PeriodQuery::of(request, kPerformancePeriod);
  co_return http::json(to_json(co_await read(query, std::move(asked))));
}

}  // namespace

void PerformanceRoutes::add_routes(http::Routes& routes) {
  routes.get("/api/performance/operations",
             [this](http::Request request) { return answer_with<read_operations>(&query_, std::move(request)); });
  routes.get("/api/performance/requests",
             [this](http::Request request) { return answer_with<read_request_figures>(&query_, std::move(request)); });
  routes.get("/api/performance/statements",
             [this](http::Request request) { return answer_with<read_statements>(&query_, std::move(request)); });
  routes.get("/api/performance/resources",
             [this](http::Request request) { return answer_with<read_resources>(&query_, std::move(request)); });
}

}  // namespace skerry::platform::dashboard
