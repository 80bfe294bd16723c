// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/logs/logs_part.h"

#include "platform/collector/logs/log_api.h"
#include "platform/collector/logs/log_shipper.h"
#include "platform/collector/logs/loki/loki_api.h"
#include "skerry/async/blocking.h"
#include "skerry/async/internal/periodic.h"
#include "skerry/async/race.h"
#include "skerry/telemetry/telemetry.h"

namespace skerry::platform::collector {
namespace {

constexpr std::chrono::seconds kLogMaintenanceInterval{30};
constexpr std::chrono::seconds kLogSyncInterval{10};

Task<> keep_synced(LogStore* store) {
  for (bool has_failed = false;;) {
    co_await skerry::internal::pause_between_rounds(kLogSyncInterval);
    const Result<> synced = co_await blocking([store] { return store->sync(); }).result();
    if (!std::exchange(has_failed, !synced) && !synced) {
      log::error("cannot sync log lines, so a power failure may lose them", {{"error", synced.error().message()}});
    }
  }
}

}  // namespace

LogsPart::LogsPart() = default;
LogsPart::~LogsPart() = default;

Task<std::unique_ptr<LogsPart>> LogsPart::open(std::filesystem::path directory, LogsSettings settings) {
  std::unique_ptr<LogsPart> part(new LogsPart());
  co_await blocking([&] { return part->open_files(directory.string(), settings); });
  for (const Error& error : part->store_->unreadable_files()) log::error(error.message());
  part->register_metrics(telemetry::current().metrics());
  co_return std::move(part);
}

Result<> LogsPart::open_files(const std::string& directory, const LogsSettings& settings) {
  LogStoreOptions options{.retention = std::chrono::ceil<std::chrono::seconds>(settings.retention),
                          .service_quota_bytes = settings.quota.value,
                          .total_quota_bytes = settings.total_quota.value,
                          .max_services = settings.max_services,
                          .min_free_bytes = settings.min_free_space.value,
                          .evict_when_full = settings.evict_when_full,
                          .max_line_bytes = settings.max_line_size.value};
  for (const auto& [name, limits] : settings.services) options.service_quotas[name] = limits.quota.value;
  Result<std::unique_ptr<LogStore>> store = LogStore::open(disk_, directory, std::move(options));
  if (!store) return fail(std::move(store));
  store_ = *std::move(store);
  searcher_ = std::make_unique<LogSearcher>(*store_, settings.max_query_series);
  if (!settings.elasticsearch) return {};
  Result<std::unique_ptr<LogShipper>> shipper = LogShipper::open(*store_, disk_, directory, *settings.elasticsearch);
  if (!shipper) return fail(std::move(shipper));
  shipper_ = *std::move(shipper);
  return {};
}

void LogsPart::add_routes(http::Routes& routes) {
  add_log_routes(routes, *searcher_);
  add_loki_routes(routes, *searcher_);
}

Task<> LogsPart::run() {
  Task<> upkeep = race(maintain(), keep_synced(store_.get()));
  if (shipper_ == nullptr) return upkeep;
  return race(std::move(upkeep), shipper_->run());
}

Task<> LogsPart::maintain() {
  std::uint64_t failed = store_->statistics().failed_lines;
  for (bool was_low = false, had_stopped = false;;) {
    co_await skerry::internal::pause_between_rounds(kLogMaintenanceInterval);
    co_await blocking([this] { store_->maintain(); });
    const std::uint64_t before = std::exchange(failed, store_->statistics().failed_lines);
    if (failed > before)
      log::error(
          "cannot write log lines; check the free disk space, the directory's permissions and the limit on open files",
          {{"failed", failed - before}});
    if (const std::optional<Error> failure = store_->take_removal_failure()) log::error(failure->message());
    const bool is_low = store_->statistics().disk_low;
    if (!std::exchange(was_low, is_low) && is_low) {
      log::warning("the disk is nearly full, so new log lines replace old ones; see telemetry.min_free_space");
    }
    const bool has_stopped = store_->statistics().has_stopped_evicting;
    if (std::exchange(had_stopped, has_stopped) == has_stopped) continue;
    if (has_stopped) {
      log::warning("other programs keep the disk full, so old log lines are kept and new ones are refused");
    } else {
      log::info("the disk has room for log lines again");
    }
  }
}

void LogsPart::register_metrics(telemetry::Metrics& metrics) {
  using Store = LogStoreStatistics;
  const auto stored = [this](std::uint64_t Store::* member) {
    return [this, member] { return static_cast<double>(store_->statistics().*member); };
  };
  for (const auto& [outcome, member] : {std::pair{"accepted", &Store::accepted_lines},
                                        {"rejected", &Store::rejected_lines},
                                        {"failed", &Store::failed_lines},
                                        {"evicted", &Store::evicted_lines},
                                        {"expired", &Store::expired_lines}}) {
    metrics_.push_back(metrics.counter_callback("skerry_collector_log_lines_total",
                                                "Log lines by outcome: accepted, rejected, failed, evicted or expired",
                                                {{"outcome", outcome}}, stored(member)));
  }
  for (const auto& [reason, member] : {std::pair{"size", &Store::truncated_lines}, {"time", &Store::skewed_lines}}) {
    metrics_.push_back(
        metrics.counter_callback("skerry_collector_corrected_log_lines_total",
                                 "Log lines that were cut at telemetry.logs.max_line_size or given their arrival time",
                                 {{"reason", reason}}, stored(member)));
  }
  metrics_.push_back(metrics.counter_callback("skerry_collector_damaged_log_blocks_total",
                                              "Failed reads of a log block", {}, stored(&Store::damaged_blocks)));
  metrics_.push_back(metrics.gauge_callback("skerry_collector_stored_log_lines", "Lines in the log store", {},
                                            stored(&Store::stored_lines)));
  metrics_.push_back(metrics.gauge_callback("skerry_collector_stored_log_bytes",
                                            "Size of the log store on disk, in bytes", {},
                                            stored(&Store::stored_bytes)));
  if (shipper_ == nullptr) return;
  using Shipper = LogShipperStatistics;
  const auto shipped = [this](std::uint64_t Shipper::* member) {
    return [this, member] { return static_cast<double>(shipper_->statistics().*member); };
  };
  for (const auto& [outcome, member] : {std::pair{"delivered", &Shipper::delivered_lines},
                                        {"rejected", &Shipper::rejected_lines},
                                        {"dropped", &Shipper::dropped_lines}}) {
    metrics_.push_back(
        metrics.counter_callback("skerry_collector_elasticsearch_lines_total",
                                 "Log lines for Elasticsearch by outcome: delivered, rejected or dropped",
                                 {{"outcome", outcome}}, shipped(member)));
  }
  metrics_.push_back(metrics.counter_callback("skerry_collector_elasticsearch_failed_requests_total",
                                              "Bulk requests that had to be repeated in whole or in part", {},
                                              shipped(&Shipper::failed_requests)));
  metrics_.push_back(metrics.gauge_callback("skerry_collector_elasticsearch_pending_lines",
                                            "Log lines that have not been delivered to Elasticsearch yet", {},
                                            shipped(&Shipper::pending_lines)));
}

}  // namespace skerry::platform::collector
