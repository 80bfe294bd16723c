// SPDX-License-Identifier: Apache-2.0
//
// Telemetry holds the spans, metrics and logs of a process. main() owns it, and tasks reach it through
// `telemetry::current()`. It opens no connections: an exporter (skerry/otlp) drains its queues, and the admin listener
// serves its metrics.
//
//   Telemetry telemetry({.service = "order"});
//   AttachTelemetry attached(telemetry);
//   telemetry.metrics().counter("orders_total", "Orders stored").increment();
//   log::info("order stored", {{"order_id", id}});
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "skerry/telemetry/ambient.h"
#include "skerry/telemetry/export_queue.h"
#include "skerry/telemetry/log.h"
#include "skerry/telemetry/metrics.h"
#include "skerry/telemetry/sampler.h"
#include "skerry/telemetry/span.h"
#include "skerry/telemetry/span_data.h"

namespace skerry::telemetry {

using SpanQueue = ExportQueue<SpanData>;
using LogQueue = ExportQueue<LogRecord>;

/// What a span drops beyond these limits is counted in SpanData.
struct SpanLimits {
  /// Of the span, and of each of its events.
  std::size_t max_attributes = kMaxSpanAttributes;
  /// A longer value is cut.
  std::size_t max_attribute_bytes = kMaxAttributeBytes;
  std::size_t max_events = kMaxSpanEvents;
  std::size_t max_links = kMaxSpanLinks;
};

struct TelemetryOptions {
  /// The registered name of the service. Becomes the resource attribute service.name and the log field "service".
  std::string service = "unknown_service";
  /// The instance id. If empty, a random id is generated.
  std::string instance = {};
  std::string version = {};
  /// If false, spans get no ids of their own and record nothing. Incoming ids are still propagated.
  bool tracing = true;
  std::uint32_t new_traces_per_second = kDefaultNewTracesPerSecond;
  ExportQueueLimits span_queue = {};
  ExportQueueLimits log_queue = {};
  LogOptions log = {};
  MetricsOptions metrics = {};
  /// If set, samples by ratio instead of by `new_traces_per_second`.
  std::optional<SamplingRule> sampling_rule = {};
  SpanLimits span_limits = {};
};

/// The attributes that identify the source of telemetry: service.name, service.version, service.instance.id, host.name,
/// process.pid, telemetry.sdk.name and telemetry.sdk.language.
struct Resource {
  std::vector<Attribute> attributes;
};

/// Thread-safe.
class Telemetry {
 public:
  explicit Telemetry(TelemetryOptions options = {});
  ~Telemetry();
  Telemetry(const Telemetry&) = delete;
  Telemetry& operator=(const Telemetry&) = delete;

  /// Returns the no-op Telemetry. Attach it to code that must not be instrumented, such as an exporter.
  static Telemetry& none();

  const std::string& service() const { return service_; }
  const Resource& resource() const { return resource_; }
  bool tracing() const { return tracing_; }
  const SpanLimits& span_limits() const { return span_limits_; }
  Sampler& sampler() { return sampler_; }
  Metrics& metrics() { return metrics_; }
  Logger& logger() { return logger_; }
  /// The queue of finished spans, for one exporter. No span is recorded until the exporter opens the queue.
  SpanQueue& spans() { return spans_; }
  /// The queue of log records, for one exporter. While open, it receives a copy of each log line.
  LogQueue& log_records() { return log_records_; }

 private:
  struct Disabled {};
  explicit Telemetry(Disabled);
  void register_own_metrics();

  const std::string service_;
  const Resource resource_;
  const bool tracing_;
  const SpanLimits span_limits_ = {};
  Sampler sampler_;
  SpanQueue spans_;
  LogQueue log_records_;
  Metrics metrics_;
  Logger logger_;
  // Declared last, so that no callback can read a destroyed member.
  std::vector<MetricCallback> callbacks_;
};

}  // namespace skerry::telemetry
