// SPDX-License-Identifier: Apache-2.0
//
// StoredEvidence answers the questions that alerting has for the collector's stores and the registry: what happened
// when an alert began, and which service calls which.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "platform/collector/alerts/alerting.h"
#include "platform/collector/alerts/notify/alert_context.h"
#include "platform/collector/alerts/notify/inhibitor.h"
#include "platform/collector/telemetry_settings.h"

namespace skerry::etcd {
class Client;
}

namespace skerry::platform::collector {
class LogStore;
class TraceStore;
}  // namespace skerry::platform::collector

namespace skerry::platform::collector::alerts {

/// Everything must outlive the StoredEvidence.
struct EvidenceSources {
  const TelemetrySettings& settings;
  LiveServices services;
  SeriesStorage& series;
  const TraceStore& traces;
  /// Either may be null.
  const LogStore* logs = nullptr;
  std::shared_ptr<etcd::Client> registry = nullptr;
};

/// Thread-safe.
class StoredEvidence {
 public:
  explicit StoredEvidence(EvidenceSources sources) : sources_(std::move(sources)) {}

  Task<AlertContext> context(ContextQuery query) const;
  Task<CallGraph> calls() const;

 private:
  CallGraph read_calls() const;
  MonitoredService service_named(const std::string& name) const;
  std::vector<ContextTrace> find_traces(const MonitoredService& service, const ContextQuery& query) const;
  std::vector<ContextLog> find_logs(const std::string& service, const ContextQuery& query,
                                    const std::vector<ContextTrace>& traces) const;
  std::vector<ContextEvent> find_anomalies(const ContextQuery& query) const;
  Task<std::vector<ContextEvent>> find_config_changes(std::string service, TimeRange range) const;

  const EvidenceSources sources_;
};

/// Opens alerting on the collector's stores, with its state in `directory`. Fails like Alerting::open.
Task<std::unique_ptr<Alerting>> open_alerting(std::string directory, EvidenceSources sources,
                                              std::function<bool()> is_sender = nullptr);

}  // namespace skerry::platform::collector::alerts
