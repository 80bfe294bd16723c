// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/analysis/endpoints.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cmath>
#include <map>
#include <set>
#include <tuple>
#include <utility>
#include <vector>

#include "platform/collector/analysis/anomalies.h"
#include "platform/collector/analysis/critical_path.h"
#include "platform/collector/analysis/parameters.h"
#include "platform/collector/analysis/release_comparison.h"
#include "platform/collector/metrics/promql/engine.h"
#include "skerry/base/json.h"
#include "skerry/base/json_writer.h"

namespace skerry::platform::collector {
namespace {

constexpr std::uint64_t kNanosInMilli = 1'000'000;
constexpr std::chrono::minutes kDefaultTrafficWindow{5};
constexpr std::int64_t kMaxListedAnomalies = 1'000;
constexpr std::size_t kMaxAnnotations = 1'000;

// The series from which a traffic report is computed, as selectors.
struct TrafficSeries {
  std::string calls;
  std::string failures;
  std::string buckets;
  std::string_view labels;
};

std::string kind_name_of(std::string_view label) {
  OtlpSpan::SpanKind kind = OtlpSpan::SPAN_KIND_UNSPECIFIED;
  (void)OtlpSpan::SpanKind_Parse(std::string(label), &kind);
  return std::string(span_kind_name(kind));
}

Result<std::map<Labels, double>> values_at(const SeriesStorage& storage, const std::string& text, Timestamp time) {
  Result<promql::Expression> expression = promql::Expression::parse(text);
  if (!expression) return fail(std::move(expression));
  Result<promql::QueryResult> result = promql::instant_query(storage, *expression, time);
  if (!result) return fail(std::move(result));
  std::map<Labels, double> values;
  for (const promql::Series& series : result->series) {
    if (std::isfinite(series.samples.front().value)) values.emplace(series.labels, series.samples.front().value);
  }
  return values;
}

Result<std::string> traffic_report(const AnalysisRequest& request, const TrafficSeries& series) {
  Parameters parameters(request.query);
  const Timestamp time = parameters.time("time").value_or(request.now);
  const auto window = parameters.duration("window").value_or(kDefaultTrafficWindow).count();
  if (!parameters.status()) return fail(parameters.status().error());
  std::vector<std::string> queries;
  for (const std::string& counter : {series.calls, series.failures}) {
    queries.push_back(fmt::format("sum by ({}) (rate({}[{}ms]))", series.labels, counter, window));
  }
  for (const double quantile : {0.5, 0.95, 0.99}) {
    queries.push_back(fmt::format("1000 * histogram_quantile({}, sum by (le, {}) (rate({}[{}ms])))", quantile,
                                  series.labels, series.buckets, window));
  }
  std::vector<std::map<Labels, double>> columns;
  for (const std::string& query : queries) {
    Result<std::map<Labels, double>> values = values_at(request.series, query, time);
    if (!values) return fail(std::move(values));
    columns.push_back(*std::move(values));
  }
  TrafficReport report;
  for (const auto& [labels, rate] : columns[0]) {
    if (rate <= 0) continue;
    const auto column = [&](std::size_t index) {
      const auto found = columns[index].find(labels);
      return found == columns[index].end() ? std::nullopt : std::optional(found->second);
    };
    report.rows.push_back({.service = std::string(labels.get(labels.get("server").empty() ? "service" : "server")),
                           .operation = std::string(labels.get("span_name")),
                           .kind = kind_name_of(labels.get("span_kind")),
                           .client = std::string(labels.get("client")),
                           .connection_type = std::string(labels.get("connection_type")),
                           .requests_per_second = rate,
                           .error_ratio = std::min(column(1).value_or(0) / rate, 1.0),
                           .p50_ms = column(2),
                           .p95_ms = column(3),
                           .p99_ms = column(4)});
  }
  return to_json(report);
}

Result<std::vector<Release>> releases_of(const TraceStore& traces, const std::string& service) {
  std::vector<Release> releases = traces.releases(service);
  if (!releases.empty()) return releases;
  return fail(Error::not_found("there are no spans of the service '{}'; the services are: {}", service,
                               fmt::join(traces.services(), ", ")));
}

// The two versions that appeared last.
Result<std::pair<ReleaseName, ReleaseName>> latest_releases(const TraceStore& traces, const std::string& service) {
  Result<std::vector<Release>> releases = releases_of(traces, service);
  if (!releases) return fail(std::move(releases));
  if (releases->size() == 1) {
    return fail(Error::not_found(
        "all spans of '{}' have the same version; give each release its own service.version, or name two services",
        service));
  }
  return std::pair(ReleaseName{service, (releases->end() - 2)->version},
                   ReleaseName{service, releases->back().version});
}

// A canary with `release_of` reports under the name of its service, and its own name is its version.
ReleaseName resolve_release(const TraceStore& traces, ReleaseName name) {
  if (name.version || !traces.releases(name.service).empty()) return name;
  const std::vector<std::string> services = traces.services();
  for (const std::string& service : services) {
    if (std::ranges::count(traces.releases(service), name.service, &Release::version) > 0)
      return {service, name.service};
  }
  return name;
}

// A whole service that is compared with one of its own versions stands for the other version that ran last.
void exclude_version(const TraceStore& traces, ReleaseName& name, const ReleaseName& other) {
  if (name.version || !other.version || name.service != other.service) return;
  std::vector<Release> releases = traces.releases(name.service);
  std::erase_if(releases, [&](const Release& release) { return release.version == *other.version; });
  name.version = releases.empty() ? "" : std::ranges::max_element(releases, {}, &Release::last_start)->version;
}

Result<ReleaseSpans> read_release(const TraceStore& traces, ReleaseName name, TraceQuery query) {
  query.service = name.service;
  query.version = name.version;
  ReleaseSpans spans = spans_of_release(std::move(name), traces.search(query));
  if (!spans.operations.empty()) return spans;
  return fail(Error::not_found("there are no sampled spans of '{}' in this period", spans.name.to_string()));
}

}  // namespace

Result<std::string> operations_endpoint(const AnalysisRequest& request) {
  const std::string service = Parameters(request.query).text("service");
  const std::string filter = service.empty() ? "service!=\"\"" : "service=" + promql_string(service);
  return traffic_report(request, {.calls = fmt::format("traces_spanmetrics_calls_total{{{}}}", filter),
                                  .failures = fmt::format(
                                      "traces_spanmetrics_calls_total{{{},status_code=\"STATUS_CODE_ERROR\"}}", filter),
                                  .buckets = fmt::format("traces_spanmetrics_latency_bucket{{{}}}", filter),
                                  .labels = "service, span_name, span_kind"});
}

Result<std::string> graph_endpoint(const AnalysisRequest& request) {
  return traffic_report(request, {.calls = "traces_service_graph_request_total",
                                  .failures = "traces_service_graph_request_failed_total",
                                  .buckets = "traces_service_graph_request_server_seconds_bucket",
                                  .labels = "client, server, connection_type"});
}

Result<std::string> critical_path_endpoint(const AnalysisRequest& request) {
  Parameters parameters(request.query);
  const std::optional<telemetry::TraceId> id = parse_trace_id(parameters.text("trace"));
  if (!id) parameters.reject("trace", "a trace ID of up to 32 hexadecimal digits");
  if (!parameters.status()) return fail(parameters.status().error());
  const std::optional<StoredTrace> trace = request.traces.find(*id);
  if (!trace) return fail(Error::not_found("trace {} was not sampled, or has expired", id->to_hex()));
  return to_json(critical_path_of(*trace));
}

Result<std::string> releases_endpoint(const AnalysisRequest& request) {
  Parameters parameters(request.query);
  const std::string service = parameters.required("service");
  if (!parameters.status()) return fail(parameters.status().error());
  Result<std::vector<Release>> releases = releases_of(request.traces, service);
  if (!releases) return fail(std::move(releases));
  ReleaseList list;
  for (const Release& release : *releases) {
    list.releases.push_back({release.version, static_cast<Timestamp>(release.first_start / kNanosInMilli),
                             static_cast<Timestamp>(release.last_start / kNanosInMilli)});
  }
  return to_json(list);
}

Result<std::string> compare_endpoint(const AnalysisRequest& request) {
  Parameters parameters(request.query);
  TraceQuery query{.service = {}, .limit = kMaxTracesPerQuery, .sampled_only = true};
  if (const auto start = parameters.time("start"))
    query.start_from = static_cast<std::uint64_t>(*start) * kNanosInMilli;
  if (const auto end = parameters.time("end")) query.start_to = static_cast<std::uint64_t>(*end) * kNanosInMilli;
  query.operation = parameters.text("operation");
  Result<std::pair<ReleaseName, ReleaseName>> names = std::pair<ReleaseName, ReleaseName>();
  if (const std::string service = parameters.text("service"); !service.empty()) {
    names = latest_releases(request.traces, service);
  } else {
    names->first = resolve_release(request.traces, ReleaseName::parse(parameters.required("baseline")));
    names->second = resolve_release(request.traces, ReleaseName::parse(parameters.required("candidate")));
    exclude_version(request.traces, names->first, names->second);
    exclude_version(request.traces, names->second, names->first);
  }
  if (!parameters.status()) return fail(parameters.status().error());
  if (!names) return fail(std::move(names));
  Result<ReleaseSpans> baseline = read_release(request.traces, names->first, query);
  if (!baseline) return fail(std::move(baseline));
  Result<ReleaseSpans> candidate = read_release(request.traces, names->second, query);
  if (!candidate) return fail(std::move(candidate));
  return to_json(compare_releases(*baseline, *candidate));
}

Result<std::string> anomalies_endpoint(const AnalysisRequest& request) {
  Parameters parameters(request.query);
  AnomalyQuery query{.time = parameters.time("time").value_or(request.now),
                     .now = request.now,
                     .settings = request.anomalies,
                     .service = parameters.text("service")};
  if (const auto window = parameters.duration("window")) query.settings = {.window = *window};
  if (const auto baseline = parameters.duration("baseline")) query.settings.baseline = baseline;
  if (const auto limit = parameters.number("limit", 1, kMaxListedAnomalies))
    query.limit = static_cast<std::size_t>(*limit);
  if (!parameters.status()) return fail(parameters.status().error());
  if (Result<> valid = query.settings.validate(); !valid) return fail(std::move(valid));
  Result<AnomalyReport> report = rank_anomalies(request.series, request.logs, query);
  if (!report) return fail(std::move(report));
  return to_json(*report);
}

Result<std::string> annotations_endpoint(const AnalysisRequest& request) {
  Parameters parameters(request.query);
  const Timestamp end = parameters.time("end").value_or(request.now);
  const Timestamp start =
      parameters.time("start").value_or(end - std::chrono::milliseconds(std::chrono::hours(1)).count());
  if (!parameters.status()) return fail(parameters.status().error());
  std::vector<Matcher> matchers{Matcher::equal(std::string(kMetricNameLabel), std::string(kAnomalyScoreMetric))};
  if (std::string service = parameters.text("service"); !service.empty()) {
    matchers.push_back(Matcher::equal("service", std::move(service)));
  }
  // Latest first, and then by score.
  std::set<std::tuple<Timestamp, double, Labels>, std::greater<>> found;
  Result<> selected = request.series.select(matchers, {start, end},
                                            [&](const Labels& labels, std::span<const Sample> samples) -> Result<> {
                                              for (const Sample& sample : samples) {
                                                if (std::isfinite(sample.value))
                                                  found.emplace(sample.time, sample.value, labels);
                                                if (found.size() > kMaxAnnotations) found.erase(std::prev(found.end()));
                                              }
                                              return {};
                                            });
  if (!selected) return fail(std::move(selected));
  JsonWriter json;
  json.begin_array();
  for (const auto& [time, score, labels] : found) {
    json.begin_object().key("time").value(time).key("timeEnd").value(time + request.anomalies.window.count());
    json.key("title").value(labels.get("service"));
    json.key("text").value(fmt::format("{} {}", labels.get("subject"), labels.get("change")));
    json.key("tags").begin_array().value("anomaly").value(labels.get("kind")).value(labels.get("service")).end_array();
    json.key("score").value(score).end_object();
  }
  json.end_array();
  return std::move(json).text();
}

}  // namespace skerry::platform::collector
