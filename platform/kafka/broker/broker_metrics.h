// SPDX-License-Identifier: Apache-2.0
//
// BrokerMetrics exports the broker's metrics, under the Prometheus names of Kafka's JMX metrics where those exist.
#pragma once

#include <chrono>
#include <map>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

#include "platform/kafka/group/group_coordinator.h"
#include "platform/kafka/log/log_store.h"
#include "platform/kafka/protocol/api_key.h"
#include "platform/kafka/protocol/error_code.h"
#include "skerry/base/internal/throttle.h"
#include "skerry/telemetry/metrics.h"

namespace skerry::platform::kafka {

struct Caller;

/// Safe to use from any worker.
class BrokerMetrics {
 public:
  /// The arguments must outlive this object. The destructor unregisters the metrics.
  BrokerMetrics(telemetry::Metrics& metrics, const log::LogStore& store, GroupCoordinator& groups);

  /// Exports the lag of each consumer group until it is cancelled, also for groups whose members report none.
  Task<> follow_groups(const log::LogStore* store);
  void request_answered(const protocol::Api& api, std::chrono::nanoseconds time);
  void produced(const std::string& topic, std::int64_t records, std::size_t bytes);
  void fetched(const std::string& topic, std::size_t bytes);
  void topic_created(const std::string& topic) { metrics_.restore("topic", topic); }
  void topic_deleted(const std::string& topic) { metrics_.retire("topic", topic); }
  /// Counts an error returned for a partition or topic.
  void refused(protocol::ErrorCode code);
  /// Logs a limit of which the client learns only an error code, at most once a minute. `message` must not depend on
  /// the request.
  void limit_reached(const std::string& message);
  /// The same for an error of the store, if it is about a limit.
  void report_limit(const Error& error);
  /// Logs what the broker cannot do for a client, at most once a minute for each `message`. Clients must not be able to
  /// cause more than a few different messages; the rest belongs in `detail`.
  void report_refusal(const std::string& message, const Caller& caller, std::string_view detail);
  void report_transaction(const Caller& caller, std::string_view transactional_id);
  /// Ignores an error that is not about a topic's settings.
  void report_topic_settings(const Caller& caller, std::string_view topic, const Error& error);
  void connection_opened() { connections_.add(1); }
  void connection_closed() { connections_.subtract(1); }

 private:
  bool may_warn(const std::string& message);
  void add_store(telemetry::Metrics& metrics, const log::LogStore& store);
  void add_groups(telemetry::Metrics& metrics, GroupCoordinator& groups);

  telemetry::Metrics& metrics_;
  telemetry::CounterFamily requests_;
  telemetry::HistogramFamily request_time_;
  telemetry::CounterFamily errors_;
  telemetry::CounterFamily records_in_;
  telemetry::CounterFamily bytes_in_;
  telemetry::CounterFamily bytes_out_;
  telemetry::Gauge connections_;
  std::vector<telemetry::MetricCallback> callbacks_;
  std::mutex warnings_mutex_;
  std::map<std::string, skerry::internal::Throttle> warnings_;
};

}  // namespace skerry::platform::kafka
