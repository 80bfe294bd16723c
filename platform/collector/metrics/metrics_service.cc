// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/metrics/metrics_service.h"

#include <fmt/format.h>

#include <charconv>
#include <chrono>
#include <utility>

#include "platform/collector/metrics/cardinality.h"
#include "platform/collector/metrics/remote_write.h"
#include "skerry/async/blocking.h"
#include "skerry/async/internal/periodic.h"
#include "skerry/base/clock.h"
#include "skerry/base/defer.h"
#include "skerry/http/http_error.h"
#include "skerry/http/media_type.h"
#include "skerry/telemetry/log.h"
#include "skerry/telemetry/telemetry.h"

namespace skerry::platform::collector {
namespace {

/// Also how much a power failure can lose.
constexpr std::chrono::seconds kSeriesMaintenanceInterval{10};
constexpr std::chrono::minutes kSeriesProblemLogInterval{1};
constexpr std::size_t kDefaultTopListSize = 10;
constexpr std::size_t kMaxTopListSize = 10'000;

Result<RemoteWriteVersion> remote_write_version(const http::Headers& headers) {
  if (headers.get("content-encoding").value_or("snappy") != "snappy") {
    return fail(http::http_error(415, "content-encoding must be snappy"));
  }
  // Browsers cannot send this type to another origin unasked.
  const auto type = http::ParameterizedValue::parse(headers.get("content-type").value_or(""));
  if (http::media_type_of(headers) == "application/x-protobuf") {
    const std::string_view message = type ? type->get("proto").value_or("") : "";
    if (message.empty() || message == "prometheus.WriteRequest") return RemoteWriteVersion::k1;
    if (message == "io.prometheus.write.v2.Request") return RemoteWriteVersion::k2;
  }
  return fail(http::http_error(
      415, "content-type must be application/x-protobuf, with proto=io.prometheus.write.v2.Request for version 2.0"));
}

}  // namespace

Task<std::unique_ptr<MetricsService>> MetricsService::open(std::filesystem::path directory, MetricsSettings settings,
                                                           SeriesStoreOptions options) {
  auto service = std::make_unique<MetricsService>();
  service->deltas_ = std::make_unique<DeltaTotals>(settings);
  service->store_ = co_await blocking(
      [&] { return SeriesStore::open(service->disk_, directory.string(), std::move(settings), options); });
  service->register_metrics(telemetry::current().metrics());
  co_return std::move(service);
}

void MetricsService::register_metrics(telemetry::Metrics& metrics) {
  const auto read = [this](std::uint64_t SeriesStatistics::* member) {
    return [this, member] { return static_cast<double>(store_->statistics().*member); };
  };
  metrics_.push_back(metrics.counter_callback("skerry_collector_samples_total", "Samples that were stored", {},
                                              read(&SeriesStatistics::stored_samples)));
  for (std::size_t reason = 0; reason < kSampleDrops; ++reason) {
    metrics_.push_back(
        metrics.counter_callback("skerry_collector_dropped_samples_total", "Samples that were not stored, by reason",
                                 {{"reason", drop_name(static_cast<SampleDrop>(reason))}},
                                 [this, reason] { return static_cast<double>(store_->statistics().dropped[reason]); }));
  }
  metrics_.push_back(metrics.counter_callback("skerry_collector_evicted_samples_total",
                                              "Samples that a disk quota removed before their retention time", {},
                                              read(&SeriesStatistics::evicted_samples)));
  metrics_.push_back(metrics.counter_callback("skerry_collector_evicted_exemplars_total",
                                              "Exemplars that were removed because their service had too many", {},
                                              read(&SeriesStatistics::evicted_exemplars)));
  metrics_.push_back(metrics.counter_callback("skerry_collector_damaged_series_files_total",
                                              "Files of the series store that failed a checksum", {},
                                              read(&SeriesStatistics::damaged_files)));
  metrics_.push_back(metrics.gauge_callback("skerry_collector_active_series", "Series that count against the limits",
                                            {}, read(&SeriesStatistics::active_series)));
  metrics_.push_back(metrics.gauge_callback("skerry_collector_series_bytes",
                                            "Size of the series store on disk, in bytes", {},
                                            read(&SeriesStatistics::bytes)));
}

void MetricsService::add_routes(http::Routes& routes) {
  routes.post("/api/v1/write", [this](http::Request request) { return remote_write(std::move(request)); });
  routes.get("/api/v1/status/tsdb", [this](http::Request request) { return cardinality(std::move(request)); });
}

Task<http::Response> MetricsService::remote_write(http::Request request) {
  const RemoteWriteVersion version = co_await remote_write_version(request.headers);
  // Before taking a slot, or slow senders would keep the others out.
  const std::string body = co_await request.body.read_all(kMaxRemoteWriteBytes);
  if (!write_slots_.try_acquire()) {
    http::Response busy = http::error_response(Error::unavailable("the collector is busy; retry later"));
    co_await busy.headers.add("retry-after", "1");
    co_return std::move(busy);
  }
  const Defer release([this] { write_slots_.release(); });
  RemoteWriteCounts written;
  const Result<> stored =
      co_await blocking([&] { return store_remote_write(*store_, body, version, &written); }).result();
  if (version == RemoteWriteVersion::k1) co_await Result<>(stored);
  http::Response response = stored ? http::Response(204) : http::error_response(stored.error());
  if (version == RemoteWriteVersion::k2) {
    co_await response.headers.add("x-prometheus-remote-write-samples-written", std::to_string(written.samples));
    co_await response.headers.add("x-prometheus-remote-write-histograms-written", std::to_string(written.histograms));
    co_await response.headers.add("x-prometheus-remote-write-exemplars-written", std::to_string(written.exemplars));
  }
  co_return std::move(response);
}

Result<std::uint64_t> MetricsService::delete_series(std::span<const std::vector<Matcher>> selectors, TimeRange range) {
  const Result<SeriesDeletion> deletion = store_->delete_series(selectors, range);
  if (!deletion) return fail(deletion.error());
  deltas_->forget(deletion->ended);
  return deletion->samples;
}

Task<http::Response> MetricsService::cardinality(http::Request request) {
  std::size_t limit = kDefaultTopListSize;
  if (const std::optional<std::string> text = co_await request.query_param("limit")) {
    const auto [stop, error] = std::from_chars(text->data(), text->data() + text->size(), limit);
    if (error != std::errc() || stop != text->data() + text->size() || limit < 1 || limit > kMaxTopListSize) {
      co_return http::json(
          fmt::format(R"({{"status":"error","errorType":"bad_data","error":"limit must be from 1 to {}"}})",
                      kMaxTopListSize),
          400);
    }
  }
  const std::string data = co_await blocking([&] { return cardinality_json(*store_, limit); });
  co_return http::json(fmt::format(R"({{"status":"success","data":{}}})", data));
}

bool MetricsService::log_problems() {
  const SeriesProblems problems = store_->take_problems();
  for (const std::string& error : problems.errors) log::warning("the series store has a problem", {{"error", error}});
  for (const auto& [service, counts] : problems.drops) {
    for (std::size_t reason = 0; reason < kSampleDrops; ++reason) {
      if (counts[reason] == 0) continue;
      log::warning("samples were dropped", {{"sender", service},
                                            {"samples", static_cast<std::int64_t>(counts[reason])},
                                            {"reason", drop_name(static_cast<SampleDrop>(reason))},
                                            {"advice", drop_advice(static_cast<SampleDrop>(reason))}});
    }
  }
  return !problems.errors.empty() || !problems.drops.empty();
}

Task<> MetricsService::run() {
  for (auto quiet_until = steady_now();;) {
    co_await blocking([this] {
      store_->maintain();
      deltas_->expire();
    });
    if (steady_now() >= quiet_until && log_problems()) quiet_until = steady_now() + kSeriesProblemLogInterval;
    co_await skerry::internal::pause_between_rounds(kSeriesMaintenanceInterval);
  }
}

Task<> MetricsService::close() {
  log_problems();
  co_await blocking([this] { return store_->close(); });
}

}  // namespace skerry::platform::collector
