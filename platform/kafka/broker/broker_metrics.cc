// SPDX-License-Identifier: Apache-2.0
#include "platform/kafka/broker/broker_metrics.h"

#include <algorithm>

#include "platform/kafka/broker/broker.h"
#include "platform/kafka/protocol/errors.h"
#include "skerry/async/internal/periodic.h"
#include "skerry/telemetry/log.h"

namespace skerry::platform::kafka {
namespace {

constexpr std::chrono::seconds kGroupListInterval{5};

double lag_of_group(const log::LogStore& store, const std::string& group) {
  double lag = 0;
  for (const auto& [partition, committed] : store.committed(group)) {
    const std::optional<log::PartitionState> state = store.state(partition);
    if (!state) continue;
    lag += static_cast<double>(state->high_watermark -
                               std::clamp(committed.offset, state->log_start_offset, state->high_watermark));
  }
  return lag;
}

}  // namespace

BrokerMetrics::BrokerMetrics(telemetry::Metrics& metrics, const log::LogStore& store, GroupCoordinator& groups)
    : metrics_(metrics),
      requests_(metrics.counters("kafka_network_requestmetrics_requests_total", "Requests handled", {"request"})),
      request_time_(metrics.histograms(
          "kafka_network_requestmetrics_totaltime_seconds",
          "Seconds from request to response, including waits for records and group members", {"request"})),
      errors_(metrics.counters("kafka_network_requestmetrics_errors_total", "Errors returned to clients", {"error"})),
      records_in_(metrics.counters("kafka_server_brokertopicmetrics_messagesin_total", "Records produced", {"topic"})),
      bytes_in_(metrics.counters("kafka_server_brokertopicmetrics_bytesin_total", "Bytes produced", {"topic"})),
      bytes_out_(metrics.counters("kafka_server_brokertopicmetrics_bytesout_total", "Bytes fetched", {"topic"})),
      connections_(metrics.gauge("kafka_server_socketservermetrics_connection_count", "Open connections")) {
  add_store(metrics, store);
  add_groups(metrics, groups);
}

void BrokerMetrics::add_store(telemetry::Metrics& metrics, const log::LogStore& store) {
  using Counts = log::LogStore::Counts;
  const auto gauge = [&](std::string_view name, std::string_view help, auto read) {
    callbacks_.push_back(
        metrics.gauge_callback(name, help, {}, [&store, read] { return static_cast<double>(read(store.counts())); }));
  };
  const auto counter = [&](std::string_view name, std::string_view help, auto read) {
    callbacks_.push_back(
        metrics.counter_callback(name, help, {}, [&store, read] { return static_cast<double>(read(store.counts())); }));
  };
  gauge("kafka_controller_globaltopiccount", "Topics", [](const Counts& c) { return c.topics; });
  gauge("kafka_controller_globalpartitioncount", "Partitions", [](const Counts& c) { return c.partitions; });
  gauge("kafka_log_size_bytes", "Bytes of the log on disk", [](const Counts& c) { return c.log_bytes; });
  gauge("kafka_log_segments", "Number of log segments", [](const Counts& c) { return c.segments; });
  gauge("kafka_log_queued_bytes", "Bytes waiting to be written to disk",
        [](const Counts& c) { return c.queued_bytes; });
  gauge("kafka_log_idempotent_producers",
        "Idempotent producers with tracked sequence numbers, counted once per partition",
        [](const Counts& c) { return c.producers; });
  counter("kafka_log_syncs_total", "Disk syncs of the log", [](const Counts& c) { return c.commits; });
  counter("kafka_log_entries_total", "Log entries made durable", [](const Counts& c) { return c.entries; });
  callbacks_.push_back(metrics.gauge_callback("kafka_log_writable", "Whether the log is writable (1) or has failed (0)",
                                              {}, [&store] { return store.writable() ? 1.0 : 0.0; }));
}

void BrokerMetrics::add_groups(telemetry::Metrics& metrics, GroupCoordinator& groups) {
  using Counts = GroupCoordinator::Counts;
  const auto gauge = [&](std::string_view name, std::string_view help, auto read) {
    callbacks_.push_back(
        metrics.gauge_callback(name, help, {}, [&groups, read] { return static_cast<double>(read(groups.counts())); }));
  };
  gauge("kafka_coordinator_group_numgroups", "Consumer groups in memory", [](const Counts& c) { return c.groups; });
  gauge("kafka_coordinator_group_members", "Members of all consumer groups", [](const Counts& c) { return c.members; });
  gauge("kafka_coordinator_group_waiting_calls", "JoinGroup and SyncGroup requests waiting for a rebalance",
        [](const Counts& c) { return c.waiting_calls; });
  callbacks_.push_back(metrics.counter_callback("kafka_coordinator_group_rebalances_total",
                                                "Consumer group generations started", {},
                                                [&groups] { return static_cast<double>(groups.counts().rebalances); }));
}

Task<> BrokerMetrics::follow_groups(const log::LogStore* store) {
  for (std::map<std::string, telemetry::MetricCallback> lags;;) {
    std::vector<std::string> groups = store->groups();
    if (groups.size() > telemetry::kMaxSeriesPerMetric) {
      limit_reached(fmt::format("only the first {} consumer groups have their lag in the metrics",
                                telemetry::kMaxSeriesPerMetric));
      groups.resize(telemetry::kMaxSeriesPerMetric);
    }
    std::erase_if(lags, [&](const auto& one) { return !std::ranges::binary_search(groups, one.first); });
    for (const std::string& group : groups) {
      if (lags.contains(group)) continue;
      lags[group] = metrics_.gauge_callback(
          "kafka_consumergroup_lag_sum", "Records after the offsets that a consumer group has committed",
          {{"consumergroup", group}}, [store, group] { return lag_of_group(*store, group); });
    }
    co_await skerry::internal::pause_between_rounds(kGroupListInterval);
  }
}

void BrokerMetrics::request_answered(const protocol::Api& api, std::chrono::nanoseconds time) {
  requests_.with({api.name}).increment();
  request_time_.with({api.name}).observe(time);
}

void BrokerMetrics::produced(const std::string& topic, std::int64_t records, std::size_t bytes) {
  records_in_.with({topic}).add(static_cast<double>(records));
  bytes_in_.with({topic}).add(static_cast<double>(bytes));
}

void BrokerMetrics::fetched(const std::string& topic, std::size_t bytes) {
  bytes_out_.with({topic}).add(static_cast<double>(bytes));
}

void BrokerMetrics::refused(protocol::ErrorCode code) { errors_.with({protocol::error_name(code)}).increment(); }

bool BrokerMetrics::may_warn(const std::string& message) {
  const std::lock_guard lock(warnings_mutex_);
  return warnings_.try_emplace(message, std::chrono::minutes(1)).first->second.allows();
}

void BrokerMetrics::limit_reached(const std::string& message) {
  if (may_warn(message)) skerry::log::warning(message);
}

void BrokerMetrics::report_limit(const Error& error) {
  if (protocol::error_code_of(error) == protocol::ErrorCode::kPolicyViolation) limit_reached(error.message());
}

void BrokerMetrics::report_refusal(const std::string& message, const Caller& caller, std::string_view detail) {
  if (!may_warn(message)) return;
  skerry::log::warning(message, {{"client", caller.client_host}, {"client_id", caller.client_id}, {"detail", detail}});
}

void BrokerMetrics::report_transaction(const Caller& caller, std::string_view transactional_id) {
  report_refusal(
      "refused a transactional producer, which may report failed authorization: the embedded broker has no "
      "transactions; remove transactional.id (in Spring, transaction-id-prefix) or use Apache Kafka",
      caller, fmt::format("transactional.id={}", transactional_id));
}

void BrokerMetrics::report_topic_settings(const Caller& caller, std::string_view topic, const Error& error) {
  const protocol::ErrorCode code = protocol::error_code_of(error);
  if (code != protocol::ErrorCode::kInvalidConfig && code != protocol::ErrorCode::kInvalidReplicationFactor) return;
  report_refusal("refused a topic setting; change or remove it", caller,
                 fmt::format("topic {}: {}", topic, error.message()));
}

}  // namespace skerry::platform::kafka
