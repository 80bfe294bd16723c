// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/collector.h"

#include <algorithm>

#include "platform/collector/alerts/alerting.h"
#include "platform/collector/alerts/stored_evidence.h"
#include "platform/collector/analysis/analysis.h"
#include "platform/collector/analysis/instance_metrics.h"
#include "platform/collector/log_summaries/summary_api.h"
#include "platform/collector/logs/logs_part.h"
#include "platform/collector/logs/otlp_logs.h"
#include "platform/collector/metrics/metrics_service.h"
#include "platform/collector/metrics/otlp_metrics.h"
#include "platform/collector/metrics/promql/api/prometheus_api.h"
#include "platform/collector/metrics/rule_storage.h"
#include "platform/collector/metrics/scrape/page_recorder.h"
#include "platform/collector/metrics/scrape/scraper.h"
#include "platform/collector/otlp/otlp_decode.h"
#include "platform/collector/otlp/otlp_receiver.h"
#include "platform/collector/parts/background_tasks.h"
#include "platform/collector/profiles/profiles_part.h"
#include "platform/collector/traces/query_api.h"
#include "platform/collector/traces/store/trace_store.h"
#include "platform/collector/traces/store/trace_upkeep.h"
#include "skerry/async/blocking.h"
#include "skerry/auth/internal/port_guard.h"

namespace skerry::platform::collector {
namespace {

std::size_t export_limit(const TelemetrySettings& settings) {
  return settings.max_export_size.value_or(ByteSize{kDefaultExportBytes}).value;
}

http::ServerOptions otlp_server_options(std::shared_ptr<net::TlsServer> tls, std::size_t max_export_bytes) {
  http::ServerOptions options;
  options.tls = std::move(tls);
  // Above the export limit, so that a slightly oversized request gets an OTLP error instead of a plain HTTP error.
  options.max_body_bytes = 2 * std::max(max_export_bytes, kDefaultExportBytes);
  return options;
}

auth::internal::PortGuard query_guard(const CollectorOptions& options) {
  std::vector<std::string> hosts = options.allowed_hosts;
  if (const auto url = http::Uri::parse(options.settings.alerts.external_url)) hosts.push_back(url->host);
  return auth::internal::PortGuard(options.query_token, std::move(hosts));
}

http::Handler otlp_handler(const CollectorOptions& options, OtlpReceiver* receiver) {
  http::Handler handler = [receiver](http::Request request) { return receiver->handle(std::move(request)); };
  if (options.otlp_token.empty()) return handler;
  return auth::internal::PortGuard(options.otlp_token, options.allowed_hosts).around(std::move(handler));
}

// The names under which the project's own programs send. Other senders cannot take their places in a store.
std::vector<std::string> project_services(const TelemetrySettings& settings) {
  std::vector<std::string> names;
  for (const MonitoredService& service : settings.alerts.services) names.push_back(service.name);
  if (!names.empty()) names.emplace_back("gateway");
  return names;
}

TraceStoreOptions trace_store_options(const CollectorOptions& options) {
  const TelemetrySettings& settings = options.settings;
  TraceStoreOptions store = options.store;
  store.min_free_bytes = settings.min_free_space.value;
  store.max_query_bytes = settings.queries.max_memory.value;
  for (const std::string& name : project_services(settings)) store.services.try_emplace(name);
  return settings.traces.applied_to(std::move(store));
}

LogsSettings log_store_settings(const TelemetrySettings& settings) {
  LogsSettings logs = settings.logs;
  logs.min_free_space = settings.min_free_space;
  logs.evict_when_full = settings.evict_when_full;
  for (const std::string& name : project_services(settings))
    logs.services.try_emplace(name, ServiceLogsLimits{logs.quota});
  return logs;
}

AnalysisSettings analysis_settings(const TelemetrySettings& settings) {
  AnalysisSettings analysis = settings.analysis;
  for (const std::string& name : project_services(settings)) analysis.span_metrics.kept_services.insert(name);
  return analysis;
}

}  // namespace

// Everything besides the trace store. A part may use the parts above it.
struct Collector::Parts {
  std::unique_ptr<LogsPart> logs;
  std::unique_ptr<OtlpLogWriter> log_writer;
  /// Its store() is the SeriesStorage of the other parts.
  std::unique_ptr<MetricsService> metrics;
  std::unique_ptr<RuleStorage> rule_storage;
  std::unique_ptr<Scraper> scraper;
  std::unique_ptr<PageRecorder> pages;
  std::unique_ptr<promql::PrometheusApi> prometheus_api;
  std::unique_ptr<Analysis> analysis;
  std::unique_ptr<InstanceMetrics> instance_metrics;
  std::unique_ptr<ProfilesPart> profiles;
  alerts::LiveServices services{std::vector<MonitoredService>()};
  std::unique_ptr<alerts::Alerting> alerting;
};

// Opens each part, and connects it to receiver_, query_routes_ and background_.
Task<> Collector::open_parts() {
  background_->add("receiver", [this] { return receiver_->keep_logging_unreadable(); });
  parts_->logs = co_await LogsPart::open(options_.data / "logs", log_store_settings(options_.settings));
  parts_->log_writer = std::make_unique<OtlpLogWriter>(parts_->logs->store());
  receiver_->accept_logs([this](const OtlpLogsRequest& request) -> Result<AppendOutcome> {
    LogAppendOutcome outcome = parts_->log_writer->append(request);
    // Senders do not retry a partial success.
    if (!outcome.disk_error.empty()) return fail(Error::unavailable("{}; retry later", outcome.disk_error));
    return AppendOutcome{outcome.accepted, outcome.rejected, std::move(outcome.message)};
  });
  parts_->logs->add_routes(query_routes_);
  add_log_summary_routes(query_routes_, parts_->logs->searcher());
  background_->add("log store", [this] { return parts_->logs->run(); });

  const SeriesStoreOptions limits{.min_free_bytes = options_.settings.min_free_space.value,
                                  .evict_when_full = options_.settings.evict_when_full,
                                  .max_query_bytes = options_.settings.queries.max_memory.value};
  parts_->metrics = co_await MetricsService::open(options_.data / "metrics", options_.settings.metrics, limits);
  register_disk_metrics(telemetry::current().metrics());
  parts_->metrics->add_routes(query_routes_);
  background_->add("series store", [this] { return parts_->metrics->run(); });
  background_->at_stop("series store", [this] { return parts_->metrics->close(); });
  receiver_->accept_metrics([&metrics = *parts_->metrics](const OtlpMetricsRequest& request) -> Result<AppendOutcome> {
    Result<OtlpMetricsOutcome> outcome = store_otlp_metrics(metrics.store(), metrics.deltas(), request);
    if (!outcome) return fail(std::move(outcome));
    return AppendOutcome{outcome->accepted, outcome->rejected, std::move(outcome->message)};
  });

  parts_->scraper =
      co_await Scraper::make(parts_->metrics->store(), options_.settings.metrics.scrape, options_.directory);
  parts_->scraper->add_routes(query_routes_);
  background_->add("scraper", [this] { return parts_->scraper->run(); });

  promql::PrometheusApi::Deleter deleter;
  if (options_.settings.metrics.allow_deletion)
    deleter = std::bind_front(&MetricsService::delete_series, parts_->metrics.get());
  parts_->prometheus_api =
      std::make_unique<promql::PrometheusApi>(parts_->metrics->store(), options_.settings.queries, std::move(deleter));
  parts_->prometheus_api->add_routes(query_routes_);

  parts_->analysis = std::make_unique<Analysis>(
      AnalysisStores{*store_, parts_->metrics->store(), &parts_->logs->store()}, analysis_settings(options_.settings),
      options_.settings.alerts.problems.for_, options_.settings.metrics.scrape.interval);
  parts_->analysis->add_routes(query_routes_);
  co_await open_instance_parts();
  receiver_->accept_traces([this](const OtlpTraceRequest& request) {
    Result<AppendOutcome> outcome = store_->append(request);
    // The sender repeats a request that failed.
    if (outcome) parts_->analysis->observe(request);
    if (outcome) parts_->instance_metrics->add(request, sample_time_now());
    return outcome;
  });
  background_->add("trace store", [this] { return keep_trace_store(store_.get()); });
  background_->add("span metrics", [this] { return parts_->analysis->keep_writing_span_metrics(); });
  background_->at_stop("span metrics", [this] { return parts_->analysis->write_span_metrics(); });
  background_->add("anomalies", [this] { return parts_->analysis->keep_recording_anomalies(); });

  parts_->profiles = co_await ProfilesPart::open(options_.data / "profiles", &options_.settings,
                                                 project_services(options_.settings), options_.directory);
  parts_->profiles->add_routes(query_routes_);
  background_->add("profiles", [this] { return parts_->profiles->run(); });

  parts_->rule_storage = std::make_unique<RuleStorage>(parts_->metrics->store());
  co_await open_alerts();
}

Task<> Collector::open_alerts() {
  set_services(options_.settings.alerts.services);
  parts_->alerting = co_await alerts::open_alerting(
      options_.data / "alerts",
      {options_.settings, parts_->services, *parts_->rule_storage, *store_, &parts_->logs->store(), options_.registry},
      options_.sends_alerts);
  parts_->alerting->add_routes(query_routes_);
  background_->add("alerts", [this] { return parts_->alerting->run(); });
  background_->at_stop("alerts", [this] { return parts_->alerting->save(); });
}

// The metrics of instances that report none themselves.
Task<> Collector::open_instance_parts() {
  const ScrapeSettings& scraping = options_.settings.metrics.scrape;
  const std::shared_ptr<const ScrapeJob> job = co_await ScrapeJob::make({}, scraping);
  parts_->pages = std::make_unique<PageRecorder>(parts_->metrics->store(), scraping.max_samples, job->series);
  parts_->instance_metrics =
      std::make_unique<InstanceMetrics>(analysis_settings(options_.settings).span_metrics, sample_time_now());
  background_->add("instance metrics",
                   [this] { return parts_->instance_metrics->keep_writing(&parts_->metrics->store()); });
}

Task<std::unique_ptr<Collector>> Collector::open(CollectorOptions options) {
  std::unique_ptr<TraceStore> store = co_await blocking(
      [data = options.data, limits = trace_store_options(options)] { return TraceStore::open(data, limits); });
  auto collector = std::make_unique<Collector>(std::move(store), std::move(options));
  co_await collector->open_parts();
  co_return std::move(collector);
}

Collector::Collector(std::unique_ptr<TraceStore> store, CollectorOptions options)
    : options_(std::move(options)),
      store_(std::move(store)),
      receiver_(std::make_unique<OtlpReceiver>(OtlpReceiverOptions{options_.settings.max_concurrent_exports.value_or(
                                                   options_.receiver.max_exports_in_progress)},
                                               export_limit(options_.settings))),
      query_api_(std::make_unique<QueryApi>(*store_)),
      background_(std::make_unique<BackgroundTasks>()),
      parts_(std::make_unique<Parts>()),
      otlp_server_(otlp_handler(options_, receiver_.get()),
                   otlp_server_options(options_.tls, export_limit(options_.settings))),
      query_server_(query_guard(options_).around(query_routes_.handler()), {.tls = options_.tls}) {
  if (options_.on_export) {
    receiver_->copy_to([this](std::string_view path, std::string_view body, OtlpEncoding encoding) {
      options_.on_export({std::string(path), std::string(body), encoding == OtlpEncoding::kJson});
    });
  }
  query_api_->add_routes(query_routes_);
  // The port listens only once the stores are open.
  for (const std::string_view path : {"/-/healthy", "/-/ready"}) {
    query_routes_.get(path, [](http::Request) -> Task<http::Response> { co_return http::text("OK\n"); });
  }
  register_metrics(telemetry::current().metrics());
}

Collector::~Collector() = default;

Task<CollectorEndpoints> Collector::listen() {
  if (!options_.query.is_loopback() && options_.query_token.empty()) {
    co_return Error::failed_precondition("the query port needs a token to listen on {}", options_.query.to_string());
  }
  background_->start();
  telemetry::AttachTelemetry unobserved(telemetry::Telemetry::none());
  CollectorEndpoints endpoints{options_.otlp_grpc, options_.otlp_http, options_.query};
  endpoints.otlp_grpc = co_await otlp_server_.listen(options_.otlp_grpc);
  endpoints.otlp_http = co_await otlp_server_.listen(options_.otlp_http);
  endpoints.query = co_await query_server_.listen(options_.query);
  if (parts_->alerting != nullptr) {
    parts_->alerting->set_address((options_.tls ? "https://" : "http://") + endpoints.query.to_string());
  }
  co_return endpoints;
}

Task<> Collector::stop(std::chrono::nanoseconds limit) {
  co_await otlp_server_.stop(limit);
  if (parts_->logs != nullptr) parts_->logs->stop_following();
  co_await query_server_.stop(limit);
  co_await background_->stop();
}

Task<> Collector::record(std::vector<InstancePage> pages) {
  co_await blocking([&] { return parts_->pages->record(sample_time_now(), pages); });
}

void Collector::set_services(std::vector<MonitoredService> services) { parts_->services.set(std::move(services)); }

Task<> Collector::store_copy(ExportCopy copy) {
  const OtlpEncoding encoding = copy.is_json ? OtlpEncoding::kJson : OtlpEncoding::kProtobuf;
  co_await blocking([&] { return receiver_->store_copy(copy.path, copy.body, encoding); });
}

std::uint64_t Collector::silences_revision() const { return parts_->alerting->silences().revision(); }

std::string Collector::silences() const { return parts_->alerting->silences().text(sample_time_now()); }

Task<> Collector::merge_silences(std::string text) {
  co_await blocking([&] { return parts_->alerting->silences().merge(text, sample_time_now()); });
}

std::string Collector::notified() const { return parts_->alerting->notifier().record(); }

std::uint64_t Collector::notified_revision() const { return parts_->alerting->notifier().record_revision(); }

Result<> Collector::adopt_notified(std::string_view text) { return parts_->alerting->notifier().adopt(text); }

bool Collector::fails_to_notify() const { return !parts_->alerting->notifier().failure().empty(); }

void Collector::register_disk_metrics(telemetry::Metrics& metrics) {
  const auto failures = [&](std::string_view store, auto read) {
    metrics_.push_back(
        metrics.counter_callback("skerry_collector_failed_writes_total",
                                 "Batches of samples or spans, and log lines, that did not reach the disk",
                                 {{"store", store}}, [read] { return static_cast<double>(read()); }));
  };
  failures("metrics", [this] { return parts_->metrics->store().statistics().failed_writes; });
  failures("logs", [this] { return parts_->logs->store().statistics().failed_lines; });
  failures("traces", [this] { return store_->statistics().failed_writes; });
  metrics_.push_back(metrics.gauge_callback(
      "skerry_collector_disk_free_bytes", "Free space on the disk of the data directory, in bytes", {},
      [this] { return static_cast<double>(parts_->metrics->store().statistics().free_bytes); }));
  const std::uint64_t floor =
      std::max(trace_store_options(options_).min_free_bytes, options_.settings.min_free_space.value);
  metrics_.push_back(metrics.gauge_callback("skerry_collector_min_free_bytes",
                                            "The free space below which a store stops growing, in bytes", {},
                                            [floor] { return static_cast<double>(floor); }));
}

void Collector::register_metrics(telemetry::Metrics& metrics) {
  using Statistics = TraceStoreStatistics;
  const auto spans = [&](std::string_view outcome, std::uint64_t Statistics::* member) {
    metrics_.push_back(metrics.counter_callback(
        "skerry_collector_spans_total", "Spans by outcome: accepted, rejected or forgotten (evicted)",
        {{"outcome", outcome}}, [this, member] { return static_cast<double>(store_->statistics().*member); }));
  };
  spans("accepted", &Statistics::accepted_spans);
  spans("rejected", &Statistics::rejected_spans);
  spans("forgotten", &Statistics::forgotten_spans);
  metrics_.push_back(metrics.counter_callback("skerry_collector_refused_exports_total",
                                              "Export requests rejected because the collector was busy", {},
                                              [this] { return static_cast<double>(receiver_->refused()); }));
  const auto unreadable = [&](std::string_view unit, std::uint64_t (OtlpReceiver::*read)() const) {
    metrics_.push_back(metrics.counter_callback(
        "skerry_collector_unreadable_total", "OTLP records and exports that were refused as malformed or too large",
        {{"unit", unit}}, [this, read] { return static_cast<double>((*receiver_.*read)()); }));
  };
  unreadable("records", &OtlpReceiver::unreadable_records);
  unreadable("exports", &OtlpReceiver::unreadable_exports);
  metrics_.push_back(metrics.counter_callback("skerry_collector_damaged_span_bytes_total",
                                              "Bytes of the trace store that were skipped as torn or damaged", {},
                                              [this] { return static_cast<double>(store_->statistics().torn_bytes); }));
  metrics_.push_back(metrics.gauge_callback("skerry_collector_stored_spans", "Spans in the trace store", {},
                                            [this] { return static_cast<double>(store_->statistics().stored_spans); }));
  metrics_.push_back(metrics.gauge_callback("skerry_collector_stored_bytes",
                                            "Size of the trace store on disk, in bytes", {},
                                            [this] { return static_cast<double>(store_->statistics().stored_bytes); }));
}

}  // namespace skerry::platform::collector
