// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/analysis/analysis.h"

#include <chrono>
#include <utility>

#include "platform/collector/analysis/anomaly_recorder.h"
#include "platform/collector/analysis/endpoints.h"
#include "platform/collector/analysis/jaeger_monitor.h"
#include "platform/collector/analysis/span_metrics.h"
#include "platform/collector/analysis/symptoms/symptom_finder.h"
#include "platform/collector/traces/jaeger/jaeger_json.h"
#include "skerry/async/blocking.h"
#include "skerry/async/sleep.h"
#include "skerry/base/check.h"
#include "skerry/base/defer.h"
#include "skerry/http/http_error.h"
#include "skerry/telemetry/telemetry.h"

namespace skerry::platform::collector {
namespace {

// Returns the next multiple of `interval`. Samples at regular times compress better.
Task<Timestamp> next_multiple(std::chrono::milliseconds interval) {
  const Timestamp now = sample_time_now();
  const std::chrono::milliseconds pause = interval - std::chrono::milliseconds(now) % interval;
  co_await sleep(pause);
  co_return now + pause.count();
}

Result<> store_span_metrics(SpanMetrics& metrics, SeriesStore& store, Timestamp now) {
  const std::vector<MetricMetadata> metadata = span_metrics_metadata();
  Result<> outcome;
  for (auto& [service, points] : metrics.collect(now)) {
    std::vector<LabelledSample> samples;
    std::vector<LabelledExemplar> exemplars;
    samples.reserve(points.size());
    for (MetricPoint& point : points) {
      samples.push_back({&point.labels, point.sample, point.histogram.get()});
      if (point.exemplar) exemplars.push_back({&point.labels, *std::move(point.exemplar)});
    }
    Result<WriteReport> written = store.write(service, {samples, exemplars, metadata, WriteOrigin::kSpans});
    if (!written) outcome = fail(std::move(written));
  }
  return outcome;
}

}  // namespace

Analysis::Analysis(AnalysisStores stores, AnalysisSettings settings, std::chrono::milliseconds lasting_time,
                   std::chrono::milliseconds scrape_interval)
    : stores_(stores),
      settings_(std::move(settings)),
      scrape_interval_(scrape_interval),
      span_metrics_(std::make_unique<SpanMetrics>(settings_.span_metrics, sample_time_now())),
      symptoms_(std::make_unique<SymptomFinder>(stores.traces, stores.series, lasting_time)) {
  const auto count = [this](std::string_view reason, std::uint64_t SpanMetricsStatistics::* member) {
    metrics_.push_back(telemetry::current().metrics().counter_callback(
        "skerry_collector_unmeasured_spans_total",
        "Spans missing from span metrics (limit) or from the service graph (unpaired)", {{"reason", reason}},
        [this, member] { return static_cast<double>(span_metrics_->statistics().*member); }));
  };
  count("limit", &SpanMetricsStatistics::dropped);
  count("unpaired", &SpanMetricsStatistics::unpaired);
}

Analysis::~Analysis() = default;

void Analysis::add_routes(http::Routes& routes) {
  const auto add = [&](std::string_view path, Endpoint endpoint) {
    const auto method = path.starts_with("/api/metrics/") ? &Analysis::serve_jaeger : &Analysis::serve;
    const Result<> added = routes.add("GET", path, [this, method, endpoint](http::Request request) {
      return (this->*method)(std::move(request), endpoint);
    });
    SKERRY_CHECK(added.has_value(), "duplicate analysis route");
  };
  add("/api/analysis/operations", operations_endpoint);
  add("/api/analysis/graph", graph_endpoint);
  add("/api/analysis/critical-path", critical_path_endpoint);
  add("/api/analysis/releases", releases_endpoint);
  add("/api/analysis/compare", compare_endpoint);
  add("/api/analysis/anomalies", anomalies_endpoint);
  add("/api/analysis/annotations", annotations_endpoint);
  routes.get("/api/analysis/symptoms", [this](http::Request) { return serve_symptoms(); });
  add("/api/metrics/calls", monitor_calls_endpoint);
  add("/api/metrics/errors", monitor_errors_endpoint);
  add("/api/metrics/latencies", monitor_latencies_endpoint);
  add("/api/metrics/minstep", monitor_min_step_endpoint);
}

Task<std::string> Analysis::answer(http::Request request, Endpoint endpoint) {
  http::Query query = co_await http::Query::parse(request.query());
  co_await slots_.acquire();
  const Defer release([this] { slots_.release(); });
  AnalysisRequest work{stores_.traces,      stores_.series,   stores_.logs,
                       settings_.anomalies, std::move(query), sample_time_now()};
  co_return co_await blocking([endpoint, work = std::move(work)] { return endpoint(work); });
}

Task<http::Response> Analysis::serve(http::Request request, Endpoint endpoint) {
  co_return http::json(co_await answer(std::move(request), endpoint));
}

// It does not queue behind the other analyses, because notifications wait for it.
Task<http::Response> Analysis::serve_symptoms() {
  SymptomReport report = co_await blocking([this] { return symptoms_->find(sample_time_now()); });
  report.scrape_interval_ms = scrape_interval_.count();
  co_return http::json(to_json(report));
}

Task<http::Response> Analysis::serve_jaeger(http::Request request, Endpoint endpoint) {
  Result<std::string> body = co_await answer(std::move(request), endpoint).result();
  if (body) co_return http::json(*std::move(body));
  const int status = http::status_of(body.error());
  co_return http::json(jaeger_error(status, body.error().message()), status);
}

void Analysis::observe(const OtlpTraceRequest& request) {
  const Timestamp now = sample_time_now();
  if (settings_.span_metrics.enabled) span_metrics_->add(request, now);
  symptoms_->add(request, now);
}

Task<> Analysis::keep_writing_span_metrics() {
  while (settings_.span_metrics.enabled) {
    const Timestamp now = co_await next_multiple(settings_.span_metrics.interval);
    co_await blocking([this, now] { return store_span_metrics(*span_metrics_, stores_.series, now); });
  }
}

Task<> Analysis::write_span_metrics() {
  co_await blocking([this] { return store_span_metrics(*span_metrics_, stores_.series, sample_time_now()); });
}

Task<> Analysis::keep_recording_anomalies() {
  while (settings_.anomalies.annotate) {
    const Timestamp end = co_await next_multiple(settings_.anomalies.window);
    co_await blocking([this, end] { return record_anomalies(stores_.series, stores_.logs, settings_.anomalies, end); });
  }
}

}  // namespace skerry::platform::collector
