// SPDX-License-Identifier: Apache-2.0
//
// Reads OpenTelemetry's standard OTEL_* environment variables (docs/reference/collector.md). An unsupported value is
// ignored with a warning, because the same variables are often set for programs that use other SDKs.
//
//   const Settings settings = co_await read_settings("https://collector:4317", process_variable);
//   std::unique_ptr<Exporter> exporter = start_export(telemetry, settings);
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "skerry/base/result.h"
#include "skerry/otlp/connect.h"
#include "skerry/otlp/exporter.h"
#include "skerry/telemetry/attribute.h"
#include "skerry/telemetry/sampler.h"
#include "skerry/telemetry/telemetry.h"

namespace skerry::otlp {

struct ProcessLimits {
  telemetry::SpanLimits span;
  std::size_t max_queued_spans = telemetry::ExportQueueLimits().items;
  std::size_t max_queued_logs = telemetry::ExportQueueLimits().items;
  std::size_t max_log_message_bytes = telemetry::kMaxLogMessageBytes;
  std::size_t max_log_field_bytes = telemetry::kMaxAttributeBytes;
  std::size_t max_series_per_metric = telemetry::kMaxSeriesPerMetric;

  telemetry::TelemetryOptions applied_to(telemetry::TelemetryOptions options) const;
};

struct Settings {
  /// A signal without a destination is not exported.
  std::optional<Destination> traces;
  std::optional<Destination> metrics;
  std::optional<Destination> logs;
  ExporterOptions exporter;
  /// For TelemetryOptions::service.
  std::optional<std::string> service_name;
  /// Without service.name.
  std::vector<telemetry::Attribute> resource;
  /// For TelemetryOptions::sampling_rule.
  std::optional<telemetry::SamplingRule> sampling;
  ProcessLimits limits;
  /// What was ignored, and why. Never contains a header.
  std::vector<std::string> warnings;
};

/// Returns an environment variable, or nullopt if it is not set.
using ReadVariable = std::function<std::optional<std::string>(const std::string&)>;

/// `url` is the value of --otlp or OTEL_EXPORTER_OTLP_ENDPOINT; empty or "none" turns all export off. Fails for an
/// unusable URL or certificate, and names the option or variable.
Result<Settings> read_settings(std::string_view url, const ReadVariable& environment);

/// Logs the warnings and starts an exporter, which the caller must stop.
/// Returns null if nothing is exported. Call from a task.
std::unique_ptr<Exporter> start_export(telemetry::Telemetry& telemetry, const Settings& settings);

}  // namespace skerry::otlp
